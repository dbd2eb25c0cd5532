package restarts

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// acceptRedirectedRestart moves a redirected restart from the annotation of a workload to its request, which may be nil. It writes the
// request first, so a crash loses nothing. It reports whether the move is in progress. An update of either object then triggers the next
// reconcile.
func (c *Controller) acceptRedirectedRestart(
	ctx context.Context, target *workload.Workload, kickRequest *v1alpha1.KickRequest,
) (inProgress bool, err error) {
	annotations := target.Object().GetAnnotations()
	if annotations[restartannotation.RedirectKey] == "" {
		if kickRequest == nil || kickRequest.Annotations[restartannotation.RedirectKey] == "" {
			return false, nil
		}
		// Removing the annotation raised the generation of a Deployment. That looks like a rollout until its controller has observed it.
		return kickRequest.Status.ObservedGeneration < kickRequest.Generation && target.GenerationNotObserved(), nil
	}
	switch redirect := restartannotation.RedirectFrom(annotations); {
	case !redirect.Verify(c.Ledger.Key().Secret, target.UID()):
		ctrl.LoggerFrom(ctx).Info("ignoring a redirected restart that KICK's webhook did not sign",
			"annotation", restartannotation.RedirectKey)
	case redirect.Expired(c.Clock.Now(), history.DefaultRequestTTL):
		ctrl.LoggerFrom(ctx).Info("ignoring a redirected restart that is more than a day old", "by", redirect.By, "at", redirect.At)
	case kickRequest == nil || !redirect.AcceptedBy(kickRequest):
		if err := c.recordRedirectedRestart(ctx, target, kickRequest); err != nil {
			return false, err
		}
		inProgress = true
	}
	err = c.removeRedirectAnnotation(ctx, target)
	if err != nil && isDenied(err) { // A denial can persist, and must not block the request.
		ctrl.LoggerFrom(ctx).Error(err, "cannot remove the annotation of a redirected restart from the workload")
		return inProgress, nil
	}
	return true, err
}

// recordRedirectedRestart writes the redirected restart of a workload to its request, and creates the request if there is none.
func (c *Controller) recordRedirectedRestart(
	ctx context.Context, target *workload.Workload, kickRequest *v1alpha1.KickRequest,
) (err error) {
	annotations := target.Object().GetAnnotations()
	changed := kickRequest.DeepCopy()
	if kickRequest == nil {
		changed = newRequest(target)
	}
	changed.Spec.Manual = restartannotation.RedirectFrom(annotations).ManualRestart(changed)
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, restartannotation.RedirectKey, annotations[restartannotation.RedirectKey])
	if kickRequest == nil {
		err = c.Client.Create(ctx, changed)
	} else {
		err = c.Client.Patch(ctx, changed, client.MergeFromWithOptions(kickRequest, client.MergeFromWithOptimisticLock{}))
	}
	if err != nil {
		c.forgetWriteIfGone(ctx, target.Key)
		return fmt.Errorf("record the redirected restart of workload %s: %w", target.Key, err)
	}
	c.rememberWrite(ctx, changed)
	return nil
}

// removeRedirectAnnotation removes the annotation from exactly this version of the workload. A later version may have another redirected
// restart.
func (c *Controller) removeRedirectAnnotation(ctx context.Context, target *workload.Workload) error {
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q,"annotations":{%q:null}}}`,
		target.ResourceVersion(), restartannotation.RedirectKey)
	if err := c.Client.Patch(ctx, target.EmptyObject(), client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("remove the annotation %s from workload %s: %w", restartannotation.RedirectKey, target.Key, err)
	}
	return nil
}
