package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/hack/internal/dockerhub"
)

// supported are the architectures of Linux for which hack/release builds an image.
var supported = []string{"amd64", "arm64"}

// loadedRepository names an image that a loader delivers. The domain is reserved, so a node that lacks the image pulls no stranger's.
const loadedRepository = "kick.invalid/kick"

const setImage = "name a repository that you can push to and the nodes can pull from: make install IMAGE=registry.example.com/you/kick"

// route says how the image gets to the nodes.
type route struct {
	repository    string
	architectures []string
	// unsupported are the platforms of the nodes that cannot run KICK.
	unsupported []string
	// loader is nil if the image is pushed.
	loader *loader
}

func (r route) platforms() string { return "linux/" + strings.Join(r.architectures, ",linux/") }

func (r route) String() string {
	if r.loader != nil {
		return fmt.Sprintf("for %s, loaded by %s", r.platforms(), r.loader.program)
	}
	return fmt.Sprintf("for %s, pushed to %s", r.platforms(), r.repository)
}

// chooseRoute pushes if the user has named a repository, and only then.
func chooseRoute(target cluster, nodes []corev1.Node, image string) (route, error) {
	way := route{repository: image}
	way.architectures, way.unsupported = architecturesOf(nodes)
	if len(way.architectures) == 0 {
		return route{}, fmt.Errorf("KICK runs on Linux on %s, but the nodes are %s", strings.Join(supported, " and "),
			strings.Join(way.unsupported, ", "))
	}
	if image != "" {
		return way, checkRepository(image)
	}
	way.repository, way.loader = loadedRepository, loaderOf(target, nodes)
	if way.loader == nil {
		return route{}, fmt.Errorf("context %s does not look like kind, k3d or minikube, so %s", target.context, setImage)
	}
	if len(way.architectures) > 1 {
		return route{}, fmt.Errorf("%s loads an image for only one platform, but the nodes are %s, so %s",
			way.loader.program, way.platforms(), setImage)
	}
	return way, nil
}

// architecturesOf returns all supported ones if there is no node to tell.
func architecturesOf(nodes []corev1.Node) (architectures, unsupported []string) {
	if len(nodes) == 0 {
		return supported, nil
	}
	for _, node := range nodes {
		if info := node.Status.NodeInfo; info.OperatingSystem == "linux" && slices.Contains(supported, info.Architecture) {
			architectures = append(architectures, info.Architecture)
		} else if info.Architecture != "" { // A node that has just joined has not said it yet.
			unsupported = append(unsupported, info.OperatingSystem+"/"+info.Architecture)
		}
	}
	if len(architectures)+len(unsupported) == 0 {
		return supported, nil
	}
	slices.Sort(architectures)
	slices.Sort(unsupported)
	return slices.Compact(architectures), slices.Compact(unsupported)
}

// checkRepository wants the registry spelt out, because a bare name would mean Docker Hub.
func checkRepository(image string) error {
	repository, err := name.NewRepository(image, name.StrictValidation)
	if err != nil {
		return fmt.Errorf("IMAGE=%q is not valid: write registry/repository in lower case and without a tag, such as "+
			"registry.example.com/you/kick: %w",
			image, err)
	}
	if dockerhub.Nested(repository) {
		return fmt.Errorf("IMAGE=%q has a nested path, which Docker Hub refuses: write docker.io/USER/NAME", image)
	}
	return nil
}

func (r route) checkLoader() error {
	if r.loader == nil {
		return nil
	}
	if _, err := exec.LookPath(r.loader.program); err != nil {
		return fmt.Errorf("%s is not on the PATH: put it there, or %s", r.loader.program, setImage)
	}
	return nil
}

// pullAdvice says what to do if a node cannot get the image.
func (r route) pullAdvice() string {
	if r.loader != nil {
		return fmt.Sprintf("If they cannot pull the image, %s has not loaded it: %s", r.loader.program, setImage)
	}
	return "A private registry needs a pull secret in that namespace, and HELM_FLAGS='--set imagePullSecrets[0].name=NAME'"
}
