package queue

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func TestConflictsAreRetriedWithBackoff(t *testing.T) {
	outcomes := map[string]error{}
	controller := RetryConflicts(reconcile.TypedFunc[string](func(_ context.Context, name string) (ctrl.Result, error) {
		return ctrl.Result{}, outcomes[name]
	}))
	run := func(name string) time.Duration {
		t.Helper()
		result, err := controller.Reconcile(t.Context(), name)
		if err != nil {
			t.Fatalf("a conflict is a failure: %v", err)
		}
		return result.RequeueAfter
	}

	outcomes["web"] = fmt.Errorf("stamp: %w", workload.ErrWorkloadChanged)
	var total time.Duration
	for range 10 {
		total += run("web")
	}
	if first := run("other"); first != 0 {
		t.Errorf("a workload without a conflict is tried again after %s", first)
	}
	if total < 20*time.Second || total > time.Minute {
		t.Errorf("ten conflicts in a row take %s", total)
	}
	outcomes["web"] = nil
	if again := run("web"); again != 0 {
		t.Errorf("reconciled again after %s without a conflict", again)
	}
	outcomes["web"] = workload.ErrWorkloadChanged
	if again := run("web"); again != baseConflictDelay {
		t.Errorf("the first conflict after a success is run again after %s", again)
	}

	broken := errors.New("broken")
	outcomes["web"] = broken
	if _, err := controller.Reconcile(t.Context(), "web"); !errors.Is(err, broken) {
		t.Errorf("a failure became %v", err)
	}
}

func TestRetryDelayIsCappedAtAMinute(t *testing.T) {
	limiter := RateLimiter[source.Key]()
	last := limiter.When(source.Key{Namespace: "shop"})
	if last > 10*time.Millisecond {
		t.Errorf("the first pause is %s", last)
	}
	for range 60 {
		next := limiter.When(source.Key{Namespace: "shop"})
		if next < last {
			t.Errorf("a pause of %s after one of %s", next, last)
		}
		last = next
	}
	if last != time.Minute {
		t.Errorf("the longest pause is %s, want a minute", last)
	}
	for i := range 5000 {
		if other := limiter.When(source.Key{Namespace: fmt.Sprint(i)}); other > 10*time.Millisecond {
			t.Fatalf("the first pause of key %d is %s: it waits for others", i, other)
		}
	}
}

func TestARecreatedRequestIsAWriteConflict(t *testing.T) {
	kind := schema.GroupKind{Group: "kick.dev", Kind: "KickRequest"}
	for path, want := range map[string]bool{"metadata.uid": true, "metadata.annotations": false} {
		fieldErr := field.Invalid(field.NewPath(path), "x", "field is immutable")
		if got := IsWriteConflict(fmt.Errorf("record: %w", apierrors.NewInvalid(kind, "web", field.ErrorList{fieldErr}))); got != want {
			t.Errorf("an error in %s counts as a conflict: %t", path, got)
		}
	}
}
