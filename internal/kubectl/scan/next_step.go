package scan

import (
	"cmp"
	"slices"
)

// nextStep prefers a step that the user has to take to waiting for KICK.
func (r *Report) nextStep() (step string) {
	if len(r.OldValue) > 0 {
		return "before you replace the old value, run this scan with --state FILE, and afterwards kubectl kick wait with the same file"
	}
	step = r.UserStep()
	for _, source := range r.Sources {
		if slices.ContainsFunc(source.Consumers, func(c Consumer) bool { return c.Restart.Automatic }) {
			step = cmp.Or(step, "kubectl kick wait "+source.Entry()+" -n "+source.Namespace)
		}
	}
	switch {
	case step != "":
		return step
	case len(r.ForbiddenReads) > 0:
		return "run this command again as a user who has the missing permissions"
	case len(r.Warnings) > 0:
		return "fix the annotations that the warnings name"
	case len(r.NotUnpacked) > 0:
		return "check what was too large to unpack, and name it with --unrelated if it does not have the old value"
	case !r.Verified():
		return r.explainCommand()
	case !r.In.All():
		return "check all namespaces with kubectl kick scan -A, if you may list their Pods"
	default:
		return "after a rotation, and before you revoke the old value, run kubectl kick wait secret/NAME --expect KEY=FILE"
	}
}

// UserStep says what keeps stale Pods from being replaced, beginning with a freeze. It is empty if the user only has to wait.
func (r *Report) UserStep() (step string) {
	var inspection string
	for _, source := range r.Sources {
		for _, consumer := range source.Consumers {
			switch restart := consumer.Restart; {
			case restart.suspended:
				return restart.Freeze + ", so set spec.suspend: false when restarts may continue; " + restart.EmergencyAdvice
			case restart.Freeze != "":
				return "wait, because " + restart.Freeze + "; " + restart.EmergencyAdvice
			case !restart.Automatic:
				step = cmp.Or(step, restart.Remedy)
			case restart.mayNeedUser, len(consumer.Crashing()) > 0 && restart.duringRollout:
				inspection = cmp.Or(inspection, "kubectl kick explain "+consumer.Owner+" -n "+source.Namespace)
			}
		}
	}
	return cmp.Or(step, inspection)
}

// explainCommand shows the details of the first source.
func (r *Report) explainCommand() string {
	return "kubectl kick explain " + r.Sources[0].Entry() + " -n " + r.Sources[0].Namespace
}
