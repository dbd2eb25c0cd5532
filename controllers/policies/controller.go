// Package policies writes the status of KickPolicies and ClusterKickPolicies. It enforces nothing: the other controllers read the policies
// whenever they decide.
package policies

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/report"
)

// countInterval is the shortest time between two writes of a policy's counts.
const countInterval = time.Minute

// workers lets the status of other policies be written while the API server is slow for one namespace.
const workers = 4

// Controller writes the status of policies.
type Controller struct {
	queue.Enqueuer[types.NamespacedName]

	Client     client.Client
	Resolver   *facts.Resolver
	Tools      Tools
	Events     *report.Events
	Now        func() time.Time
	Unfinished *queue.Unfinished[types.NamespacedName]

	integrations []watchedIntegration
	// countedAt is when the workloads and sources of each policy were last counted.
	countedAt map[types.NamespacedName]time.Time
	mu        sync.Mutex
}

func (r *Controller) reconcile(ctx context.Context, name types.NamespacedName) (ctrl.Result, error) {
	var current v1alpha1.Policy = &v1alpha1.KickPolicy{}
	if name.Namespace == "" {
		current = &v1alpha1.ClusterKickPolicy{}
	}
	if err := r.Client.Get(ctx, name, current); err != nil {
		r.setCountedAt(name, time.Time{})
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	parsed, errs := policy.Parse(current)
	status := *current.State().DeepCopy()
	r.setReadyConditions(ctx, &status, current, parsed, errs)
	refreshAfter := r.setOpenings(&status, parsed)
	result, err := r.updateCounts(ctx, &status, current, parsed)
	r.setIntegrationsCondition(ctx, &status, current)
	reportSelectorMismatch(&status)
	reportLiftedSuspension(&status)
	if r.Resolver.WithoutSecrets && parsed.IncludesSourceKind(v1alpha1.Secret) {
		r.setCondition(&status, current, newCondition(v1alpha1.ConditionSecretsFollowed, false, v1alpha1.ReasonSecretsNotFollowed,
			policy.SecretsNotFollowed+": a change of a Secret restarts nothing"))
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionSecretsFollowed)
	}
	if slices.ContainsFunc(parsed.Schedule.Windows(), func(w schedule.Window) bool { return w.DescribeDates() != "" }) {
		r.setCondition(&status, current, scheduleCurrent(parsed.Schedule.EndedWindowWarnings(r.Now())))
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionScheduleCurrent)
	}
	if refreshAfter > 0 {
		result.RequeueAfter = min(cmp.Or(result.RequeueAfter, refreshAfter), refreshAfter)
	}
	if err != nil || equality.Semantic.DeepEqual(status, *current.State()) {
		return result, err
	}
	changed := current.DeepCopyObject().(v1alpha1.Policy)
	*changed.State() = status
	patch := client.MergeFromWithOptions(current, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Status().Patch(ctx, changed, patch, client.FieldOwner(v1alpha1.FieldManager)); err != nil {
		return ctrl.Result{}, fmt.Errorf("store the status of policy %s: %w", name, err)
	}
	r.recordReasonChange(ctx, current, changed)
	return result, nil
}

// recordReasonChange emits an event and a log line when the reason of a policy changes. A new policy gets them only if it is stalled.
func (r *Controller) recordReasonChange(ctx context.Context, old, stored v1alpha1.Policy) {
	before := meta.FindStatusCondition(old.State().Conditions, v1alpha1.ConditionReady)
	after := meta.FindStatusCondition(stored.State().Conditions, v1alpha1.ConditionReady)
	stalled := meta.IsStatusConditionTrue(stored.State().Conditions, v1alpha1.ConditionStalled)
	newAndStalled := before == nil && stalled
	reasonChanged := before != nil && before.Reason != after.Reason
	if newAndStalled || reasonChanged {
		report.Log(ctrl.LoggerFrom(ctx), stalled, "policy status changed", "reason", after.Reason, "message", after.Message)
		r.Events.PolicyStatusChanged(stored, after.Reason, after.Message, stalled)
	}
}

// setReadyConditions derives Ready, Reconciling and Stalled from the validation errors and the spec.
func (r *Controller) setReadyConditions(
	ctx context.Context, status *v1alpha1.KickPolicyStatus, current v1alpha1.Policy, parsed policy.Policy, errs field.ErrorList,
) {
	stalled := false
	reason := v1alpha1.ReasonSucceeded
	message := "the policy is in effect"
	if freeze := parsed.Schedule.DescribeFreeze(r.Now()); freeze != "" {
		message += ", and restarts are " + freeze
	}
	switch {
	case current.GetNamespace() == r.Resolver.OwnNamespace:
		stalled = true
		reason = v1alpha1.ReasonReservedNamespace
		message = "KICK does not manage its own namespace; move the policy to the namespace of your workloads"
	case len(errs) > 0:
		stalled = true
		reason = v1alpha1.ReasonSelectorInvalid
		message = policy.TruncateErrors(errs).ToAggregate().Error()
		switch {
		case !parsed.SelectorsValid:
		case parsed.Schedule.Invalid():
			reason = v1alpha1.ReasonScheduleInvalid
		default:
			reason = v1alpha1.ReasonSharedSourcesInvalid
		}
	case !parsed.Suspended && !parsed.DryRun && parsed.Schedule.NextOpening(r.Now()).Never:
		reason = v1alpha1.ReasonNeverOpens
		message = "the policy is in effect, but its schedule does not open within the next 366 days: restarts wait until you change " +
			"spec.schedule"
	case parsed.DryRun && !parsed.Suspended:
		message = "the policy is a dry run: KICK reports which workloads it would restart, but this policy restarts nothing"
	case parsed.Suspended:
		reason = v1alpha1.ReasonSuspended
		message = "the policy is suspended: KICK records changes, but restarts wait until you set " +
			"spec.suspend to false"
		if !parsed.Cluster {
			message += ", except for workloads that an active policy also manages"
		}
		message += "; the suspension does not change whether kubectl rollout restart is refused"
	case r.providerMissing(ctx, parsed):
		stalled = true
		reason = v1alpha1.ReasonProviderUnavailable
		message = gitops.NotInstalled(parsed.Provider)
	}
	status.ObservedGeneration = current.GetGeneration()
	r.setCondition(status, current, newCondition(v1alpha1.ConditionReady, !stalled, reason, message))
	r.setCondition(status, current, newCondition(v1alpha1.ConditionReconciling, false, reason, message))
	r.setCondition(status, current, newCondition(v1alpha1.ConditionStalled, stalled, reason, message))
}

// maxMessageLength is how many characters the API server accepts in the message of a condition.
const maxMessageLength = 32768

func (r *Controller) setCondition(status *v1alpha1.KickPolicyStatus, current v1alpha1.Policy, condition metav1.Condition) {
	condition.Message = fmt.Sprintf("%.*s", maxMessageLength, condition.Message)
	condition.ObservedGeneration = current.GetGeneration()
	condition.LastTransitionTime = metav1.NewTime(r.Now().Truncate(time.Second))
	meta.SetStatusCondition(&status.Conditions, condition)
}

// maxOpenings is how many openings the status lists.
const maxOpenings = 3

// setOpenings writes the next openings to the status, and returns the time until the list needs a refresh. That is the start of the first
// opening, the next fixed date of a window, or a day at most: the clock may jump, and later openings come within the range of the search.
func (r *Controller) setOpenings(status *v1alpha1.KickPolicyStatus, parsed policy.Policy) time.Duration {
	status.NextOpenings = nil
	if len(parsed.Schedule.Windows()) == 0 {
		return 0
	}
	now := r.Now()
	refreshAfter := timeutil.Earliest(now.Add(24*time.Hour), parsed.Schedule.NextDate(now)).Sub(now)
	for i, span := range parsed.Schedule.Upcoming(now, maxOpenings) {
		opening := v1alpha1.Opening{From: span.From.Format(time.RFC3339)}
		if !span.To.IsZero() {
			opening.Until = span.To.Format(time.RFC3339)
		}
		status.NextOpenings = append(status.NextOpenings, opening)
		if i == 0 {
			refreshAfter = min(refreshAfter, max(span.From.Sub(now), time.Second))
		}
	}
	return refreshAfter
}

// updateCounts counts the workloads and sources that the policy covers: at once for a new generation, and otherwise at most once in a
// countInterval. A selector that matched nothing is checked again at once, because a user may be fixing labels and watching the status.
func (r *Controller) updateCounts(
	ctx context.Context, status *v1alpha1.KickPolicyStatus, current v1alpha1.Policy, parsed policy.Policy,
) (ctrl.Result, error) {
	name := client.ObjectKeyFromObject(current)
	generationObserved := current.State().ObservedGeneration == current.GetGeneration()
	r.mu.Lock()
	wait := r.countedAt[name].Add(countInterval).Sub(r.Now())
	r.mu.Unlock()
	early := generationObserved && wait > 0
	if early && matchReason(status) == v1alpha1.ReasonMatched {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	found, err := computeCoverage(ctx, r.Resolver, current, parsed)
	if err != nil {
		return ctrl.Result{}, err
	}
	if early && matchReason(status) == found.match.Reason {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	r.setCountedAt(name, r.Now())
	status.MatchedWorkloads = &found.workloads
	status.UnsuspendedWorkloads = found.notSuspended
	status.ObservedSources = &found.sources
	r.setCondition(status, current, scopeExclusive(found))
	match := found.match
	r.setCondition(status, current, newCondition(v1alpha1.ConditionSelectorsMatch, match.Matches(), match.Reason, match.Message))
	return ctrl.Result{}, nil
}

// setCountedAt records when a policy was counted. The zero time forgets the policy.
func (r *Controller) setCountedAt(name types.NamespacedName, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.countedAt == nil {
		r.countedAt = map[types.NamespacedName]time.Time{}
	}
	r.countedAt[name] = at
	if at.IsZero() {
		delete(r.countedAt, name)
	}
}
