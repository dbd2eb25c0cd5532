package gate

import (
	"fmt"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/stored"
)

// outsideSchedule blocks a workload until the windows of all its policies are open.
func outsideSchedule(input Input) *Block {
	var schedules []schedule.Schedule
	var closed []string
	for _, policy := range input.Scope.Policies {
		if policy.Schedule.Invalid() {
			return &Block{
				Wait:    stored.ScheduleInvalid,
				Message: fmt.Sprintf("the schedule of policy %s cannot be read, which the policy's status explains", policy.Name),
			}
		}
		schedules = append(schedules, policy.Schedule)
		if !policy.Schedule.Open(input.Now) {
			closed = append(closed, policy.Name)
		}
	}
	if len(closed) == 0 {
		return nil
	}
	block := &Block{Wait: stored.OutsideSchedule}
	names := strings.Join(closed, ", ")
	opening := schedule.NextCommonOpening(schedules, input.Now)
	switch {
	case opening.Never:
		block.Wait = stored.NeverOpens
		block.Message = whyNeverOpen(input) + " within the next 366 days"
		for _, s := range schedules { // A window with dates may begin or end later than that.
			block.RecheckAt = instant.Earliest(block.RecheckAt, s.NextDate(input.Now))
		}
	case opening.Found:
		block.OpensAt = opening.At.Format(time.RFC3339)
		block.RecheckAt = opening.At
		which := ", which opens"
		if len(schedules) > 1 && opensBefore(input, opening.At) {
			which = "; all schedules that hold for the workload are open"
		}
		block.Message = fmt.Sprintf("outside the schedule of policy %s%s at %s", names, which, block.OpensAt)
	default: // The search ran out of effort.
		block.RecheckAt = opening.At
		block.Message = fmt.Sprintf("outside the schedule of policy %s: KICK has found no opening yet and keeps searching", names)
	}
	block.Message += freezes(input)
	return block
}

// freezes names the policies in which a Deny window with dates is active.
func freezes(input Input) string {
	var text strings.Builder
	for _, policy := range input.Scope.Policies {
		if freeze := policy.Schedule.Freeze(input.Now); freeze != "" {
			fmt.Fprintf(&text, "; %s is %s", policy.Name, freeze)
		}
	}
	return text.String()
}

// opensBefore reports whether one of the closed schedules opens before all schedules are open together.
func opensBefore(input Input, all time.Time) bool {
	for _, policy := range input.Scope.Policies {
		if !policy.Schedule.Open(input.Now) && policy.Schedule.NextOpening(input.Now).At.Before(all) {
			return true
		}
	}
	return false
}

// whyNeverOpen names the schedule that never opens, or the schedules that are never open together.
func whyNeverOpen(input Input) string {
	for _, policy := range input.Scope.Policies {
		if len(input.Scope.Policies) == 1 || policy.Schedule.NextOpening(input.Now).Never { // A lone schedule was just searched.
			return fmt.Sprintf("the schedule of policy %s does not open", policy.Name)
		}
	}
	return fmt.Sprintf("the schedules of policies %s are not open at the same time", strings.Join(input.Scope.Names(), ", "))
}

func whyScheduleAllows(input Input) string {
	horizon := input.Now.Add(schedule.Horizon)
	until, closes, windows := horizon, false, 0
	for _, p := range input.Scope.Policies {
		windows += len(p.Schedule.Windows())
		if !p.Schedule.Open(input.Now) {
			return "closed, and passed by schedule.expiry: the certificate ends at " + input.CertificateEndsAt.UTC().Format(time.RFC3339)
		}
		if closing, found := p.Schedule.NextClosing(input.Now, until); closing.Before(until) {
			until, closes = closing, found
		}
	}
	switch {
	case windows == 0:
		return "no windows, so always open"
	case until.Equal(horizon):
		return "open, and does not close within 366 days"
	case !closes: // The search ran out of effort.
		return "open at least until " + until.Format(time.RFC3339)
	default:
		return "open until " + until.Format(time.RFC3339)
	}
}
