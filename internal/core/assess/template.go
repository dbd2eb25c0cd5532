package assess

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/stored"
)

// TemplateUser is a workload that runs the template of another: an Argo Rollout with a workloadRef, or the primary of a Flagger target. A
// stamp on that template would start a release, and the Pods of its owner say nothing about those that serve. The zero value is none.
type TemplateUser struct {
	canary.ID
	// Managed is true if a policy manages that workload.
	Managed bool
	// Unseen is true if Rollouts may not be listed, so that there may be such a workload.
	Unseen bool
}

// usedElsewhere reports whether another workload runs the template. Without the permission to list Rollouts, the request's reason counts.
func usedElsewhere(status *v1alpha1.KickRequestStatus, facts *Facts) bool {
	switch user := facts.TemplateUser; {
	case !facts.Scope.Managed():
		return false
	case user.Name != "":
		return true
	default:
		return user.Unseen && stored.TemplateOnly(status)
	}
}

// templateOnly assesses a workload whose template runs elsewhere. Its request ends anew for each change and each manual restart.
func templateOnly(s *subject) Assessment {
	var answered time.Time
	if latest := s.status.LatestObservedDependencyChange; latest != nil {
		answered = latest.Time
	}
	news := s.status.ObservedGeneration < s.facts.RequestGeneration || s.Changes.Latest().After(answered)
	switch {
	case s.status == noRequest, stored.TemplateOnly(s.status) && !news:
		return s.is(AtRest)
	case s.Stage.Ended():
		return s.reopened(s.Changes).is(TemplateOnly)
	default:
		return s.is(TemplateOnly)
	}
}

// templateDoubts qualifies the result for a workload without Pods, which a Rollout may refer to. The request that named the Rollout may
// have expired.
func templateDoubts(s *subject) []string {
	if !s.facts.TemplateUser.Unseen || s.Rollout.Replicas > 0 {
		return nil
	}
	return []string{"it has no replicas, and the right to list rollouts.argoproj.io is missing, so a Rollout may run its template unseen"}
}

// templateUse says who runs the template, and what follows from that.
func templateUse(s *subject) string {
	const never = "; a stamp here would start a release, so KICK neither restarts this workload nor says what any Pod carries"
	user := s.facts.TemplateUser
	said, remedy := fmt.Sprintf("Flagger runs this template as %s, and rolls out the sources that it tracks", user.ID), "labels"
	if user.Kind == v1alpha1.ArgoRollout {
		said, remedy = fmt.Sprintf("the Rollout %s runs this template", user.Name), "labels, and discovery.kinds has to list Rollout"
	}
	switch {
	case user.Name == "":
		return "another workload last ran this template, and the permission to list rollouts.argoproj.io is missing" + never
	case user.Managed:
		return fmt.Sprintf("%s%s; see kubectl kick explain -n %s %s", said, never, s.facts.Namespace, user.ID)
	default:
		return fmt.Sprintf("%s%s; no policy manages %s: one has to select it by its own %s", said, never, user.ID, remedy)
	}
}
