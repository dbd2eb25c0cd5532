package kubectl

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func newProceed(p *plugin) *cobra.Command {
	var override bool
	cmd := &cobra.Command{
		Use:   "proceed KIND/NAME",
		Short: "Let the workloads go on that wait for a canary",
		Long: "Lets all workloads go on that wait for the present restart of a canary, as if it had succeeded. Name the canary,\n" +
			"or any workload that waits for it. Windows and limits still apply, and the next change gets its canary again.",
		Example: "  kubectl kick proceed deployment/router -n shop",
		Args:    cobra.RangeArgs(1, 2),
		RunE: p.withWorkload(func(ctx context.Context, s *session, key workload.Key) error {
			return proceed(ctx, s, shown(key), override)
		}),
	}
	cmd.Flags().BoolVar(&override, "override", false, "Also pass a canary that a ClusterKickPolicy asks for; takes the override role")
	return cmd
}

func proceed(ctx context.Context, s *session, name string, override bool) error {
	list, err := s.Requests(ctx, false)
	if err != nil {
		return err
	}
	canary, followers, err := trialOf(list.Items, name, override)
	if err != nil {
		return err
	}
	user, err := s.User(ctx)
	if err != nil {
		return err
	}
	clusterOverride, err := s.overridesCanary(ctx, followers)
	if err != nil {
		return err
	}
	written := canary.DeepCopy()
	written.Spec.Proceed = &v1alpha1.Proceed{
		Stamp: canary.Status.CurrentRollout.ID(), RequestedBy: user, Override: override, ClusterOverride: clusterOverride,
	}
	if err := s.Client.Patch(ctx, written, client.MergeFrom(canary)); err != nil {
		return fmt.Errorf("let the followers of %s go on: %w", targetOf(canary), err)
	}
	for _, follower := range followers {
		s.say("%s: no longer waits for %s", targetOf(follower), targetOf(canary))
	}
	return nil
}

// trialOf finds a canary and its followers by the name of either. It fails if the user's word would not let them go on.
func trialOf(
	requests []v1alpha1.KickRequest, name string, override bool,
) (canary *v1alpha1.KickRequest, followers []*v1alpha1.KickRequest, err error) {
	byName, waitingFor := map[string]*v1alpha1.KickRequest{}, map[string][]*v1alpha1.KickRequest{}
	awaited := ""
	for i := range requests {
		r := &requests[i]
		if byName[targetOf(r)] = r; r.Status.Gate != nil && r.Status.Gate.Canary != "" {
			waitingFor[r.Status.Gate.Canary] = append(waitingFor[r.Status.Gate.Canary], r)
			if targetOf(r) == name {
				awaited = r.Status.Gate.Canary
			}
		}
	}
	if len(waitingFor[name]) > 0 {
		awaited = name
	}
	canary, followers = byName[awaited], waitingFor[awaited]
	switch {
	case canary == nil:
		err = fmt.Errorf("no workload waits for %s, and it waits for no canary; `kubectl kick status` shows what waits", name)
	case !begun(&canary.Status, followers[0].Status.Gate):
		err = fmt.Errorf("the canary %s has not begun its restart (%s); to choose another, move the label %s=true",
			awaited, progress(canary), v1alpha1.CanaryLabel)
	case !override && slices.ContainsFunc(followers, func(r *v1alpha1.KickRequest) bool { return clusterHolder(r.Status.Gate) != "" }):
		err = fmt.Errorf("a ClusterKickPolicy asks for the canary %s: add --override, which takes KICK's override role", awaited)
	}
	return canary, followers, err
}

// begun reports whether the restart on record is the one that a follower waits for.
func begun(canary *v1alpha1.KickRequestStatus, follower *v1alpha1.Gate) bool {
	stamped := canary.Phase == v1alpha1.PhaseExecuting || canary.Phase == v1alpha1.PhaseSucceeded
	return canary.CurrentRollout != nil && (stamped || follower.Reason == v1alpha1.ReasonCanaryFailed)
}
