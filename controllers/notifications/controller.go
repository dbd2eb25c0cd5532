// Package notifications sends messages about the requests of a namespace. It has its own queue, so no restart waits for a receiver.
package notifications

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/lru"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/outbound"
	"github.com/kick-dev/kick/internal/report"
)

// +kubebuilder:rbac:groups=kick.dev,resources=kicknotifications,verbs=get;list;watch
// +kubebuilder:rbac:groups=kick.dev,resources=kicknotifications/status,verbs=patch
// +kubebuilder:rbac:groups=kick.dev,resources=kickrequests,verbs=patch

// Options are the administrator's settings for notifications.
type Options struct {
	// Hosts are the allowed destinations. Without any host, KICK sends no message.
	Hosts notify.Hosts
	// Secrets lists the Secrets that notifications may use even without NotificationSecretLabel.
	Secrets map[types.NamespacedName]bool
	// Cluster names the cluster in each message, empty for no name.
	Cluster string
	// UserAgent is the default value of the header User-Agent.
	UserAgent string
}

// shutdownGrace is how long a running attempt may continue at shutdown. The next leader would repeat an aborted attempt.
const shutdownGrace = 2 * time.Second

// Config holds the dependencies and settings of the controller.
type Config struct {
	Client  client.Client
	Sources *source.Reader
	Options Options
	Metrics *report.Metrics
	Events  *report.Events
	Now     func() time.Time
	// ClusterWide is true if KICK has permission to read namespaces.
	ClusterWide bool
	// Unfinished records the reconciles that fail.
	Unfinished *queue.Unfinished[types.NamespacedName]
}

// Controller sends at most one message in each reconcile, because receivers limit their rate. Unsent messages are stored on the requests.
type Controller struct {
	Config
	sender     *outbound.Sender
	states     *states
	receivers  *receivers
	teamsPosts *teamsPosts
}

// New returns a controller with empty in-memory state.
func New(config Config) *Controller {
	return &Controller{
		Config: config, sender: outbound.New(config.Options.UserAgent),
		states: &states{byName: map[types.NamespacedName]*state{}}, receivers: &receivers{byEndpoint: lru.New(maxReceivers)},
		teamsPosts: &teamsPosts{byURL: map[[sha256.Size]byte]time.Time{}},
	}
}

// Reconcile implements reconcile.TypedReconciler.
func (r *Controller) Reconcile(ctx context.Context, name types.NamespacedName) (ctrl.Result, error) {
	if ctx.Err() != nil {
		return ctrl.Result{}, nil
	}
	ctx, cancel := withShutdownGrace(ctx, shutdownGrace)
	defer cancel()
	current := &v1alpha1.KickNotification{}
	if err := r.Client.Get(ctx, name, current); err != nil {
		r.Metrics.NotificationsPending.Sub(float64(r.states.of(name).pendingCount))
		r.states.forget(name)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	d := &delivery{Controller: r, notification: current, state: r.states.of(name)}
	if err := d.collectUnsent(ctx); err != nil {
		return ctrl.Result{}, err
	}
	endpoint, err := d.endpoint(ctx)
	if err != nil {
		return ctrl.Result{}, errors.Join(err, d.storePending(ctx)) // The stored status is still correct.
	}
	result, err := d.deliver(ctx, endpoint)
	pending := d.pendingCount(result)
	r.Metrics.NotificationsPending.Add(float64(pending - d.state.pendingCount))
	d.state.pendingCount = pending
	if err := errors.Join(err, r.updateStatus(ctx, current, result, d.lastTest())); err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: d.requeueAfter()}, nil
}

// withShutdownGrace returns a context that is canceled a grace period after ctx.
func withShutdownGrace(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return extended, func() {
		stop()
		cancel()
	}
}

// statusResult is the content of a notification's conditions.
type statusResult struct {
	reason, message string
	// stalled is true if a user has to act. failing is true while the receiver accepts no messages.
	stalled, failing bool
	// pause is the pause that the receiver has requested.
	pause *v1alpha1.NotificationPause
}

// readyResult is the result for a working notification.
var readyResult = statusResult{reason: v1alpha1.ReasonSucceeded, message: "KICK is ready to send messages to the receiver"}

// updateStatus stores a changed status, and then emits an event if the reason changed.
func (r *Controller) updateStatus(
	ctx context.Context, current *v1alpha1.KickNotification, result statusResult, lastTest *v1alpha1.NotificationTest,
) error {
	changed := current.DeepCopy()
	changed.Status.ObservedGeneration = current.Generation
	changed.Status.Pause = result.pause
	changed.Status.LastTest = lastTest
	conditionStatus := map[bool]metav1.ConditionStatus{true: metav1.ConditionTrue, false: metav1.ConditionFalse}
	for _, c := range []struct {
		kind   string
		status bool
	}{
		{v1alpha1.ConditionReady, !result.stalled && !result.failing},
		{v1alpha1.ConditionReconciling, result.failing},
		{v1alpha1.ConditionStalled, result.stalled},
	} {
		meta.SetStatusCondition(&changed.Status.Conditions, metav1.Condition{
			Type: c.kind, Status: conditionStatus[c.status], Reason: result.reason, Message: result.message,
			ObservedGeneration: current.Generation, LastTransitionTime: metav1.NewTime(r.Now().Truncate(time.Second)),
		})
	}
	if equality.Semantic.DeepEqual(changed.Status, current.Status) {
		return nil
	}
	patch := client.MergeFromWithOptions(current, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Status().Patch(ctx, changed, patch, client.FieldOwner(v1alpha1.FieldManager)); err != nil {
		return fmt.Errorf("store the status of notification %s: %w", client.ObjectKeyFromObject(current), err)
	}
	before := meta.FindStatusCondition(current.Status.Conditions, v1alpha1.ConditionReady)
	if before == nil || before.Reason != result.reason {
		// The deletion of a namespace may remove the Secret before the notification.
		needsAction := result.stalled && !r.namespaceTerminating(ctx, current.Namespace)
		report.Log(ctrl.LoggerFrom(ctx), needsAction, "notification status changed", "reason", result.reason, "message", result.message)
		r.Events.NotificationStatusChanged(changed, result.reason, result.message, result.stalled)
	}
	return nil
}

// namespaceTerminating reports whether a namespace is known to be terminating.
func (r *Controller) namespaceTerminating(ctx context.Context, name string) bool {
	if !r.ClusterWide {
		return false
	}
	var namespace corev1.Namespace
	err := r.Client.Get(ctx, client.ObjectKey{Name: name}, &namespace)
	return err == nil && namespace.Status.Phase == corev1.NamespaceTerminating
}
