package restart

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// requester writes manual restarts in the user's name.
type requester struct {
	*session.Session
	options Options
	user    string
	// clusterOverride is true if the override extends to the cluster policies that need a permission of their own.
	clusterOverride bool
}

// newRequester takes the policies that may block the restarts. forbidden is true if the user may not read all of them.
func newRequester(ctx context.Context, s *session.Session, options Options, policies []policy.Policy, forbidden bool) (*requester, error) {
	user, err := s.User(ctx)
	if err != nil {
		return nil, err
	}
	clusterOverride, err := useClusterOverride(ctx, s, options.Override, forbidden, policies)
	return &requester{Session: s, options: options, user: user, clusterOverride: clusterOverride}, err
}

// alreadyRequestedFunc reports whether a stored request makes a manual restart unnecessary.
type alreadyRequestedFunc func(existing *v1alpha1.KickRequest, wanted *v1alpha1.ManualRestart) bool

// requestRestart writes a manual restart to the workload's request, and creates the request if there is none. It writes nothing if
// alreadyRequested, which may be nil, returns true. If KICK changes the request in the meantime, the write conflicts, and requestRestart
// reads the request and decides again.
func (r *requester) requestRestart(
	ctx context.Context, target *workload.Workload, effective policy.Effective, alreadyRequested alreadyRequestedFunc,
) (requestedRestart, error) {
	writer := r.StrictWriter()
	if r.options.DryRun {
		writer = client.NewDryRunClient(writer)
	}
	var old *v1alpha1.KickRequest
	result := requestedRestart{policy: effective}
	retriable := func(err error) bool {
		return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || apierrors.IsNotFound(err)
	}
	err := retry.OnError(retry.DefaultBackoff, retriable, func() error {
		old = connection.NewRequest(target)
		err := r.Client.Get(ctx, client.ObjectKeyFromObject(old), old)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		manual := r.manualFor(effective, old)
		result.request = old.DeepCopy()
		result.existed = alreadyRequested != nil && target.IsTargetOf(old) && alreadyRequested(old, manual)
		if result.existed {
			return nil
		}
		result.request.Spec.Manual = manual
		if apierrors.IsNotFound(err) {
			return writer.Create(ctx, result.request)
		}
		return writer.Patch(ctx, result.request, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{}))
	})
	if apierrors.IsInternalError(err) && strings.Contains(err.Error(), "failed calling webhook") {
		err = fmt.Errorf("a webhook does not answer; run `kubectl kick doctor` to check whether KICK is down: %w", err)
	}
	if err != nil {
		return result, connection.DescribeOldCRD(err)
	}
	if r.options.OnRequest != nil {
		r.options.OnRequest(result.request)
	}
	if requeststatus.ManualRestartPending(old) && !hasAllOverrides(result.request.Spec.Manual, old.Spec.Manual) {
		result.dropsOverrideOf = old.Spec.Manual.RequestedBy
	}
	if !result.existed && requeststatus.AwaitsUnfinishedRelease(&old.Status) {
		result.overruledWait = textutil.FirstPart(old.Status.Ready().Message) // The rest is advice.
	}
	return result, nil
}

func (r *requester) manualFor(effective policy.Effective, existing *v1alpha1.KickRequest) *v1alpha1.ManualRestart {
	manual := &v1alpha1.ManualRestart{
		RequestedAt: metav1.NewMicroTime(r.Now().UTC().Truncate(time.Microsecond)), RequestedBy: r.user,
		Reason: r.options.Reason, Override: r.options.Override, ClusterOverride: r.clusterOverride,
	}
	if !r.options.OverrideSuspend {
		return manual
	}
	suspended := effective.SuspendedPolicies()
	if gate := existing.Status.Gate; gate != nil && gate.Reason == v1alpha1.ReasonPolicySuspended {
		suspended = append(suspended, gate.Policies...) // The user may not be allowed to read all policies.
	}
	slices.Sort(suspended)
	manual.OverrideSuspend = slices.Compact(suspended)
	return manual
}

// hasAllOverrides reports whether a manual restart has every override that another manual restart has.
func hasAllOverrides(manual, other *v1alpha1.ManualRestart) bool {
	switch {
	case other.Override && !manual.Override, other.ClusterOverride && !manual.ClusterOverride:
		return false
	default:
		return !slices.ContainsFunc(other.OverrideSuspend, func(name string) bool { return !slices.Contains(manual.OverrideSuspend, name) })
	}
}
