package inspect

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/pager"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// gatherForAdvice also finds the failing Pods of the namespace, if the workload has a Pod that is older than a change.
func (i *Inspector) gatherForAdvice(ctx context.Context, target *workload.Workload) (explain.Input, error) {
	input, err := i.gather(ctx, target, i.askInPlaceOfLedger(ctx, target))
	changes := input.Facts.Changes
	if !input.Facts.Policy.Managed() {
		changes = input.LastWrites
	}
	lacksChange := slices.ContainsFunc(input.Facts.References, func(reference sourceref.Reference) bool {
		return freshness.ReadBefore(reference.Source, changes[reference.Source], input.Facts.Pods)
	})
	if err != nil || !lacksChange || i.isPreview() {
		return input, err
	}
	if !i.podsListed {
		err = i.listFailingPods(ctx)
	}
	input.FailingPods = i.failingPods
	return input, err
}

func (i *Inspector) listFailingPods(ctx context.Context) error {
	pages := pager.New(func(ctx context.Context, next metav1.ListOptions) (runtime.Object, error) {
		var page corev1.PodList
		err := i.cluster.Client.List(ctx, &page, client.InNamespace(i.namespace), client.Limit(next.Limit), client.Continue(next.Continue))
		return &page, err
	})
	err := pages.EachListItem(ctx, metav1.ListOptions{}, func(item runtime.Object) error {
		pod, runs := freshness.PodOf(item.(*corev1.Pod))
		if runs && pod.Fails(i.cluster.Now()) && pod.NodeLostAt.IsZero() {
			i.failingPods = append(i.failingPods, pod)
		}
		return nil
	})
	if err != nil && !apierrors.IsForbidden(err) { // The list of the workload's own Pods has noted a missing permission.
		return fmt.Errorf("list the Pods of namespace %s: %w", i.namespace, err)
	}
	i.podsListed = true
	return nil
}
