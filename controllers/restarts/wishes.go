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
	"github.com/kick-dev/kick/internal/core/wish"
)

// takeWish moves a redirected restart from a workload to its request, which may be nil. It writes the request first, so a crash loses
// nothing. It reports whether the move is under way. An update of either object then brings the next pass.
func (c *Controller) takeWish(ctx context.Context, target *workload.Workload, present *v1alpha1.KickRequest) (moving bool, err error) {
	annotations := target.Object().GetAnnotations()
	if annotations[wish.Annotation] == "" {
		// The removal has raised the generation of a Deployment. That looks like a rollout until its controller has seen it.
		return present != nil && present.Annotations[wish.Annotation] != "" &&
			present.Status.ObservedGeneration < present.Generation && target.Unseen(), nil
	}
	switch carried := wish.In(annotations); {
	case !carried.Genuine(c.Ledger.Key().Secret, target.UID()):
		ctrl.LoggerFrom(ctx).Info("ignoring a redirected restart that KICK's webhook did not sign", "annotation", wish.Annotation)
	case carried.Expired(c.Clock.Now()):
		ctrl.LoggerFrom(ctx).Info("ignoring a redirected restart that is more than a day old", "by", carried.By, "at", carried.At)
	case present == nil || !carried.TakenBy(present):
		if err := c.recordWish(ctx, target, present); err != nil {
			return false, err
		}
		moving = true
	}
	err = c.removeWish(ctx, target)
	if err != nil && refused(err) { // A refusal can last, and must not hold up the request.
		ctrl.LoggerFrom(ctx).Error(err, "cannot remove the annotation of a redirected restart from the workload")
		return moving, nil
	}
	return true, err
}

// recordWish writes the wish of a workload to its request, and creates the request if there is none.
func (c *Controller) recordWish(ctx context.Context, target *workload.Workload, present *v1alpha1.KickRequest) (err error) {
	annotations, changed := target.Object().GetAnnotations(), present.DeepCopy()
	if present == nil {
		changed = newRequest(target)
	}
	changed.Spec.Manual = wish.In(annotations).Manual(changed)
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, wish.Annotation, annotations[wish.Annotation])
	if present == nil {
		err = c.Client.Create(ctx, changed)
	} else {
		err = c.Client.Patch(ctx, changed, client.MergeFromWithOptions(present, client.MergeFromWithOptimisticLock{}))
	}
	if err != nil {
		c.distrust(changed)
		return fmt.Errorf("record the redirected restart of workload %s: %w", target.Key, err)
	}
	c.wrote(ctx, changed)
	return nil
}

// removeWish removes the annotation from exactly this version of the workload. A later version may carry another wish.
func (c *Controller) removeWish(ctx context.Context, target *workload.Workload) error {
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q,"annotations":{%q:null}}}`, target.Version(), wish.Annotation)
	if err := c.Client.Patch(ctx, target.Blank(), client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("remove the annotation %s from workload %s: %w", wish.Annotation, target.Key, err)
	}
	return nil
}
