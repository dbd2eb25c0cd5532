//go:build cluster

package integration

import (
	"context"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// podsOf lists the Pods of a workload that are not being deleted.
func podsOf(ctx context.Context, w client.Object) []corev1.Pod {
	GinkgoHelper()
	selector, err := metav1.LabelSelectorAsSelector(selecting(w.GetName()))
	Expect(err).NotTo(HaveOccurred())
	var list corev1.PodList
	Expect(k8s.List(ctx, &list, client.InNamespace(w.GetNamespace()), client.MatchingLabelsSelector{Selector: selector})).To(Succeed())
	var pods []corev1.Pod
	for _, pod := range list.Items {
		if pod.DeletionTimestamp == nil {
			pods = append(pods, pod)
		}
	}
	return pods
}

// deletePods deletes the Pods of a workload, as a user does under the update strategy OnDelete.
func deletePods(ctx context.Context, w client.Object) {
	GinkgoHelper()
	for _, pod := range podsOf(ctx, w) {
		Expect(client.IgnoreNotFound(k8s.Delete(ctx, &pod))).To(Succeed())
	}
}

// removePodLabel takes a label off the current Pods of a workload, so that KWOK simulates them as ordinary Pods. Later Pods have the label
// again, as long as the template has it.
func removePodLabel(ctx context.Context, label string, w client.Object) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"labels":{%q:null}}}`, label))
	for _, pod := range podsOf(ctx, w) {
		Expect(client.IgnoreNotFound(k8s.Patch(ctx, &pod, patch))).To(Succeed())
	}
}

// finishRollouts releases the Pods of workloads that are on hold or not ready, until the rollouts are complete.
func finishRollouts(ctx context.Context, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		Eventually(func(g Gomega) {
			removePodLabel(ctx, testbed.LabelHold, w)
			removePodLabel(ctx, testbed.LabelNeverReady, w)
			g.Expect(complete(ctx, w)).To(BeTrue())
		}).WithContext(ctx).Should(Succeed())
	}
}

// setProgressDeadline waits until the controller has observed the edit. Until then KICK sees a rollout, and chooses another canary.
func setProgressDeadline(ctx context.Context, d *appsv1.Deployment, seconds int32) {
	GinkgoHelper()
	change(ctx, d, func(d *appsv1.Deployment) { d.Spec.ProgressDeadlineSeconds = &seconds })
	Eventually(func() bool { refresh(ctx, d); return d.Status.ObservedGeneration == d.Generation }).WithContext(ctx).Should(BeTrue())
}

// stampOf is the restartedAt annotation on the template of a workload.
func stampOf(ctx context.Context, w client.Object) string {
	GinkgoHelper()
	refresh(ctx, w)
	return templateOf(w).Annotations[v1alpha1.RestartedAtAnnotation]
}
