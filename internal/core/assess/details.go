package assess

import (
	"cmp"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// WithAllDetails adds what a decision leaves out of an assessment because its situation does not need it: the terminating and unverified
// Pods, and the restart that is due once the current rollout has ended. It also returns the changes that this restart would deliver.
// The arguments are those of Of, and the facts need the snapshot even of an Idle workload.
func (a Assessment) WithAllDetails(
	status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time,
) (detailed Assessment, nextRestart freshness.ChangeResults) {
	in := &input{State: a.State, status: cmp.Or(status, noRequest), facts: facts, now: now}
	nextRestart = nextRestartChanges(in)
	if a.TemplateUsedElsewhere {
		return a, nextRestart
	}
	if a.Situation != Fresh && a.Situation != Draining {
		a = withRemainingPods(in, a, a.RequiredChanges, a.Completion)
	}
	if len(a.ChangesToDeliver) == 0 && len(nextRestart) > 0 {
		a = needsRestart(in, a, nextRestart)
	}
	return a, nextRestart
}
