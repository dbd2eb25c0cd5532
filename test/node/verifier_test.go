//go:build cluster

package node

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

// verifier compares KICK's claims with what the running containers have read, all through a spec.
type verifier struct {
	namespace string
	truth     truth.Folder
	change    atomic.Pointer[change]
	found     atomic.Pointer[error]
}

// change is a value that the source got in a certain second.
type change struct {
	value string
	at    time.Time
}

// isKnownTo reports whether a request is about this change. An older claim says nothing about it.
func (c *change) isKnownTo(status *v1alpha1.KickRequestStatus) bool {
	if c == nil {
		return true
	}
	return status.LatestObservedDependencyChange != nil && !status.LatestObservedDependencyChange.Time.Before(c.at)
}

// startVerifier starts a verifier that fails the current spec if it has seen a false claim.
func startVerifier(namespace string, folder truth.Folder) *verifier {
	w := &verifier{namespace: namespace, truth: folder}
	ctx, cancel := context.WithCancel(context.Background())
	go wait.UntilWithContext(ctx, w.poll, 50*time.Millisecond)
	DeferCleanup(func() {
		defer cancel()
		w.poll(ctx)
		Expect(w.firstError()).To(Succeed())
	})
	return w
}

// expect announces a change that is about to be written.
func (v *verifier) expect(value string) {
	v.change.Store(&change{value, time.Now().Truncate(time.Second)})
}

func (v *verifier) lastChange() *change { return v.change.Load() }

// firstError is the first false claim, or the error that kept the verifier from checking.
func (v *verifier) firstError() error {
	if found := v.found.Load(); found != nil {
		return *found
	}
	return nil
}

func (v *verifier) poll(ctx context.Context) {
	if err := v.checkClaims(ctx); err != nil {
		v.found.CompareAndSwap(nil, &err)
	}
}

// checkClaims reads the claims before the runs, so a container that it finds running has outlived the claim.
func (v *verifier) checkClaims(ctx context.Context) error {
	last := v.lastChange()
	if last == nil {
		return nil
	}
	var requests v1alpha1.KickRequestList
	if err := watched.List(ctx, &requests, client.InNamespace(v.namespace)); err != nil {
		return err
	}
	runs, err := v.truth.Runs()
	if err != nil || v.lastChange() != last {
		return err
	}
	for _, request := range requests.Items {
		if !last.isKnownTo(&request.Status) || !claimsTheChange(request.Status.Ready()) {
			continue
		}
		for _, run := range runs {
			if run.Running && run.Workload == request.Spec.TargetRef.Name && run.Value != last.value {
				return fmt.Errorf("a false claim: %s says %q, but %s runs with %q, not %q",
					request.Name, request.Status.Ready().Message, run.Pod, run.Value, last.value)
			}
		}
	}
	return nil
}

// claimsTheChange is true for each request that has ended well, unless it names the one exception that these specs provoke.
func claimsTheChange(ready metav1.Condition) bool {
	return ready.Status == metav1.ConditionTrue && !strings.Contains(ready.Message, "immutable")
}
