package gate

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Advice says what a user can do about the result of Evaluate. It looks past a wait that ends with time, if a later check needs the user.
// routine is true if nobody has to do anything.
func (b *Block) Advice(input Input) (steps advice.Steps, routine bool) {
	shown := b
	for _, later := range b.Later {
		if shown.Row().EndsWithTime && !later.Row().EndsWithTime && !later.EndsSoon() && later.Wait != requeststatus.AwaitingCanary {
			shown = later
		}
	}
	if steps = shown.Steps; steps == nil {
		steps = shown.Row().Advice(input.Target)
	}
	blocks := append([]*Block{b}, b.Later...)
	var override advice.Steps
	if i := slices.IndexFunc(steps, func(step advice.Step) bool { return step.Action == advice.Override }); i >= 0 {
		if others := slices.DeleteFunc(slices.Clone(blocks), func(other *Block) bool { return other == shown }); !input.Override {
			override = input.overrideAdvice(advice.Override, steps[i].Text, others)
		}
		steps = steps[:i:i]
	}
	freeze := input.Policy.FreezeAt(input.Now)
	frozen := freeze != nil && b.byPolicy()
	lacksOverride := !input.Override || b.Wait == requeststatus.PolicySuspended
	if frozen && lacksOverride {
		override = input.FreezeAdvice(freeze, b.Later)
	}
	if !input.OverrideUnchecked {
		steps = append(steps, override...)
	}
	return steps, shown.Row().EndsWithTime && shown.Steps == nil && !frozen
}

// byPolicy reports whether a block is a suspension or a window, which is what an override is usually for.
func (b *Block) byPolicy() bool {
	return b.Wait == requeststatus.PolicySuspended || b.Wait == requeststatus.OutsideSchedule || b.Wait == requeststatus.NeverOpens
}

// UnseenInput is for a caller that advises an override without running the checks. It may have seen some canaries fail.
func UnseenInput(effective policy.Effective, target advice.Target, failing []string) Input {
	canaries := canary.Assignment{Incomplete: true, SeenFailing: failing}
	return Input{Policy: effective, Target: target, Stale: true, Canaries: canaries, ChecksUnseen: true}
}

// FreezeAdvice names the command that bypasses a freeze, and the other blocks that it would bypass, as far as the caller knows them.
func (i Input) FreezeAdvice(freeze *policy.Freeze, others []*Block) advice.Steps {
	action := advice.Override
	if freeze.Suspended {
		action = advice.OverrideSuspend
	}
	return i.overrideAdvice(action, "in an emergency, such as a leaked credential", others)
}

// overrideAdvice is the one place that advises an override. The price comes first, so that the command is easy to copy.
func (i Input) overrideAdvice(action advice.Action, purpose string, others []*Block) advice.Steps {
	if slices.ContainsFunc(i.Policy.Policies, func(p policy.Policy) bool { return p.NeedsClusterOverride }) {
		action.Roles = advice.ClusterOverrider
	}
	if action.Flags == advice.OverrideSuspend.Flags {
		action.Roles += " and the permission to edit the policy"
	}
	return append(advice.Say(i.OverridePrice(others)...), action.On(i.Target, purpose)...)
}

// OverridePrice names the blocks that an override would bypass besides the windows, beginning with the canary. A canary whose result the
// caller cannot see counts too.
func (i Input) OverridePrice(blocks []*Block) (price []string) {
	const bypasses = "an override bypasses "
	var canaries []string
	for _, block := range blocks {
		if block.Overridable && !block.byPolicy() {
			line := bypasses + block.Reason + ": " + textutil.FirstPart(block.Message)
			if block.IsCanary() {
				canaries = append(canaries, line)
			} else {
				price = append(price, line)
			}
		}
	}
	if len(canaries) == 0 && i.Stale && i.Policy.Canaries() > 0 && i.Canaries.Incomplete {
		canaries = []string{bypasses + "the canary, even if it has failed"}
		if failing := i.Canaries.SeenFailing; len(failing) > 0 {
			canaries = []string{bypasses + "the canary " + textutil.JoinShort(failing) + ", which is failing with this change"}
		}
	}
	if i.ChecksUnseen {
		price = append(price, bypasses+"other checks too, such as PodDisruptionBudgets, and --dry-run shows which")
	}
	return append(canaries, price...)
}
