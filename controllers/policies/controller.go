// Package policies reports on policies of both kinds. It enforces nothing: the other controllers read the policies whenever they decide.
package policies

import (
	"context"
	"fmt"
	"slices"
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
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/report"
)

// samplePeriod is the shortest time between two writes of a policy's counts.
const samplePeriod = time.Minute

// Controller writes the status of policies. It has one worker.
type Controller struct {
	queue.Waker[types.NamespacedName]

	Client client.Client
	Scopes *facts.Scopes
	Tools  Tools
	Events *report.Events
	Now    func() time.Time

	features []watched
	// sampled is when the counts of each policy were taken.
	sampled map[types.NamespacedName]time.Time
}

func (r *Controller) reconcile(ctx context.Context, name types.NamespacedName) (ctrl.Result, error) {
	var present v1alpha1.Policy = &v1alpha1.KickPolicy{}
	if name.Namespace == "" {
		present = &v1alpha1.ClusterKickPolicy{}
	}
	if err := r.Client.Get(ctx, name, present); err != nil {
		delete(r.sampled, name)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	parsed, faults := policy.Parse(present)
	status := *present.State().DeepCopy()
	r.conditions(ctx, &status, present, parsed, faults)
	again := r.setOpenings(&status, parsed)
	result, err := r.count(ctx, &status, present, parsed)
	r.showFeatures(ctx, &status, present)
	showMiss(&status)
	if r.Scopes.WithoutSecrets && parsed.Wants(v1alpha1.Secret) {
		r.set(&status, present, newCondition(v1alpha1.ConditionSecretsFollowed, false, v1alpha1.ReasonSecretsNotFollowed,
			policy.SecretsNotFollowed+": a change of a Secret restarts nothing"))
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionSecretsFollowed)
	}
	if slices.ContainsFunc(parsed.Schedule.Windows(), func(w schedule.Window) bool { return w.Dates() != "" }) {
		r.set(&status, present, scheduleCurrent(parsed.Schedule.Over(r.Now())))
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionScheduleCurrent)
	}
	if again > 0 && (result.RequeueAfter == 0 || again < result.RequeueAfter) {
		result.RequeueAfter = again
	}
	if err != nil || equality.Semantic.DeepEqual(status, *present.State()) {
		return result, err
	}
	changed := present.DeepCopyObject().(v1alpha1.Policy)
	*changed.State() = status
	patch := client.MergeFromWithOptions(present, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Status().Patch(ctx, changed, patch, client.FieldOwner(v1alpha1.FieldManager)); err != nil {
		return ctrl.Result{}, fmt.Errorf("store the status of policy %s: %w", name, err)
	}
	r.announce(present, changed)
	return result, nil
}

// announce emits an event when the reason of a policy changes. A new policy gets an event only if it is stalled.
func (r *Controller) announce(old, stored v1alpha1.Policy) {
	before := meta.FindStatusCondition(old.State().Conditions, v1alpha1.ConditionReady)
	after := meta.FindStatusCondition(stored.State().Conditions, v1alpha1.ConditionReady)
	stalled := meta.IsStatusConditionTrue(stored.State().Conditions, v1alpha1.ConditionStalled)
	if before == nil && stalled || before != nil && before.Reason != after.Reason {
		r.Events.PolicyMoved(stored, after.Reason, after.Message, stalled)
	}
}

// conditions derives Ready, Reconciling and Stalled from the faults and the spec.
func (r *Controller) conditions(
	ctx context.Context, status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, parsed policy.Policy, faults field.ErrorList,
) {
	stalled, reason, message := false, v1alpha1.ReasonSucceeded, "the policy is in effect"
	if freeze := parsed.Schedule.Freeze(r.Now()); freeze != "" {
		message += ", and restarts are " + freeze
	}
	switch {
	case present.GetNamespace() == r.Scopes.Reserved:
		stalled, reason = true, v1alpha1.ReasonReservedNamespace
		message = "KICK does not manage its own namespace; move the policy to the namespace of your workloads"
	case len(faults) > 0:
		stalled, reason, message = true, v1alpha1.ReasonSelectorInvalid, policy.Brief(faults).ToAggregate().Error()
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
		reason, message = v1alpha1.ReasonSuspended, "the policy is suspended: KICK records changes, but restarts wait until you set "+
			"spec.suspend to false"
		if !parsed.Cluster {
			message += ", except for workloads that an active policy also manages"
		}
	case r.lacksProvider(ctx, parsed):
		stalled, reason, message = true, v1alpha1.ReasonProviderUnavailable, gitops.NotInstalled(parsed.Provider)
	}
	status.ObservedGeneration = present.GetGeneration()
	r.set(status, present, newCondition(v1alpha1.ConditionReady, !stalled, reason, message))
	r.set(status, present, newCondition(v1alpha1.ConditionReconciling, false, reason, message))
	r.set(status, present, newCondition(v1alpha1.ConditionStalled, stalled, reason, message))
}

// longestMessage is how many characters the API server accepts in the message of a condition.
const longestMessage = 32768

func (r *Controller) set(status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, condition metav1.Condition) {
	condition.Message = fmt.Sprintf("%.*s", longestMessage, condition.Message)
	condition.ObservedGeneration = present.GetGeneration()
	condition.LastTransitionTime = metav1.NewTime(r.Now().Truncate(time.Second))
	meta.SetStatusCondition(&status.Conditions, condition)
}

// maxOpenings is how many openings the status lists.
const maxOpenings = 3

// setOpenings writes the next openings to the status, and returns the time until the list needs a refresh. That is the start of
// the first opening, the next date of a window, or a day at most: the clock may jump, and later openings come within the horizon.
func (r *Controller) setOpenings(status *v1alpha1.KickPolicyStatus, parsed policy.Policy) time.Duration {
	status.NextOpenings = nil
	if len(parsed.Schedule.Windows()) == 0 {
		return 0
	}
	now := r.Now()
	again := instant.Earliest(now.Add(24*time.Hour), parsed.Schedule.NextDate(now)).Sub(now)
	for i, span := range parsed.Schedule.Upcoming(now, maxOpenings) {
		opening := v1alpha1.Opening{From: span.From.Format(time.RFC3339)}
		if !span.To.IsZero() {
			opening.Until = span.To.Format(time.RFC3339)
		}
		status.NextOpenings = append(status.NextOpenings, opening)
		if i == 0 {
			again = min(again, max(span.From.Sub(now), time.Second))
		}
	}
	return again
}

// count samples how many workloads and sources the policy covers: at once for a new generation, and otherwise no more
// often than once in a samplePeriod. A selector that missed is cleared at once, because somebody is mending labels and watches.
func (r *Controller) count(
	ctx context.Context, status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, parsed policy.Policy,
) (ctrl.Result, error) {
	name := client.ObjectKeyFromObject(present)
	fresh := present.State().ObservedGeneration == present.GetGeneration()
	wait := r.sampled[name].Add(samplePeriod).Sub(r.Now())
	early := fresh && wait > 0
	if early && matchReason(status) == v1alpha1.ReasonMatched {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	found, err := takeSurvey(ctx, r.Scopes, present, parsed)
	if err != nil {
		return ctrl.Result{}, err
	}
	if early && matchReason(status) == found.match.Reason {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	if r.sampled == nil {
		r.sampled = map[types.NamespacedName]time.Time{}
	}
	r.sampled[name] = r.Now()
	status.MatchedWorkloads, status.ObservedSources = &found.workloads, &found.sources
	r.set(status, present, scopeExclusive(found.shared))
	r.set(status, present, newCondition(v1alpha1.ConditionSelectorsMatch, found.match.Matches(), found.match.Reason, found.match.Message))
	return ctrl.Result{}, nil
}
