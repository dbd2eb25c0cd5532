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
	// A failed key is retried with exponential backoff. The maximum delay is short, because a source keeps failing as long as one of
	// its consumers does, and the other consumers share the retries of that source.
	baseRetryDelay = 5 * time.Millisecond
	maxRetryDelay  = time.Minute
	// The delay after a write conflict doubles too. Repeated conflicts mean that a watch lags behind a busy API server.
	baseConflictDelay = 100 * time.Millisecond
	maxConflictDelay  = 5 * time.Second
)

// RateLimiter backs off each key separately. A shared rate would keep thousands of keys waiting for minutes after an outage.
func RateLimiter[K comparable]() workqueue.TypedRateLimiter[K] {
	return workqueue.NewTypedItemExponentialFailureRateLimiter[K](baseRetryDelay, maxRetryDelay)
}

// RetryConflicts repeats a reconcile that ended in a write conflict, without counting or logging it as a failure.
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

// IsWriteConflict reports whether an error only means that another writer updated, created or deleted the object first.
func IsWriteConflict(err error) bool {
	cause, _ := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid)
	recreated := apierrors.IsInvalid(err) && cause.Field == "metadata.uid"
	createdOrDeleted := recreated || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err)
	return createdOrDeleted || apierrors.IsConflict(err) || errors.Is(err, workload.ErrWorkloadChanged)
}
