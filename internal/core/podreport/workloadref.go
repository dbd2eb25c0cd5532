package podreport

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// templateUserMessage says which workload runs the template, and what follows from that.
func templateUserMessage(own assess.OwnPods, facts *assess.Facts) string {
	const never = "a restart here would start a release, so KICK does not restart this workload or report whether its Pods are up to date"
	user := facts.TemplateUser
	message := fmt.Sprintf("Flagger runs this workload's Pod template as %s, and rolls out changes to the Secrets and ConfigMaps "+
		"that it tracks", user.ID)
	selectBy := "labels"
	if user.Kind == v1alpha1.ArgoRollout {
		message = user.String() + " uses this Deployment's Pod template"
		selectBy = "labels, and discovery.kinds has to list Rollout"
		if own.Kept {
			message += " (the Deployment has Pods too, which somebody has to replace after each change)"
		}
	}
	switch {
	case len(own.Stale) > 0:
		rollout := user.String()
		if user.Name == "" {
			rollout = "the Rollout that uses this Pod template"
		}
		return fmt.Sprintf("a restart would start a release of %s, so %s", rollout, ownPodsMessage(facts.Name, own.Stale))
	case user.Name == "":
		return textutil.JoinParts("another workload used this Pod template at the last check, and the permission to list "+
			"rollouts.argoproj.io is missing", never)
	case user.Managed:
		return textutil.JoinParts(message, never, fmt.Sprintf("see kubectl kick explain -n %s %s", facts.Namespace, user.ID))
	default:
		return textutil.JoinParts(message, never,
			fmt.Sprintf("no policy manages %s: a policy has to select it by its own %s", user.ID, selectBy))
	}
}

// workloadRefCaveats qualifies a result with the Pods on the other side of a workloadRef.
func workloadRefCaveats(unverified assess.Unverified, facts *assess.Facts) (caveats []string) {
	if unverified.MayBeReferenced {
		caveats = append(caveats, "the workload has no replicas, and without permission to list rollouts.argoproj.io KICK cannot verify "+
			"whether an Argo Rollout uses its Pod template")
	}
	if pods := unverified.ReferencedPods; len(pods) > 0 {
		caveats = append(caveats, ownPodsMessage(facts.Referenced.Name, pods),
			advice.Explain.On(advice.In(facts.Namespace, facts.Target), "before you replace them").String())
	}
	return caveats
}

// ownPodsMessage names the stale Pods of a Deployment behind a workloadRef.
func ownPodsMessage(deployment string, pods []string) string {
	return fmt.Sprintf("%s has stale Pods of its own, which KICK does not restart (%s)",
		textutil.ObjectName(v1alpha1.Deployment, deployment), textutil.JoinShort(pods))
}
