package queue

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

const (
	// A failed key is tried again after a pause that doubles. The pause stays short because a source keeps failing as long as one of
	// its consumers does, and the other consumers share its retries.
	firstRetry, longestRetry = 5 * time.Millisecond, time.Minute
	// The pause after a lost race doubles too. Repeated losses mean that a watch lags behind a busy API server.
	firstRace, longestRace = 100 * time.Millisecond, 5 * time.Second
)

// Retries backs off each key by itself. A shared rate would keep thousands of keys waiting for minutes after an outage.
func Retries[K comparable]() workqueue.TypedRateLimiter[K] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[K](firstRetry, longestRetry)
}

// RetryRaces repeats a pass that lost a race, without counting or logging it as a failure.
func RetryRaces[K comparable](pass reconcile.TypedFunc[K]) reconcile.TypedFunc[K] {
	pauses := workqueue.NewTypedItemExponentialFailureRateLimiter[K](firstRace, longestRace)
	return func(ctx context.Context, key K) (ctrl.Result, error) {
		result, err := pass(ctx, key)
		if !LostRace(err) {
			pauses.Forget(key)
			return result, err
		}
		pause := pauses.When(key)
		ctrl.LoggerFrom(ctx).V(1).Info("retrying the reconcile", "after", pause.String(), "because", err.Error())
		return ctrl.Result{RequeueAfter: pause}, nil
	}
}

// LostRace reports whether an error only says that another writer was quicker.
func LostRace(err error) bool {
	cause, _ := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid)
	recreated := apierrors.IsInvalid(err) && cause.Field == "metadata.uid"
	return recreated || apierrors.IsConflict(err) || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err) ||
		errors.Is(err, workload.ErrMoved)
}
