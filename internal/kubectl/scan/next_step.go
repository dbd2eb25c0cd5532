package scan

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/advice"
)

// nextStep prefers a step that the user has to take to waiting for KICK.
func (r *Report) nextStep() advice.Steps {
	if len(r.OldValue) > 0 {
		return advice.Say("before you replace the old value, run this scan with --state FILE, " +
			"which then prints the command that waits for the rotation")
	}
	if len(r.Down) > 0 {
		return advice.Explain.On(advice.In(r.Down[0].Namespace, r.Down[0].Name), "")
	}
	if step := r.UserStep(); step != nil {
		return step
	}
	for _, source := range r.Sources {
		if slices.ContainsFunc(source.Consumers, func(c Consumer) bool { return c.Restart.Automatic }) {
			return advice.Wait.On(advice.In(source.Namespace, source.Entry()), "")
		}
	}
	switch {
	case len(r.ForbiddenReads) > 0:
		return advice.Say("run this command again as a user who has the missing permissions")
	case len(r.Warnings) > 0:
		return advice.Say("fix the annotations that the warnings name")
	case len(r.NotUnpacked) > 0:
		return advice.Say("check what was too large to unpack, and name it with --unrelated if it does not have the old value")
	case !r.Verified():
		return r.explainCommand()
	case !r.In.All():
		return advice.Scan.On(advice.Target{Namespaces: "-A"}, "if you may list the Pods of all namespaces")
	default:
		return advice.Say("after a rotation, and before you revoke the old value, run kubectl kick wait secret/NAME --expect KEY=FILE")
	}
}

// UserStep says what keeps stale Pods from being replaced, beginning with a freeze. It is nil if the user only has to wait.
func (r *Report) UserStep() advice.Steps {
	var frozen []Restart
	var remedy, inspection advice.Steps
	for _, source := range r.Sources {
		for _, consumer := range source.Consumers {
			restart := consumer.Restart
			troubled := len(consumer.Crashing()) > 0 && restart.duringRollout
			switch {
			case restart.EmergencyAdvice != nil && len(consumer.Crashing()) > 0: // The user is sent to explain for the first.
				frozen = slices.Insert(frozen, 0, restart)
			case restart.EmergencyAdvice != nil:
				frozen = append(frozen, restart)
			case !restart.Automatic:
				remedy = firstOf(remedy, restart.Remedy)
			case restart.mayNeedUser, troubled:
				inspection = firstOf(inspection, advice.Explain.On(advice.In(source.Namespace, consumer.Owner), ""))
			}
		}
	}
	if frozen == nil {
		return firstOf(remedy, inspection)
	}
	steps := advice.Say("wait, because " + frozen[0].Freeze)
	if frozen[0].endSuspension != nil {
		steps = append(advice.Say(frozen[0].Freeze), frozen[0].endSuspension...)
	}
	for _, other := range frozen[1:] { // The command restarts them too, so their warnings count.
		for _, step := range other.EmergencyAdvice {
			if step.Command() == "" && !slices.Contains(steps, step) && !slices.Contains(frozen[0].EmergencyAdvice, step) {
				steps = append(steps, step)
			}
		}
	}
	return append(steps, frozen[0].EmergencyAdvice...)
}

func firstOf(steps, otherwise advice.Steps) advice.Steps {
	if steps == nil {
		return otherwise
	}
	return steps
}

// explainCommand shows the details of the first source.
func (r *Report) explainCommand() advice.Steps {
	return advice.Explain.On(advice.In(r.Sources[0].Namespace, r.Sources[0].Entry()), "")
}
