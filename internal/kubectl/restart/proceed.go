package restart

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// Proceed lets the workloads that wait for a canary restart. key names the canary or a waiting workload.
func Proceed(ctx context.Context, s *session.Session, key workload.Key, override bool) error {
	requests, err := s.VisibleRequests(ctx)
	if err != nil {
		return err
	}
	canary, followers, err := findCanaryGroup(requests, key, override)
	if err != nil {
		return err
	}
	user, err := s.User(ctx)
	if err != nil {
		return err
	}
	clusterOverride, err := useClusterOverrideForCanary(ctx, s, followers)
	if err != nil {
		return err
	}
	written := canary.DeepCopy()
	written.Spec.Proceed = &v1alpha1.Proceed{
		Stamp: canary.Status.CurrentRollout.ID(), RequestedBy: user, Override: override, ClusterOverride: clusterOverride,
		RequestedAt: new(metav1.NowMicro()),
	}
	err = s.Client.Patch(ctx, written, client.MergeFrom(canary))
	refused := apierrors.IsForbidden(err) || apierrors.IsInvalid(err)
	if refused && canary.Namespace != key.Namespace {
		return fmt.Errorf("the canary is %s, and you need KICK's override role in that namespace: %w", relativeName(key, canary), err)
	} else if err != nil {
		return fmt.Errorf("release the workloads that wait for %s: %w", relativeName(key, canary), err)
	}
	for _, follower := range followers {
		s.PrintLine("%s: no longer waits for %s", relativeName(key, follower), relativeName(key, canary))
	}
	if len(followers) == 0 {
		s.PrintLine("%s: now counts as a successful canary; no workload that you can see was waiting for it", key.ID().String())
	}
	return nil
}

// relativeName formats the workload of a request, with its namespace if the named workload is in another namespace.
func relativeName(named workload.Key, r *v1alpha1.KickRequest) string {
	if r.Namespace == named.Namespace {
		return requestview.TargetName(r)
	}
	return connection.TargetOf(r).ID().Qualified()
}

// waitsForCanary reports whether a request waits for the restart of a canary.
func waitsForCanary(r, canary *v1alpha1.KickRequest) bool {
	switch gate := r.Status.Gate; {
	case gate == nil || gate.Reason == v1alpha1.ReasonAwaitingCopy:
		return false
	case gate.CanaryUID != "":
		return gate.CanaryUID == canary.Spec.TargetRef.UID
	default:
		return r.Namespace == canary.Namespace && gate.Canary == requestview.TargetName(canary)
	}
}

// findCanaryGroup finds a canary and its followers, which are the workloads that wait for it. key may name any of them. It fails if
// proceeding would not release the followers.
func findCanaryGroup(
	requests []v1alpha1.KickRequest, key workload.Key, override bool,
) (canary *v1alpha1.KickRequest, followers []*v1alpha1.KickRequest, err error) {
	matching := func(matches func(*v1alpha1.KickRequest) bool) (found []*v1alpha1.KickRequest) {
		for i := range requests {
			if matches(&requests[i]) {
				found = append(found, &requests[i])
			}
		}
		return found
	}
	named := &v1alpha1.KickRequest{}
	if found := matching(func(r *v1alpha1.KickRequest) bool { return connection.TargetOf(r) == key }); len(found) > 0 {
		named = found[0]
	}
	for _, canary = range slices.Insert(matching(func(r *v1alpha1.KickRequest) bool { return waitsForCanary(named, r) }), 0, named) {
		if followers = matching(func(r *v1alpha1.KickRequest) bool { return waitsForCanary(r, canary) }); len(followers) > 0 {
			break
		}
	}
	waitsByName := func(r *v1alpha1.KickRequest) bool {
		return r.Namespace == key.Namespace && r.Status.Gate != nil && r.Status.Gate.Canary == key.ID().String()
	}
	switch {
	case len(followers) == 0 && len(matching(waitsByName)) > 0:
		err = fmt.Errorf("the canary %s has no KickRequest any more; fix the change, or restart each waiting workload with "+
			"kubectl kick restart --override", key.ID())
	case len(followers) == 0:
		err = checkProceedWithoutFollowers(&named.Status, key.ID().String(), override)
	case !canaryRestartStarted(&canary.Status, followers[0].Status.Gate):
		err = fmt.Errorf("the canary %s has not started its restart (%s); to choose another canary, move the label %s=true",
			relativeName(key, canary), requestview.StatusLine(canary), v1alpha1.CanaryLabel)
	case !override && slices.ContainsFunc(followers, blockedByClusterPolicy):
		err = fmt.Errorf("a ClusterKickPolicy requires the canary %s: add --override, which needs KICK's override role",
			relativeName(key, canary))
	}
	return canary, followers, err
}

// checkProceedWithoutFollowers says why a workload cannot proceed if the user sees neither a canary nor a follower for it. With an
// override, a canary may proceed anyway: its followers may be in namespaces that the user cannot see, or their copies of the source may
// change later.
func checkProceedWithoutFollowers(status *v1alpha1.KickRequestStatus, name string, override bool) error {
	gate := ptr.Deref(status.Gate, v1alpha1.Gate{})
	restartRecord := ptr.Deref(status.CurrentRollout, v1alpha1.Rollout{})
	notSucceeded := status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseFailed
	restartHint := fmt.Sprintf("restart only this workload (with the same -n): kubectl kick restart %s --override", name)
	switch {
	case gate.Reason == v1alpha1.ReasonAwaitingCopy:
		return fmt.Errorf("%s waits until the canary's copy of the source changes; update that copy, or %s", name, restartHint)
	case gate.Reason == v1alpha1.ReasonCanaryFailed && gate.CanaryUID == "":
		return fmt.Errorf("the canary of %s has no KickRequest any more; fix the change, or %s", name, restartHint)
	case gate.CanaryUID != "":
		return fmt.Errorf("%s waits for a canary in a namespace whose KickRequests you cannot read; ask someone who has KICK's "+
			"override role there, or %s", name, restartHint)
	case restartRecord.Canary == "" || !notSucceeded:
		return fmt.Errorf("no workload waits for %s, and it does not wait for a canary; see `kubectl kick status`", name)
	case !override:
		return fmt.Errorf("no workload that you can see waits for the canary %s; to release other namespaces, add --override", name)
	default:
		return nil
	}
}

// canaryRestartStarted reports whether the canary's recorded restart is the restart that a follower waits for.
func canaryRestartStarted(canary *v1alpha1.KickRequestStatus, follower *v1alpha1.Gate) bool {
	restarted := canary.Phase == v1alpha1.PhaseExecuting || canary.Phase == v1alpha1.PhaseSucceeded
	started := restarted || follower.Reason == v1alpha1.ReasonCanaryFailed
	return canary.CurrentRollout != nil && started
}
