package restart

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

func awaitsUnstarted(r *v1alpha1.KickRequest) bool { return canary.AwaitsUnstarted(r.Status.Gate) }

// unstartedGroupOf returns the group of a follower whose canary has not started. Naming the canary releases the followers of all its
// changes, and naming a follower only those that wait for the same changes.
func (l requestList) unstartedGroupOf(follower *v1alpha1.KickRequest, named workload.Key) canaryGroup {
	group := canaryGroup{unstarted: true, canary: l.first(func(r *v1alpha1.KickRequest) bool { return waitsForCanary(follower, r) })}
	namesCanary := group.canary != nil && workload.TargetOf(group.canary) == named
	others := l.where(func(r *v1alpha1.KickRequest) bool {
		switch {
		case r == follower, !awaitsUnstarted(r):
			return false
		case namesCanary:
			return waitsForCanary(r, group.canary)
		default:
			return r.Status.Gate.Trial == follower.Status.Gate.Trial
		}
	})
	group.followers = slices.Insert(others, 0, follower)
	return group
}

// warnIfFailing is silent only if the user can see that the canary is healthy. A deploy may have given the canary the change.
func (g canaryGroup) warnIfFailing(ctx context.Context, s *session.Session, key workload.Key) {
	if g.canary != nil {
		if target, err := s.Workload(ctx, workload.TargetOf(g.canary)); err == nil && !target.RolloutState().Unsettled() {
			return
		}
	}
	s.PrintErrLine("Warning: %s may be failing on this change. Check its Pods, and if so, restore the value now.", g.canaryName(key))
}

// skipUnstarted stores the decision once for each set of awaited changes: on a follower, or else on the canary's request, for which
// permissions in the canary's namespace are enough. That request holds only one decision at a time.
func (g canaryGroup) skipUnstarted(ctx context.Context, s *session.Session, key workload.Key, decision v1alpha1.Proceed) error {
	if len(g.followers) == 0 {
		return g.skipForUnseen(ctx, s, key, decision)
	}
	canaryTakesIt := g.canary != nil && g.canary.Name != ""
	written := map[string]bool{}
	for _, follower := range g.followers {
		gate := follower.Status.Gate
		if !written[gate.Trial] {
			decision.Stamp = gate.Trial
			decision.AllNamespaces = gate.Canary == ""
			err := writeProceed(ctx, s, follower, decision)
			if isProceedRefused(err) && canaryTakesIt {
				canaryTakesIt = false
				decision.AllNamespaces = false
				err = writeProceed(ctx, s, g.canary, decision)
			}
			if err != nil {
				return fmt.Errorf("release %s, which waits for %s: %w", relativeName(key, follower), g.canaryName(key), err)
			}
			written[gate.Trial] = true
		}
		g.printReleased(s, key, follower)
	}
	return nil
}

// mayBlockUnseen reports whether a workload may be a canary that has not started, with followers that the user cannot see.
func mayBlockUnseen(ctx context.Context, s *session.Session, r *v1alpha1.KickRequest) bool {
	if _, err := s.Requests(ctx, true); !apierrors.IsForbidden(err) || len(r.Status.Causes) == 0 {
		return false
	}
	if !r.Status.Phase.Terminal() {
		return !requeststatus.Restarting(&r.Status)
	}
	target, err := s.Workload(ctx, workload.TargetOf(r))
	return err == nil && !target.RolloutState().Available
}

func (g canaryGroup) skipForUnseen(ctx context.Context, s *session.Session, key workload.Key, decision v1alpha1.Proceed) error {
	decision.Stamp = canary.UnstartedID(g.canary)
	if err := writeProceed(ctx, s, g.canary, decision); err != nil {
		return fmt.Errorf("release the workloads that wait for %s: %w", key.ID(), err)
	}
	s.PrintLine("%s: is skipped as a canary for its current changes; no workload that you can see was waiting for it", key.ID().String())
	return nil
}

// withPlaceholder adds a request without a name for a workload that has none. A canary that needs no restart loses its request, and its
// followers in other namespaces know only its UID.
func (l requestList) withPlaceholder(ctx context.Context, s *session.Session, key workload.Key) requestList {
	if l.first(func(r *v1alpha1.KickRequest) bool { return workload.TargetOf(r) == key }) != nil {
		return l
	}
	placeholder := placeholderFor(key)
	if target, err := s.Workload(ctx, key); err == nil { // A deleted canary is found by its name.
		placeholder.Spec.TargetRef.UID = target.UID()
		return append(l, *placeholder)
	}
	return l
}

func placeholderFor(key workload.Key) *v1alpha1.KickRequest {
	placeholder := &v1alpha1.KickRequest{Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: key.Kind, Name: key.Name}}}
	placeholder.Namespace = key.Namespace
	return placeholder
}
