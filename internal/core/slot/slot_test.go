package slot

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestWhoHoldsASlot(t *testing.T) {
	const stamp, later = "2026-11-30T04:00:00Z", "2026-11-30T04:00:30Z"
	restartedAt := requeststatus.ParseRFC3339(stamp)
	now := restartedAt.Add(time.Minute)
	status := func(phase v1alpha1.Phase, reason, stamp string, issued bool) v1alpha1.KickRequestStatus {
		return v1alpha1.KickRequestStatus{
			Phase: phase, Conditions: requeststatus.Conditions(phase, reason, 0), History: []v1alpha1.RestartRecord{{}},
			CurrentRollout: &v1alpha1.Rollout{Stamp: stamp, Issued: issued},
		}
	}
	executing := func(reason string) v1alpha1.KickRequestStatus {
		return status(v1alpha1.PhaseExecuting, reason, stamp, true)
	}
	denied := func(stamp string) v1alpha1.KickRequestStatus {
		return status(v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, stamp, false)
	}
	canary := executing(v1alpha1.ReasonRollingOut) // A deploy may have taken over since it gave up its slot.
	canary.CurrentRollout.Soaking = true
	var deleted v1alpha1.KickRequestStatus
	type edits []func(*Facts)
	complete := func(f *Facts) { f.Rollout.Complete = true }
	patched := func(f *Facts) { f.PatchedAt = now }
	decided := func(f *Facts) { f.Decided = true }
	unrecorded := State{Reason: Unrecorded, Until: restartedAt.Add(time.Hour)}
	for name, tc := range map[string]struct {
		status v1alpha1.KickRequestStatus
		edits  edits
		want   State
	}{
		"a decided restart":    {status(v1alpha1.PhaseExecuting, v1alpha1.ReasonStamping, later, false), nil, State{Reason: Recorded}},
		"a rollout":            {executing(v1alpha1.ReasonRollingOut), nil, State{Reason: Recorded, PassesOn: true}},
		"crashing Pods":        {executing(v1alpha1.ReasonPodsCrashing), nil, State{Reason: Recorded, PassesOn: true}},
		"a canary's rollout":   {canary, nil, State{Reason: Recorded}},
		"a soak":               {executing(v1alpha1.ReasonSoaking), edits{complete}, State{Reason: Recorded}},
		"a wait for the user":  {executing(v1alpha1.ReasonPaused), nil, State{PassesOn: true}},
		"a failed rollout":     {status(v1alpha1.PhaseFailed, "", stamp, true), nil, State{PassesOn: true}},
		"a denial":             {denied(later), edits{complete}, State{}},
		"its retry is sent":    {denied(later), edits{complete, patched}, State{Reason: Patched}},
		"its retry is denied":  {denied(later), edits{complete, patched, decided}, State{}},
		"its retry is written": {denied(stamp), edits{complete}, State{Reason: Patched}},

		"a denial during a rollout": {denied(later), nil, unrecorded},
		"a deleted request":         {deleted, nil, unrecorded},
		"… with a late patch":       {deleted, edits{patched}, State{Reason: Unrecorded, Until: now.Add(time.Hour)}},
		"… by an earlier leader":    {deleted, edits{func(f *Facts) { f.StampedAt = now }}, State{Reason: Unrecorded, Until: now.Add(time.Hour)}},
		"… once complete":           {deleted, edits{complete}, State{}},
		"… once paused":             {deleted, edits{func(f *Facts) { f.Rollout.Paused = true }}, State{}},
		"… with OnDelete":           {deleted, edits{func(f *Facts) { f.Rollout.OnDelete = true }}, State{}},
		"… at the deadline":         {deleted, edits{func(f *Facts) { f.Deadline = time.Minute }}, State{}},
		"somebody else's rollout":   {deleted, edits{func(f *Facts) { f.OwnRollout = false }}, State{}},
		"a stamp from the future":   {deleted, edits{func(f *Facts) { f.Stamp = "2030-01-01T00:00:00Z" }}, State{}},
	} {
		facts := Facts{Stamp: stamp, OwnRollout: true, Deadline: time.Hour}
		for _, edit := range tc.edits {
			edit(&facts)
		}
		if got := Of(&tc.status, facts, now); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}
