//go:build cluster

package faults

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// awaitFired waits until an injection has hit a call.
func awaitFired(t *testing.T, injection *Injection) {
	t.Helper()
	eventually(t, func() error {
		if !injection.Fired() {
			return errors.New("the call has not come")
		}
		return nil
	})
}

// client-go repeats a call after a 429. A suspension in the meantime has to stop the restart, whichever call was delayed.
func TestASuspensionStopsARestartThatTheAPIServerDelays(t *testing.T) {
	m := startSingleManager(t)
	for _, call := range []Call{
		{Verb: "patch", Resource: "deployments"}, {Verb: "update", Resource: "kickrequests/status"}, {Verb: "list", Resource: "pods"},
	} {
		t.Run(call.String(), func(t *testing.T) {
			f := newFleet(t, 3)
			suspend := func(suspended bool) {
				patch := fmt.Appendf(nil, `{"spec": {"suspend": %t}}`, suspended)
				must(t, k8s.Patch(t.Context(), selectAllPolicy(f.namespace), client.RawPatch(types.MergePatchType, patch)))
			}
			call.AboutNamespace = f.namespace
			overload := m.Proxy.Arm(&Injection{At: Nth{Call: call, N: 1}, Fault: Fail429, Always: true})
			f.change(t, f.names...)
			awaitFired(t, overload)
			suspend(true)
			overloadEnds := time.Now().Add(5 * time.Second) // client-go has retries left then.
			eventually(t, func() error {
				if time.Now().Before(overloadEnds) {
					return errors.New("the overload lasts")
				}
				return nil
			})
			m.Proxy.Disarm(overload)
			for _, name := range f.names {
				eventually(t, func() error {
					found, err := requestOf(t.Context(), f.namespace, name)
					if generation, _ := generationOf(t.Context(), f.namespace, name); generation > 1 {
						t.Fatalf("%s was restarted after the suspension", name)
					}
					if reason := found.Status.Ready().Reason; err == nil && reason != v1alpha1.ReasonPolicySuspended {
						return errors.New("the request shows " + reason)
					}
					return err
				})
			}
			suspend(false)
			f.check(t)
		})
	}
}
