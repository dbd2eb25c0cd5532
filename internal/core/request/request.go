// Package request is the state machine of a KickRequest. Next takes the stored status and the facts, and returns the next status and
// at most one action. The package reads and writes nothing.
package request

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// DefaultTTL is the default of --request-ttl.
const DefaultTTL = 24 * time.Hour

// Settings apply to all requests.
type Settings struct {
	// TTL is how long a terminal request is kept.
	TTL time.Duration
	// HistoryTTL is how long a terminal request that has restarted its workload is kept, if that is longer.
	HistoryTTL time.Duration
	// OverrideUnchecked is true where nothing checks who may override. Then nobody may.
	OverrideUnchecked bool
}

// Facts are what a decision looks at.
type Facts struct {
	// Generation of the request's spec.
	RequestGeneration int64

	Namespace string
	// Scope is what the policies say about the workload.
	Scope policy.Scope
	Observed
	// Manual is the restart that a person asked for, nil for none.
	Manual *v1alpha1.ManualRestart

	// Owners is what the GitOps tools say about the workload, where a policy asks them.
	Owners gitops.Facts

	// Stamp is the restartedAt annotation on the Pod template, whoever wrote it.
	Stamp string
	// Live is true if the workload was read from the API server, or if the stamp will be bound to the cached version.
	Live bool
	// Writes are the last writes of others to the workload, where they are known.
	Writes []rollout.Write
	// ProgressedAt is when the counts of the rollout last got better, or later. It is zero if unknown.
	ProgressedAt time.Time
	// Room is supplied for NeedRoom.
	Room    Room
	Budgets Budgets
	// Peers are supplied for NeedPeers.
	Peers *Peers
	// Obstacle is supplied for NeedObstacle.
	Obstacle Obstacle
	// Stragglers are supplied for NeedStragglers.
	Stragglers *rollout.Stragglers
	// Evidence of the Pods. Its Carried is filled in by Next.
	Evidence freshness.Evidence

	// Issued is the stamp that this process has written to the template, if any. It tells a stamp that was removed
	// from one that was never written.
	Issued string
	// Denied is the API server's last refusal of the stamp, the zero value for none.
	Denied Denial
}

// Observed holds the records of the sources in the scope of a workload.
type Observed struct {
	// Changes are the recorded change times.
	Changes freshness.Changes
	// Debuts holds what each change brought into being, nil for nothing.
	Debuts map[deps.Source]*observation.Debut
	// Reborn lists the sources that replaced an immutable source of the same name.
	Reborn []deps.Source
	// Returned are the changes that only brought back the content of an emptied Secret.
	Returned map[deps.Source]*observation.Return
	// Renewals are the certificates that each source has held.
	Renewals map[deps.Source][]observation.Certificate
	// Keys are the change times of the consumed keys, for sources with granularity Key.
	Keys map[deps.Source]map[string]time.Time
	// Writers are the field managers that own the content of the sources.
	Writers map[deps.Source]string
	// Missing names the absent sources and keys that new Pods need to start.
	Missing []string
	// Unread names the sources that were written after KICK last read them.
	Unread []string
	// Unobserved is true while a source in scope exists that has no record yet.
	Unobserved bool
}

// Room is the answer to the question whether one more workload may restart now.
type Room struct {
	Asked bool
	// Full says which limit is reached, empty for none.
	Full string
}

// Budgets are the PodDisruptionBudgets of a workload.
type Budgets struct {
	Selecting []disruption.Budget
	// PodsRead is true once NeedBudgetPods is supplied.
	PodsRead bool
	// Forbidden is true if the budgets may not be listed.
	Forbidden bool
}

// Obstacle is the answer to the question why a rollout does not complete.
type Obstacle struct {
	Asked bool
	// Text is empty if nothing is to be seen.
	Text string
}

// Denial is a refusal that is not worth another try for a while.
type Denial struct {
	Stamp   string
	Message string
	Until   time.Time
}

// Need names what a decision lacks.
type Need int

// What Next may ask for.
const (
	// NeedNothing: the step is complete.
	NeedNothing Need = iota
	// NeedLive: the workload has to be read from the API server.
	NeedLive
	// NeedRevision: the current revision has to be looked up.
	NeedRevision
	// NeedPods: the live Pods have to be listed.
	NeedPods
	// NeedStragglers: the Pods and nodes that hold up the rollout have to be found.
	NeedStragglers
	// NeedRoom: the restart has to be counted against the limits on concurrent restarts.
	NeedRoom
	// NeedObstacle: the cause of a stuck rollout has to be found.
	NeedObstacle
	// NeedBudgetPods: the Pods under the doubtful budgets have to be listed.
	NeedBudgetPods
	// NeedPeers: the workloads that share a change have to be looked up.
	NeedPeers
)

// Step is the outcome of one decision.
type Step struct {
	// Need is the missing fact. The other fields are void unless it is NeedNothing.
	Need Need
	// Status to store, where it differs from the present one.
	Status v1alpha1.KickRequestStatus
	// Stamp is to be written to the Pod template once Status is stored; empty for no action.
	Stamp string
	// Delete: the request has outlived its time.
	Delete bool
	// RecheckAt is when to decide again if nothing happens before; zero for no need.
	RecheckAt time.Time
	// Found is the judgement of stale Pods, for Evidence.Earlier of later decisions.
	Found freshness.Finding
	// Claim is what the restart counts against. It is valid for NeedRoom too.
	Claim gate.Claim
	// Awaited are the canaries that the request waits for.
	Awaited []canary.Peer
	// Departing names the terminating Pod whose end calls for the next decision, empty for none.
	Departing string
	// Caveat is set when the request ends with a source that the kubelets may not have read again.
	Caveat string
}

// Next decides the next step of a request. The resulting status and the same facts give the same status again, so a step may be
// repeated after any failure.
func Next(status v1alpha1.KickRequestStatus, facts Facts, settings Settings, now time.Time) Step {
	machine := newMachine(status, facts, settings, now)
	step := machine.chronicle(&status, machine.keepHistory(machine.run()))
	step.Found, step.Claim = machine.found, machine.claim(step)
	return step
}

func newMachine(status v1alpha1.KickRequestStatus, facts Facts, settings Settings, now time.Time) *machine {
	machine := &machine{
		status:   *status.DeepCopy(),
		facts:    facts,
		settings: settings,
		now:      now,
	}
	if evidence := &machine.facts.Evidence; evidence.RevisionRead {
		evidence.Rollout = evidence.Rollout.Concerning(evidence.Revision)
	}
	if facts.Stragglers.OnlyDown() {
		machine.facts.Evidence.Rollout.Complete = true
	}
	machine.standing = standingOf(status.CurrentRollout, &facts, now)
	machine.addManual()
	machine.takeBack()
	unreplaced := machine.awaitsReplacement() || facts.Evidence.Rollout.Manual && status.Phase == v1alpha1.PhaseFailed
	if machine.standing == onTemplate && !unreplaced {
		machine.facts.Evidence.Carried = coverageOf(machine.status.CurrentRollout)
	}
	machine.facts.completeEvidence()
	machine.facts.Evidence.Settled = status.Phase.Terminal() && len(reopening(&status, machine.facts.Changes)) == 0
	if hasWaited(&status) {
		machine.facts.Evidence.NoneOlder, machine.facts.Evidence.Waited = time.Time{}, true
	}
	unproven := status.Phase == v1alpha1.PhaseExecuting && len(machine.facts.Evidence.Carried.Changes) == 0
	if unproven || status.Phase == v1alpha1.PhasePending {
		machine.facts.Evidence.NoneOlder = time.Time{} // A former leader may have found Pods that are older than the workload.
	}
	return machine
}

// completeEvidence adds the facts about sources that the judgement of Pods needs.
func (f *Facts) completeEvidence() {
	f.Evidence.Debuts, f.Evidence.Returned = f.Debuts, f.Returned
}

// hasWaited reports whether a restart was held back beyond the quiet period. The workload may have taken over older Pods meanwhile,
// unseen by this process.
func hasWaited(status *v1alpha1.KickRequestStatus) bool {
	if status.Phase.Waiting() {
		return status.Gate == nil || status.Gate.Reason != v1alpha1.ReasonQuietPeriod
	}
	return status.Phase == v1alpha1.PhaseExecuting && status.CurrentRollout != nil && status.CurrentRollout.WaitedFor != ""
}

// Warranted reports whether a workload without a request has stale Pods.
// The caller has to supply the need, if any, and ask again.
func Warranted(facts Facts) (stale bool, need Need) {
	if !facts.Scope.Managed() || !facts.Evidence.Rollout.Complete {
		return false, NeedNothing
	}
	facts.completeEvidence()
	facts.Evidence.Settled = true
	verdict := judge(facts.Changes, facts.Evidence)
	return verdict.Outcome == freshness.Stale, needOf(verdict)
}

// needOf returns the evidence that a verdict asks for.
func needOf(verdict freshness.Verdict) Need {
	switch verdict.Outcome {
	case freshness.NeedsRevision:
		return NeedRevision
	case freshness.NeedsPods:
		return NeedPods
	default:
		return NeedNothing
	}
}

// judge reports whether the Pods of a complete rollout lack a change that a restart can bring. No stamp reaches the Pods below a
// partition.
func judge(changes freshness.Changes, evidence freshness.Evidence) freshness.Verdict {
	verdict := freshness.Judge(changes, evidence)
	if verdict.Outcome == freshness.Stale && evidence.Rollout.Partial {
		template := freshness.JudgeTemplate(verdict.Stale, evidence)
		template.Recalled = verdict.Recalled
		return template
	}
	return verdict
}
