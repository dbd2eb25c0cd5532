package assess

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// TemplateUser is a workload that runs the template of another: an Argo Rollout with a workloadRef, or the primary of a Flagger target. A
// stamp on that template would start a release, and the Pods of the referenced workload say nothing about the Pods that serve. The zero
// value is none.
type TemplateUser struct {
	canary.ID
	// Managed is true if a policy manages that workload.
	Managed bool
	// Forbidden is true if Argo Rollouts may not be listed, so that there may be such a workload.
	Forbidden bool
}

// ReferencedDeployment is the Deployment behind the workloadRef of an Argo Rollout, with its own Pods. The zero value is none.
type ReferencedDeployment struct {
	Name string
	Pods []freshness.Pod
}

// OwnPods describes the Pods of a Deployment behind a workloadRef. KICK does not restart them. The zero value is none.
type OwnPods struct {
	// Kept is true if the Deployment has replicas.
	Kept bool
	// Stale names the Pods that may lack a change.
	Stale []string
}

// templateUsedElsewhere reports whether another workload runs the template. Without the permission to list Argo Rollouts, the request's
// reason counts.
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

// assessTemplateOnly assesses a workload whose template runs elsewhere. Its request ends again for each change and each manual restart.
func assessTemplateOnly(in *input) Assessment {
	var lastObserved time.Time
	if latest := in.status.LatestObservedDependencyChange; latest != nil {
		lastObserved = latest.Time
	}
	changed := in.status.ObservedGeneration < in.facts.RequestGeneration || in.RequiredChanges.Latest().After(lastObserved)
	stale := staleOwnPods(in)
	var a Assessment
	switch {
	case len(stale) > 0 && in.Stage.Ended():
		a = in.reopened(stale.Changes()).is(OwnPodsStale)
	case len(stale) > 0:
		a = in.is(OwnPodsStale)
	case in.status == noRequest, in.Stage.Ended() && requeststatus.TemplateOnly(in.status) && !changed:
		a = in.is(NothingToDo)
	case in.Stage.Ended():
		a = in.reopened(in.RequiredChanges).is(TemplateOnly)
	default:
		a = in.is(TemplateOnly)
	}
	a.OwnPods = OwnPods{Kept: keepsOwnPods(in), Stale: stalePodNames(stale)}
	return a
}

// keepsOwnPods reports whether a Deployment behind a workloadRef has Pods. Flagger replaces the Pods of its target by itself.
func keepsOwnPods(in *input) bool {
	user := in.facts.TemplateUser
	return in.facts.Rollout.Replicas > 0 && slices.Contains([]v1alpha1.WorkloadKind{v1alpha1.ArgoRollout, ""}, user.Kind)
}

// staleOwnPods returns the changes of sources that the Deployment's own Pods lack, and that no current rollout delivers.
func staleOwnPods(in *input) freshness.ChangeResults {
	if !keepsOwnPods(in) {
		return nil
	}
	return slices.DeleteFunc(nextRestartChanges(in), func(result *freshness.ChangeResult) bool { return result.Kind == v1alpha1.Manual })
}

// stalePodNames returns the sorted names of the Pods that may lack one of the changes, including terminating Pods.
func stalePodNames(results freshness.ChangeResults) (names []string) {
	for _, result := range results {
		for _, pod := range result.Pods {
			if pod.Reason == freshness.ScheduledBeforeChange {
				names = append(names, pod.Name)
			}
		}
	}
	for _, pod := range results.Terminating() {
		names = append(names, pod.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// staleReferencedPods names the stale Pods of the Deployment behind the workloadRef of an Argo Rollout. They usually serve the same
// traffic as the Pods of the Rollout.
func staleReferencedPods(in *input) []string {
	pods := in.facts.Referenced.Pods
	if len(pods) == 0 {
		return nil
	}
	changes := maps.Clone(in.RequiredChanges)
	maps.DeleteFunc(changes, func(source sourceref.Source, _ time.Time) bool { return source.Kind == v1alpha1.Manual })
	evidence := freshness.Evidence{
		Pods: pods, Creations: in.facts.Creations, SameContentPeriods: in.facts.SameContentPeriods,
	}
	return stalePodNames(freshness.Check(evidence, changes).Of(changes))
}

// mayBeReferenced reports whether an Argo Rollout that KICK may not list could refer to a workload without Pods. The request that named
// the Rollout may have expired.
func mayBeReferenced(in *input) bool {
	return in.facts.TemplateUser.Forbidden && in.facts.Rollout.Replicas == 0
}
