package apiserver

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
)

// VersionReader returns a function that asks the API server for the version of Kubernetes whose features it has. That is the emulated
// version, if the server reports one. Suffixes of vendors, as in v1.37.0-eks-4f2d, are dropped.
func VersionReader(config *rest.Config) func(context.Context) (*version.Version, error) {
	return func(ctx context.Context) (*version.Version, error) {
		client, err := discovery.NewDiscoveryClientForConfig(config)
		if err != nil {
			return nil, fmt.Errorf("connect to the API server: %w", err)
		}
		info, err := client.ServerVersionWithContext(ctx)
		if err != nil {
			return nil, fmt.Errorf("read the version of the API server: %w", err)
		}
		reported := info.GitVersion
		if info.EmulationMinor != "" {
			reported = info.EmulationMajor + "." + info.EmulationMinor
		}
		parsed, err := version.ParseGeneric(reported)
		if err != nil {
			return nil, fmt.Errorf("parse the version of the API server: %w", err)
		}
		return parsed, nil
	}
}
