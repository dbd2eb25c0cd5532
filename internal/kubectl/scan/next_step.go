package scan

import "cmp"

// nextStep prefers a step that the user has to take to waiting for KICK.
func (r *Report) nextStep() (step string) {
	if len(r.OldValue) > 0 {
		return "before you replace the old value, run this scan with --state FILE, and afterwards kubectl kick wait with the same file"
	}
	for _, source := range r.Sources {
		for _, consumer := range source.Consumers {
			if restart := consumer.Restart; restart.Freeze != "" {
				return "wait, because " + restart.Freeze + "; " + restart.EmergencyAdvice
			}
		}
	}
	for _, source := range r.Sources {
		for _, consumer := range source.Consumers {
			switch restart := consumer.Restart; {
			case restart.Automatic:
				step = cmp.Or(step, "kubectl kick wait "+source.Entry()+" -n "+source.Namespace)
			case restart.Remedy != "":
				return restart.Remedy
			}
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

// explainCommand shows the details of the first source.
func (r *Report) explainCommand() string {
	return "kubectl kick explain " + r.Sources[0].Entry() + " -n " + r.Sources[0].Namespace
}
