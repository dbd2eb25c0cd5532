package assess

import (
	"strings"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Outcome says whether the Pods are up to date.
type Outcome string

// The outcomes.
const (
	OutcomeFresh     Outcome = "Fresh"
	OutcomeStale     Outcome = "Stale"
	OutcomeUndecided Outcome = "Undecided"
)

// Verdict is the result for the Pods of a workload, in words. The plugin prints it as JSON.
type Verdict struct {
	Outcome Outcome `json:"outcome"`
	Text    string  `json:"text"`
}

// Verdict sums up the review. The policies leave out the excluded sources.
func (r Review) Verdict(excluded []deps.Source) Verdict {
	const lacks = "at least one Pod may still have the old value of a Secret or ConfigMap"
	switch {
	case !r.subject.facts.Scope.Managed():
		return Verdict{OutcomeUndecided, "no policy selects this workload, so KICK does not check or restart it"}
	case r.Situation == OwnPodsStale:
		return Verdict{OutcomeStale, r.Sentence()}
	case len(r.Proofs) == 0 && r.Except.Any():
		return Verdict{OutcomeUndecided, r.Sentence()}
	case len(r.Proofs) == 0:
		return Verdict{OutcomeUndecided, "KICK has not recorded a change to any Secret or ConfigMap that it follows for this workload"}
	case len(r.Lacked) == 0:
		return r.verdictWithoutStalePods(excluded)
	case !r.Rollout.Complete:
		return Verdict{OutcomeStale, lacks + ", and the rollout is not complete"}
	case len(r.Brings) == 0:
		return Verdict{OutcomeStale, "the Pods below the StatefulSet's partition do not have the latest change, and a restart does not " +
			"replace them"}
	default:
		return Verdict{OutcomeStale, lacks}
	}
}

func (r Review) verdictWithoutStalePods(excluded []deps.Source) Verdict {
	const staying = "the Pods that keep running are up to date, but "
	switch toRead := r.subject.facts.ToRead(); {
	case len(r.Leaving.Pods) > 0:
		return Verdict{OutcomeStale, staying + "old Pods are still shutting down: " + strings.Join(r.Leaving.Pods, ", ")}
	case len(r.Except.Overdue) > 0:
		return Verdict{OutcomeStale,
			staying + "KICK cannot verify that these old Pods have stopped: " + strings.Join(r.Except.Overdue, ", ")}
	case len(r.Changes) == 0 && len(r.Except.Unreadable) == 0:
		return Verdict{OutcomeFresh, r.Sentence()}
	case r.Except.Any():
		return Verdict{OutcomeUndecided, r.Sentence()}
	case toRead != "":
		return Verdict{OutcomeUndecided, "the Pods have every change that KICK has read so far, but " + toRead}
	case len(r.Except.Unready) > 0:
		return Verdict{OutcomeFresh, r.Sentence()}
	case len(r.Assumed) > 0:
		return Verdict{OutcomeFresh, "KICK assumes that the Pods have the values it found on first read (adoption: Trust), and every " +
			"running Pod has all other changes"}
	case len(r.Unfollowed)+len(excluded) > 0:
		return Verdict{OutcomeFresh, "for the Secrets and ConfigMaps that KICK follows, every running Pod is up to date" + r.asFetched()}
	default:
		return Verdict{OutcomeFresh, "every running Pod is up to date" + r.asFetched()}
	}
}

// Delivery says whether somebody who waits for the changes can stop.
type Delivery int

// The deliveries.
const (
	// UnderWay means that the changes may yet reach the Pods.
	UnderWay Delivery = iota
	// Delivered means that Sentence holds.
	Delivered
	// Undeliverable means that the restart has failed, and KICK makes no other one for these changes.
	Undeliverable
)

// Delivery concludes the review for somebody who waits.
func (r Review) Delivery() Delivery {
	drained := len(r.Leaving.Pods) == 0
	switch r.Situation {
	case Fresh, Sourceless:
		return Delivered
	case AtRest:
		if r.TemplateUsedElsewhere {
			return UnderWay
		}
		belowPartition := r.Rollout.Complete && r.Rollout.Partial // The situation is Stale if a restart could reach these Pods.
		reached := len(r.Lacked) == 0 || belowPartition
		if reached && drained {
			return Delivered
		}
	case Failed, FailureObsolete:
		if len(r.Lacked) == 0 && drained && r.Rollout.Complete {
			return Delivered
		}
		return Undeliverable
	default:
	}
	return UnderWay
}
