package crdschema_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/crdschema"
)

// requestedBy holds the caller's user name. For a service account, that includes a namespace and a name.
func TestTheServiceAccountOfTheLongestNameMayAskForARestart(t *testing.T) {
	requests, err := crdschema.Of("KickRequest")
	if err != nil {
		t.Fatal(err)
	}
	errs := requests.Check(t.Context(), map[string]any{
		"apiVersion": "kick.dev/v1alpha1", "kind": "KickRequest", "metadata": map[string]any{"name": "deployment-web"},
		"spec": map[string]any{
			"targetRef": map[string]any{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "u-1"},
			"manual": map[string]any{
				"requestedAt": "2026-08-06T08:20:00.000000Z",
				"requestedBy": "system:serviceaccount:" + strings.Repeat("n", 63) + ":" + strings.Repeat("s", 253),
			},
		},
	})
	if len(errs) > 0 {
		t.Error(errs.ToAggregate())
	}
}
