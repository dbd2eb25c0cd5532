//go:build cluster

package integration

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
)

// fakeArgoRollout is a Rollout whose controller the spec simulates. Its ReplicaSet and Pods are real. test/rollouts has the real
// controller.
type fakeArgoRollout struct{ *argo.Rollout }

const fakeTemplateHash = "5d8f7c6b9"

// newFakeArgoRollout creates a Rollout and the ReplicaSet that runs the template of a Deployment, and returns when all Pods serve.
func newFakeArgoRollout(ctx context.Context, r *argo.Rollout, from *appsv1.Deployment) fakeArgoRollout {
	GinkgoHelper()
	create(ctx, r)
	replicas := argo.Spec(r)["replicas"].(int64)
	pod := from.Spec.Template.DeepCopy()
	pod.Labels[argo.HashLabel] = fakeTemplateHash
	create(ctx, &appsv1.ReplicaSet{
		Namespace: r.GetNamespace(), Name: r.GetName() + "-" + fakeTemplateHash, Labels: pod.Labels,
		Annotations:     map[string]string{"rollout.argoproj.io/revision": "1"},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(r, r.GroupVersionKind())},
		Spec:            appsv1.ReplicaSetSpec{Replicas: new(int32(replicas)), Selector: &metav1.LabelSelector{MatchLabels: pod.Labels}, Template: *pod},
	})
	played := fakeArgoRollout{r}
	played.serving(ctx)
	status := object{
		"phase": "Healthy", "currentPodHash": fakeTemplateHash, "stableRS": fakeTemplateHash, "currentStepIndex": int64(2),
		"selector": metav1.FormatLabelSelector(from.Spec.Selector), "observedGeneration": "1",
		"replicas": replicas, "updatedReplicas": replicas, "readyReplicas": replicas, "availableReplicas": replicas,
	}
	if argo.Spec(r)["workloadRef"] != nil {
		status["workloadObservedGeneration"] = strconv.FormatInt(from.Generation, 10)
	}
	report(ctx, r, withField(status, "status"))
	return played
}

// argoRolloutPolicy is selectAllPolicy, for Deployments and Rollouts.
func argoRolloutPolicy(namespace string) *v1alpha1.KickPolicy {
	return policyWith(namespace, func(spec *v1alpha1.KickPolicySpec) {
		spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.ArgoRollout}
	})
}

// adoptedArgoRollout makes a namespace in which KICK has adopted the Rollout web, which consumes the Secret db.
func adoptedArgoRollout(ctx context.Context, replicas int64) (fakeArgoRollout, *corev1.Secret) {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	source := secret(namespace, "db", "1")
	d := deployment(namespace, "web", envFromSecret("db"))
	create(ctx, source)
	r := newFakeArgoRollout(ctx, argo.Like(d, replicas), d)
	create(ctx, argoRolloutPolicy(namespace))
	waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, r.Rollout)
	return r, source
}

// pods includes the terminating ones.
func (r fakeArgoRollout) pods(ctx context.Context) []corev1.Pod {
	GinkgoHelper()
	pods, err := argo.Pods(ctx, k8s, r.Rollout)
	Expect(err).NotTo(HaveOccurred())
	return pods
}

// serving waits until all Pods serve, and returns them.
func (r fakeArgoRollout) serving(ctx context.Context) (pods []corev1.Pod) {
	GinkgoHelper()
	Eventually(func() []corev1.Pod {
		pods = r.pods(ctx)
		return pods
	}).WithContext(ctx).Should(And(HaveLen(int(argo.Spec(r.Rollout)["replicas"].(int64))), HaveEach(Satisfy(argo.Serves))))
	return pods
}

// due waits for a restartAt that the controller has not completed and whose time has come. It returns the Pods that the controller would
// evict.
func (r fakeArgoRollout) due(ctx context.Context) []corev1.Pod {
	GinkgoHelper()
	var at time.Time
	Eventually(func(g Gomega) {
		refresh(ctx, r.Rollout)
		text, _ := argo.Spec(r.Rollout)["restartAt"].(string)
		g.Expect(argo.Field(r.Rollout, "status", "restartedAt")).NotTo(Equal(text))
		var err error
		at, err = time.Parse(time.RFC3339, text)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(at).To(BeTemporally("<", time.Now()))
	}).WithContext(ctx).Should(Succeed())
	report(ctx, r.Rollout, withField(strconv.FormatInt(r.GetGeneration(), 10), "status", "observedGeneration"),
		withField("Progressing", "status", "phase"), withField("rollout is restarting", "status", "message"))
	return slices.DeleteFunc(r.pods(ctx), func(pod corev1.Pod) bool { return !pod.CreationTimestamp.Time.Before(at.Truncate(time.Second)) })
}

// evict replaces Pods one after the other.
func (r fakeArgoRollout) evict(ctx context.Context, pods ...corev1.Pod) {
	GinkgoHelper()
	for _, pod := range pods {
		Expect(k8s.SubResource("eviction").Create(ctx, &pod, &policyv1.Eviction{})).To(Succeed())
		r.serving(ctx)
	}
}

// setRestartedAt reports the restart as complete, as the controller does.
func (r fakeArgoRollout) setRestartedAt(ctx context.Context) {
	GinkgoHelper()
	report(ctx, r.Rollout, withField(argo.Spec(r.Rollout)["restartAt"], "status", "restartedAt"),
		withField("Healthy", "status", "phase"), withField(nil, "status", "message"))
}

// restartsOnce simulates a whole restart, which has to replace all Pods and to come from KICK's only write.
func (r fakeArgoRollout) restartsOnce(ctx context.Context) {
	GinkgoHelper()
	old := r.pods(ctx)
	Expect(argo.Names(r.due(ctx))).To(Equal(argo.Names(old)))
	r.evict(ctx, old...)
	r.setRestartedAt(ctx)
	waitForPhase(ctx, v1alpha1.PhaseSucceeded, r.Rollout)
	Expect(r.written()).To(ConsistOf("patch rollouts/" + r.GetName()))
}

// written lists KICK's writes to the workloads and Pods of the namespace, except those to barriers.
func (r fakeArgoRollout) written() []string {
	GinkgoHelper()
	writes, err := argo.Writes(bed.Audit(), r.GetNamespace(), kickUser)
	Expect(err).NotTo(HaveOccurred())
	return slices.DeleteFunc(writes, func(write string) bool { return strings.Contains(write, "/canary-") })
}
