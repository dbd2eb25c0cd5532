package request

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// longestSleep bounds the wait for an instant, because the clock may be set meanwhile.
const longestSleep = time.Minute

// gateInput is what the gate looks at.
func (r restart) gateInput() gate.Input {
	facts, collected := r.facts, r.Open
	if r.Stamp == assess.NoStamp { // A request that ended without a restart has not waited for the changes that it covers.
		collected = collected.And(r.Brings)
	}
	input := gate.Input{
		Namespace: facts.Namespace, Scope: r.scope, Now: r.now,
		Latest: collected.Latest(), Since: r.since(), Last: r.last(), Writers: facts.Writers,
		Manual: r.Manual != nil, Override: r.override, ClusterOverride: r.override && r.Manual.ClusterOverride, Stale: len(r.Brings) > 0,
		Missing: facts.Missing, Full: facts.Room.Full, Owners: facts.Owners, Release: facts.Release,
	}
	input.Brings, input.History, input.Urgent, input.Reverts = r.Brings, r.pastRestarts(), r.Urgent, r.reverts()
	if len(r.flapping()) < len(r.Brings) { // The longer interval is not for the changes of other sources.
		input.Last.Streak = 0
	}
	input.Eviction, input.Evicts, input.HasBudget = facts.Eviction, r.Rollout.Evicts, len(facts.Budgets.Selecting) > 0
	input.ArgoRelease = r.argoRelease()
	input.Canaries = facts.Peers.Place(r.question())
	if input.Canaries.CopiesUnseen {
		input.Reported = r.before.Gate
	}
	if facts.Budgets.Counted {
		input.Budget = disruption.Hold(facts.Budgets.Selecting, r.Rollout, r.Brings.Newest())
	}
	if r.Renews {
		input.CertificateEndsAt = r.Certificate.EndsAt.Time
	}
	return input
}

// pastRestarts is the history after this decision. The last restart may have ended only now, with its new Pods stale already.
func (r restart) pastRestarts() []v1alpha1.RestartRecord {
	past := r.before.History
	running := len(past) > 0 && past[0].Result == ""
	rolledOut := r.Stamp == assess.OnTemplate && r.Rollout.Complete
	if !running || !rolledOut {
		return past
	}
	past = slices.Clone(past)
	past[0].Result, past[0].EndedAt = v1alpha1.ReasonSucceeded, new(metav1.NewMicroTime(r.now))
	return past
}

// question is what the restart brings to the trials of its changes.
func (r restart) question() canary.Question {
	scope := r.facts.Scope
	if r.binding.Canaries() > 0 {
		scope = r.binding
	}
	return canary.Question{
		Scope: scope, Brings: r.Brings, Available: r.Rollout.Available, OverrideUnchecked: r.settings.OverrideUnchecked, Now: r.now,
	}
}

// passages says by which exceptions a restart bypasses the gate, for its record.
func (r restart) passages() (passed history.Passages) {
	if names := r.gateInput().Waived(); len(names) > 0 {
		passed.Expiry = &v1alpha1.ExpiryPassage{Policies: names, Certificate: *r.Certificate.DeepCopy()}
	}
	passed.Proceeded = r.facts.Peers.Proceeded(r.question())
	return passed
}

// claim is what the restart counts against. An urgent restart keeps a slot free, but not through a long quiet period.
func (r restart) claim(recheckAt time.Time) gate.Claim {
	claim := gate.ClaimOf(r.facts.Namespace, r.facts.Scope, r.facts.Budgets.Selecting, !r.binding.RespectsBudgets())
	claim.Urgent = r.Urgent && recheckAt.Before(r.now.Add(longestSleep))
	return claim
}

// since is when the request was opened.
func (r restart) since() time.Time { return cmp.Or(r.OpenSince, r.now) }

// emergencyAdvice names the command that bypasses the freeze behind a block. It is empty if the block has another cause, and if the
// restart has that override already.
func (r restart) emergencyAdvice(block *gate.Block) string {
	freeze := r.scope.FreezeAt(r.now)
	byFreeze := slices.Contains([]stored.Wait{stored.PolicySuspended, stored.OutsideSchedule, stored.NeverOpens}, block.Wait)
	if freeze == nil || !byFreeze || r.settings.OverrideUnchecked {
		return ""
	}
	if r.override && !freeze.Suspended {
		return ""
	}
	return freeze.Advice(r.emergencyTarget() + " -n " + r.facts.Namespace)
}

// emergencyTarget is the source that most likely has leaked: the Secret that changed last. Otherwise it is a ConfigMap, or the workload.
func (r restart) emergencyTarget() string {
	for _, kind := range []v1alpha1.SourceKind{v1alpha1.Secret, v1alpha1.ConfigMap} {
		for _, source := range r.Brings.Newest() {
			if source.Kind == kind {
				return source.Entry()
			}
		}
	}
	return r.facts.Target
}

// hold waits at the gate.
func (r restart) hold(block *gate.Block, input gate.Input) Step {
	message := block.Message
	overrideIgnored := r.asksForOverride() && !r.override
	if block.Overridable && overrideIgnored {
		message += "; spec.manual.override is ignored, because KICK runs without the webhook that checks the permission to override"
	}
	if block.ForCertificate {
		message += r.runsOn() + ", so schedule.expiry lets the restart bypass the schedule at " + block.OpensAt
	}
	if advice := r.emergencyAdvice(block); advice != "" {
		message += "; " + advice
	}
	step := Step{Status: r.status(block.Phase, block.Reason, message), RecheckAt: block.RecheckAt}
	step.Status.Gate = &v1alpha1.Gate{
		Reason: block.Reason, Message: words.Cut(message, maxMessage), RequeueAt: block.OpensAt, EndsAt: block.EndsAt,
		Policies: block.Policies, Canary: block.Canary, CanaryUID: block.CanaryUID, Overridable: block.Overridable,
	}
	if _, waits := stored.CanaryWait(step.Status.Gate); waits {
		step.Awaited = input.Canaries.Awaited
	}
	if latest := r.now.Add(longestSleep); block.Phase == v1alpha1.PhaseWaitingForGate && step.RecheckAt.After(latest) {
		step.RecheckAt = latest
	}
	if block.ForCertificate {
		return step
	}
	return r.warnOfCertificate(step)
}
