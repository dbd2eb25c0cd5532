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
	baseRetryDelay, maxRetryDelay = 5 * time.Millisecond, time.Minute
	// The pause after a lost race doubles too. Repeated losses mean that a watch lags behind a busy API server.
	baseConflictDelay, maxConflictDelay = 100 * time.Millisecond, 5 * time.Second
)

// RateLimiter backs off each key by itself. A shared rate would keep thousands of keys waiting for minutes after an outage.
func RateLimiter[K comparable]() workqueue.TypedRateLimiter[K] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[K](baseRetryDelay, maxRetryDelay)
}

// RetryConflicts repeats a pass that lost a race, without counting or logging it as a failure.
func RetryConflicts[K comparable](reconciler reconcile.TypedFunc[K]) reconcile.TypedFunc[K] {
	limiter := workqueue.NewTypedItemExponentialFailureRateLimiter[K](baseConflictDelay, maxConflictDelay)
	return func(ctx context.Context, key K) (ctrl.Result, error) {
		result, err := reconciler(ctx, key)
		if !IsWriteConflict(err) {
			limiter.Forget(key)
			return result, err
		}
		delay := limiter.When(key)
		ctrl.LoggerFrom(ctx).V(1).Info("retrying the reconcile", "after", delay.String(), "because", err.Error())
		return ctrl.Result{RequeueAfter: delay}, nil
	}
}

// IsWriteConflict reports whether an error only says that another writer was quicker.
func IsWriteConflict(err error) bool {
	cause, _ := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid)
	recreated := apierrors.IsInvalid(err) && cause.Field == "metadata.uid"
	return recreated || apierrors.IsConflict(err) || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err) ||
		errors.Is(err, workload.ErrWorkloadChanged)
}
