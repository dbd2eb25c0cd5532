package apiserver

import (
	"context"
	"errors"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// leaseAt returns a Lease with this resourceVersion. The empty version stands for a read that fails.
type leaseAt struct {
	client.Reader
	version string
}

func (l leaseAt) Get(_ context.Context, _ client.ObjectKey, lease client.Object, _ ...client.GetOption) error {
	if l.version == "" {
		return errors.New("the API server is down")
	}
	lease.SetResourceVersion(l.version)
	return nil
}

func TestOnlyAVersionThatGoesBackShowsARestore(t *testing.T) {
	detector := &RestoreDetector{}
	for _, version := range []string{"99", "100", "100", "", "101", "", "98"} {
		detector.Live = leaseAt{version: version}
		if err := detector.Check(t.Context()); errors.Is(err, ErrRestored) != (version == "98") {
			t.Errorf("at version %q: %v", version, err)
		}
	}
}
