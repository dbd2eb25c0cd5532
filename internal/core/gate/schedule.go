package gate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// outsideSchedule blocks a workload until the windows of all its policies are open.
func outsideSchedule(input Input) *Block {
	var schedules []schedule.Schedule
	for _, p := range input.Policy.Policies {
		if p.Schedule.Invalid() {
			message := "the schedule of policy " + p.Name + " is invalid and blocks all restarts"
			return &Block{Wait: requeststatus.ScheduleInvalid, Message: message}
		}
		schedules = append(schedules, p.Schedule)
	}
	closed := input.Policy.Filter(func(p policy.Policy) bool { return !p.Schedule.Open(input.Now) })
	if len(closed.Policies) == 0 {
		return nil
	}
	block := &Block{Wait: requeststatus.OutsideSchedule}
	waiting := "waiting for the schedule of policy " + strings.Join(closed.Names(), ", ")
	opening := schedule.NextCommonOpening(schedules, input.Now)
	switch {
	case opening.Never:
		block.Wait = requeststatus.NeverOpens
		block.Message = whyNeverOpen(input) + " within the next 366 days"
		for _, s := range schedules { // A window with dates may begin or end later than that.
			block.RecheckAt = timeutil.Earliest(block.RecheckAt, s.NextDate(input.Now))
		}
	case opening.Found:
		block.OpensAt = opening.At.Format(time.RFC3339)
		block.RecheckAt = opening.At
		block.Message = waiting + ", which opens at " + block.OpensAt
		opensEarlier := func(p policy.Policy) bool { return p.Schedule.NextOpening(input.Now).At.Before(opening.At) }
		if len(schedules) > 1 && slices.ContainsFunc(closed.Policies, opensEarlier) {
			block.Message = textutil.JoinParts(waiting, "all schedules that apply to the workload are open at "+block.OpensAt)
		}
	default: // The search used up its budget.
		block.RecheckAt = opening.At
		block.Message = textutil.JoinParts(waiting, "KICK has not found the next open window yet and keeps searching")
	}
	for _, p := range closed.Policies {
		if freeze := p.Schedule.DescribeFreeze(input.Now); freeze != "" {
			block.Message = textutil.JoinParts(p.DisplayName()+" is "+freeze, block.Message)
		}
	}
	return block
}

// whyNeverOpen names the schedule that never opens, or the schedules that are never open together.
func whyNeverOpen(input Input) string {
	for _, p := range input.Policy.Policies {
		if len(input.Policy.Policies) == 1 || p.Schedule.NextOpening(input.Now).Never { // A single schedule was just searched.
			return fmt.Sprintf("the schedule of policy %s does not open", p.Name)
		}
	}
	return fmt.Sprintf("the schedules of policies %s are not open at the same time", strings.Join(input.Policy.Names(), ", "))
}

func whyScheduleAllows(input Input) string {
	horizon := input.Now.Add(schedule.Horizon)
	until := horizon
	closes := false
	windows := 0
	for _, p := range input.Policy.Policies {
		windows += len(p.Schedule.Windows())
		if !p.Schedule.Open(input.Now) {
			return "closed, but schedule.expiry bypasses it because the certificate expires at " +
				input.CertificateExpiresAt.UTC().Format(time.RFC3339)
		}
		if closing, found := p.Schedule.NextClosing(input.Now, until); closing.Before(until) {
			until = closing
			closes = found
		}
	}
	switch {
	case windows == 0:
		return "no windows, so always open"
	case until.Equal(horizon):
		return "open, and does not close within 366 days"
	case !closes: // The search used up its budget.
		return "open at least until " + until.Format(time.RFC3339)
	default:
		return "open until " + until.Format(time.RFC3339)
	}
}
