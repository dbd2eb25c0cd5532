package assess

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// TemplateUser is a workload that runs the template of another: an Argo Rollout with a workloadRef, or the primary of a Flagger target. A
// stamp on that template would start a release, and the Pods of its owner say nothing about those that serve. The zero value is none.
type TemplateUser struct {
	canary.ID
	// Managed is true if a policy manages that workload.
	Managed bool
	// Forbidden is true if Rollouts may not be listed, so that there may be such a workload.
	Forbidden bool
}

// ReferencedDeployment is the Deployment behind the workloadRef of an Argo Rollout, with its own Pods. The zero value is none.
type ReferencedDeployment struct {
	Name string
	Pods []freshness.Pod
}

// templateUsedElsewhere reports whether another workload runs the template. Without the permission to list Rollouts, the request's reason counts.
func templateUsedElsewhere(status *v1alpha1.KickRequestStatus, facts *Facts) bool {
	switch user := facts.TemplateUser; {
	case !facts.Policy.Managed():
		return false
	case user.Name != "":
		return true
	default:
		return user.Forbidden && requeststatus.TemplateOnly(status)
	}
}

// assessTemplateOnly assesses a workload whose template runs elsewhere. Its request ends anew for each change and each manual restart.
func assessTemplateOnly(s *input) Assessment {
	var lastObserved time.Time
	if latest := s.status.LatestObservedDependencyChange; latest != nil {
		lastObserved = latest.Time
	}
	changed := s.status.ObservedGeneration < s.facts.RequestGeneration || s.Changes.Latest().After(lastObserved)
	switch stale := staleOwnPods(s); {
	case len(stale) > 0 && s.Stage.Ended():
		return s.reopened(stale.Changes()).is(OwnPodsStale)
	case len(stale) > 0:
		return s.is(OwnPodsStale)
	case s.status == noRequest, s.Stage.Ended() && requeststatus.TemplateOnly(s.status) && !changed:
		return s.is(NothingToDo)
	case s.Stage.Ended():
		return s.reopened(s.Changes).is(TemplateOnly)
	default:
		return s.is(TemplateOnly)
	}
}

// keepsOwnPods reports whether a Deployment behind a workloadRef has Pods. Flagger replaces those of its target by itself.
func keepsOwnPods(s *input) bool {
	user := s.facts.TemplateUser
	return s.Rollout.Replicas > 0 && slices.Contains([]v1alpha1.WorkloadKind{v1alpha1.ArgoRollout, ""}, user.Kind)
}

// staleOwnPods returns the changes of sources that those Pods lack, and that no current rollout delivers.
func staleOwnPods(s *input) freshness.ChangeResults {
	if !keepsOwnPods(s) {
		return nil
	}
	return slices.DeleteFunc(nextRestartChanges(s), func(result *freshness.ChangeResult) bool { return result.Kind == v1alpha1.Manual })
}

// ownPodsAdvice names the stale Pods of a Deployment behind a workloadRef, and the fix. It is empty if there is no such Pod.
func ownPodsAdvice(namespace, deployment string, results freshness.ChangeResults) string {
	var pods []string
	for _, result := range results {
		for _, podResult := range result.Pods {
			if podResult.Reason == freshness.ScheduledBeforeChange {
				pods = append(pods, podResult.Name)
			}
		}
	}
	for _, pod := range results.Terminating() {
		pods = append(pods, pod.Name)
	}
	if slices.Sort(pods); len(pods) == 0 {
		return ""
	}
	return fmt.Sprintf("the Deployment %s has stale Pods of its own, which KICK does not restart (%s): delete them, or run "+
		"kubectl scale deployment/%[1]s -n %[3]s --replicas=0 if the Rollout can serve alone (workloadRef.scaleDown: never, the default, "+
		"keeps them running)", deployment, textutil.JoinShort(slices.Compact(pods)), namespace)
}

// referencedDeploymentCaveats qualifies the result for a Rollout whose referenced Deployment has stale Pods. They usually serve the same traffic.
func referencedDeploymentCaveats(s *input) []string {
	referenced := s.facts.Referenced
	if len(referenced.Pods) == 0 {
		return nil
	}
	changes := maps.Clone(s.Changes)
	maps.DeleteFunc(changes, func(source sourceref.Source, _ time.Time) bool { return source.Kind == v1alpha1.Manual })
	evidence := freshness.Evidence{Snapshot: freshness.Snapshot{Pods: referenced.Pods}, Creations: s.facts.Creations, SameContentPeriods: s.facts.SameContentPeriods}
	if advice := ownPodsAdvice(s.facts.Namespace, referenced.Name, freshness.Check(evidence, changes).Of(changes)); advice != "" {
		return []string{advice}
	}
	return nil
}

// templateUserCaveats qualifies the result for a workload without Pods, which a Rollout may refer to. The request that named the Rollout may
// have expired.
func templateUserCaveats(s *input) []string {
	if !s.facts.TemplateUser.Forbidden || s.Rollout.Replicas > 0 {
		return nil
	}
	return []string{"the workload has no replicas, and without permission to list rollouts.argoproj.io KICK cannot verify whether an " +
		"Argo Rollout uses its Pod template"}
}

// templateUserMessage says who runs the template, and what follows from that.
func templateUserMessage(s *input) string {
	const never = "; a restart here would start a release, so KICK does not restart this workload or report whether its Pods are up to date"
	user := s.facts.TemplateUser
	message := fmt.Sprintf("Flagger runs this workload's Pod template as %s, and rolls out changes to the Secrets and ConfigMaps "+
		"that it tracks", user.ID)
	remedy := "labels"
	if user.Kind == v1alpha1.ArgoRollout {
		message = fmt.Sprintf("the Rollout %s uses this Deployment's Pod template", user.Name)
		remedy = "labels, and discovery.kinds has to list Rollout"
		if keepsOwnPods(s) {
			message += " (the Deployment has Pods too: scale it to zero, or delete them after each change)"
		}
	}
	switch advice := ownPodsAdvice(s.facts.Namespace, s.facts.Name, staleOwnPods(s)); {
	case advice != "":
		return fmt.Sprintf("a restart would start a release of the Rollout %s, so %s",
			cmp.Or(user.Name, "that uses this Pod template"), advice)
	case user.Name == "":
		return "another workload used this Pod template at the last check, and the permission to list rollouts.argoproj.io is " +
			"missing" + never
	case user.Managed:
		return fmt.Sprintf("%s%s; see kubectl kick explain -n %s %s", message, never, s.facts.Namespace, user.ID)
	default:
		return fmt.Sprintf("%s%s; no policy manages %s: a policy has to select it by its own %s", message, never, user.ID, remedy)
	}
}
