// Package dockerhub knows which names Docker Hub refuses.
package dockerhub

import (
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
)

// Nested reports whether a repository is on Docker Hub and deeper than USER/NAME. Docker Hub answers a push there with 401.
func Nested(repository name.Repository) bool {
	hosts := []string{name.DefaultRegistry, "registry-1.docker.io", "registry.hub.docker.com"}
	return slices.Contains(hosts, repository.RegistryStr()) && strings.Count(repository.RepositoryStr(), "/") > 1
}
