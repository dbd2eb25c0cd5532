package request

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// longestSleep bounds the wait for an instant, because the clock may be set meanwhile.
const longestSleep = time.Minute

// gateInput is what the gate looks at.
func (r restart) gateInput() gate.Input {
	facts, collected := r.facts, r.Open
	if r.Stamp == assess.Undecided { // A request that ended without a restart has not waited for the changes that it covers.
		collected = collected.And(r.Brings)
	}
	input := gate.Input{
		Namespace: facts.Namespace, Scope: facts.Scope, Now: r.now,
		Latest: collected.Latest(), Since: r.since(), Last: r.last(), Writers: r.writers(),
		Manual: r.Wish != nil, Override: r.override, Stale: len(r.Brings) > 0,
		Missing: facts.Missing, Full: facts.Room.Full, Owners: facts.Owners, Release: facts.Release, Failing: r.HoldsUpHelm,
	}
	input.Canaries = facts.Peers.Place(canary.Question{
		Scope: facts.Scope, Brings: r.Brings, Available: r.Rollout.Available, OverrideUnchecked: r.settings.OverrideUnchecked, Now: r.now,
		HoldsUpHelm: r.HoldsUpHelm,
	})
	if facts.Budgets.PodsRead {
		input.Budget = disruption.Hold(facts.Budgets.Selecting, r.Rollout, r.Brings.Newest())
	}
	if r.Renews {
		input.CertificateEndsAt = r.Certificate.EndsAt.Time
	}
	return input
}

// claim is what the restart counts against. An urgent restart keeps a slot free, but not through a long quiet period.
func (r restart) claim(recheckAt time.Time) gate.Claim {
	claim := gate.ClaimOf(r.facts.Namespace, r.facts.Scope, r.facts.Budgets.Selecting, r.override)
	claim.Urgent = r.Urgent && recheckAt.Before(r.now.Add(longestSleep))
	return claim
}

// since is when the request was opened.
func (r restart) since() time.Time { return cmp.Or(r.OpenSince, r.now) }

// last is the later of the restart on record and the stamp on the template. A stamp may be older than its restart.
func (r restart) last() (last gate.Restart) {
	switch record := r.Restart; {
	case record == nil:
	case r.Stamp.Unwritten(): // The restart before it has a streak that is lower by at most one.
		last.Streak = max(0, record.Streak-1)
	case r.Stamp == assess.Undecided: // The request ended without a restart. The streak expires as it does after a restart.
		last.Streak = gate.Restart{At: record.StartedAt.Time, Streak: record.Streak}.FollowedAt(r.since()).Streak
	default:
		last = gate.Restart{At: instant.Plausible(r.now, stored.TimeOf(record.Stamp), record.StartedAt.Time), Streak: record.Streak}
	}
	if at := instant.Plausible(r.now, stored.TimeOf(r.facts.Stamp)); at.After(last.At) {
		return last.FollowedAt(at)
	}
	return last
}

// writers says who writes the changed sources.
func (r restart) writers() string {
	var writers []string
	for _, source := range r.Open.Newest() {
		if names := r.facts.Writers[source]; names != "" {
			writers = append(writers, fmt.Sprintf("%s (%s %s)", names, source.Kind, source.Name))
		}
	}
	return cmp.Or(strings.Join(writers, "; "), "managers that the API server does not name")
}

// hold waits at the gate.
func (r restart) hold(block *gate.Block, input gate.Input) Step {
	message := block.Message
	if block.Overridable && r.Wish != nil && r.Wish.Override {
		message += "; spec.manual.override is ignored, because KICK runs without the webhook that checks the right to it"
	}
	warning, endangered := r.certificateWarning(block)
	message += warning
	step := Step{Status: r.status(block.Phase, block.Reason, message), RecheckAt: block.RecheckAt}
	step.Status.Gate = &v1alpha1.Gate{
		Reason: block.Reason, Message: words.Cut(message, maxMessage), RequeueAt: block.OpensAt, EndsAt: block.EndsAt,
		Policies: block.Policies, Canary: block.Canary, Overridable: block.Overridable,
	}
	if endangered && r.Certificate.WarnedAt == nil {
		step.Status.Certificate = r.Certificate.DeepCopy()
		step.Status.Certificate.WarnedAt = new(metav1.NewMicroTime(r.now))
	}
	if block.Canary != "" {
		step.Awaited = input.Canaries.Awaited
	}
	if latest := r.now.Add(longestSleep); block.Phase == v1alpha1.PhaseWaitingForGate && step.RecheckAt.After(latest) {
		step.RecheckAt = latest
	}
	return step
}

// certificateWarning says so if the running certificate ends before closed windows open. It is endangered unless schedule.expiry helps.
func (r restart) certificateWarning(block *gate.Block) (warning string, endangered bool) {
	running := r.Certificate
	closed := block.Reason == v1alpha1.ReasonOutsideSchedule || block.Reason == v1alpha1.ReasonNeverOpens
	if !r.Renews || !closed || !block.ForCertificate && block.OpensAt != "" && stored.TimeOf(block.OpensAt).Before(running.EndsAt.Time) {
		return "", false
	}
	warning = fmt.Sprintf("; the Pods run on a certificate of %s %s that ends at %s",
		running.Kind, running.Name, running.EndsAt.UTC().Format(time.RFC3339))
	if block.ForCertificate {
		return warning + ", so schedule.expiry lets the restart pass at " + block.OpensAt, false
	}
	return warning + ", before the schedule opens; set schedule.expiry, or restart with an override", true
}
