package podreport

import (
	"strings"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Outcome says whether the Pods are up to date.
type Outcome string

// The outcomes.
const (
	OutcomeFresh     Outcome = "Fresh"
	OutcomeStale     Outcome = "Stale"
	OutcomeUndecided Outcome = "Undecided"
)

// Result is the result for the Pods of a workload, in words. The plugin prints it as JSON.
type Result struct {
	Outcome Outcome `json:"outcome"`
	Text    string  `json:"text"`
}

// Result sums up the report. The policies leave out the excluded sources.
func (r Report) Result(excluded []sourceref.Source) Result {
	const mayBeStale = "at least one Pod may still have the old value of a Secret or ConfigMap"
	switch {
	case !r.facts.Policy.Managed():
		return Result{OutcomeUndecided, "no policy selects this workload, so KICK does not check or restart it"}
	case r.Situation == assess.OwnPodsStale:
		return Result{OutcomeStale, r.Message()}
	case len(r.ChangeResults) == 0 && r.Unverified.Any():
		return Result{OutcomeUndecided, r.Message()}
	case len(r.ChangeResults) == 0:
		return Result{OutcomeUndecided, "KICK has not recorded a change to any Secret or ConfigMap that it follows for this workload"}
	case len(r.StaleChanges()) == 0:
		return r.resultWithoutStalePods(excluded)
	case !r.RolloutDone:
		return Result{OutcomeStale, mayBeStale + ", and the rollout is not complete"}
	case len(r.ChangesToDeliver) == 0:
		return Result{OutcomeStale, "the Pods below the StatefulSet's partition do not have the latest change, and a restart does not " +
			"replace them"}
	default:
		return Result{OutcomeStale, mayBeStale}
	}
}

func (r Report) resultWithoutStalePods(excluded []sourceref.Source) Result {
	const runningUpToDate = "the Pods that keep running are up to date, but "
	switch unreadMessage := r.facts.UnreadMessage(); {
	case len(r.Terminating.Pods) > 0:
		return Result{OutcomeStale, runningUpToDate + "old Pods are still shutting down: " + strings.Join(r.Terminating.Pods, ", ")}
	case len(r.Unverified.PastGracePeriod) > 0:
		return Result{OutcomeStale,
			runningUpToDate + "KICK cannot verify that these old Pods have stopped: " + strings.Join(r.Unverified.PastGracePeriod, ", ")}
	case len(r.RequiredChanges) == 0 && len(r.Unverified.ForbiddenSecrets) == 0 && unreadMessage == "":
		return Result{OutcomeFresh, r.Message()}
	case r.Unverified.Any():
		return Result{OutcomeUndecided, r.Message()}
	case unreadMessage != "":
		return Result{OutcomeUndecided, "the Pods have every change that KICK has read so far, but " + unreadMessage}
	case len(r.Unverified.NotReadyPods) > 0, r.facts.Rollout.Replicas == 0 && len(r.facts.Pods) == 0:
		return Result{OutcomeFresh, r.Message()}
	case len(r.Assumed) > 0:
		return Result{OutcomeFresh, "KICK assumes that the Pods have the values it found on first read (adoption: Trust), and every " +
			"running Pod has all other changes"}
	case len(r.PodOnlySources)+len(excluded) > 0:
		return Result{OutcomeFresh, "for the Secrets and ConfigMaps that KICK follows, every running Pod is up to date" +
			csiQualifier(r.facts)}
	default:
		return Result{OutcomeFresh, "every running Pod is up to date" + csiQualifier(r.facts)}
	}
}
