package restart

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// Withdraw cancels the manual restarts that have not started.
func Withdraw(ctx context.Context, s *session.Session, selected selection.Workloads) error {
	targets, failures := selected.Read(ctx, s.Cluster)
	deadline := s.Now().Add(decisionTimeout)
	for _, target := range targets {
		name := selection.DisplayName(selected.Namespaces, target.Key)
		var before, after *v1alpha1.KickRequest
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() (err error) {
			before, after, err = removeManual(ctx, s, target)
			return err
		})
		switch {
		case err != nil:
			failures = errors.Join(failures, fmt.Errorf("withdraw the restart of %s: %w", name, err))
		case after == nil:
			s.PrintLine("%s: no manual restart is waiting", name)
		default:
			suffix := ""
			latest := waitForDecision(ctx, s.Cluster, after, deadline)
			if observedGeneration(latest, after.Generation) && !latest.Status.Phase.Terminal() {
				suffix = "; the KickRequest stays open because of " + requestview.Causes(&latest.Status)
			}
			s.PrintLine("%s: withdrew the restart that %s requested%s", name, before.Spec.Manual.RequestedBy, suffix)
		}
	}
	return failures
}

// removeManual returns the request before and after the removal, or nil if no manual restart waits. The write fails if KICK decides
// on the restart meanwhile.
func removeManual(ctx context.Context, s *session.Session, target *workload.Workload) (before, after *v1alpha1.KickRequest, err error) {
	before, err = s.Request(ctx, target)
	switch {
	case err != nil:
		return nil, nil, err
	case requestview.RedirectPending(target, before):
		return nil, nil, errors.New("KICK has not yet processed a restart that its webhook redirected; try again in a moment")
	case before == nil:
		return nil, nil, nil
	case requeststatus.ManualRestartPending(before):
		after = before.DeepCopy()
		after.Spec.Manual = nil
		return before, after, s.Client.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	case before.Status.Phase == v1alpha1.PhaseExecuting && before.Status.CurrentRollout != nil && before.Status.CurrentRollout.Manual:
		return nil, nil, errors.New("the restart has already started; to roll it back, use `kubectl rollout undo`")
	default:
		return nil, nil, nil
	}
}
