package rollout_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// podOnNode returns a ready Pod of a DaemonSet with the revision log-2, and applies the changes.
func podOnNode(node string, changes ...func(*corev1.Pod)) corev1.Pod {
	pod := corev1.Pod{
		Name: "log-" + node, CreationTimestamp: metav1.NewTime(noon), Labels: map[string]string{"controller-revision-hash": "2"},
		OwnerReferences: []metav1.OwnerReference{{Kind: "DaemonSet", Name: "log", Controller: new(true)}},
		Spec:            corev1.PodSpec{NodeName: node},
		Status:          corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
	}
	for _, change := range changes {
		change(&pod)
	}
	return pod
}

func oldRevision(pod *corev1.Pod) { pod.Labels["controller-revision-hash"] = "1" }

func unready(pod *corev1.Pod) { pod.Status.Conditions[0].Status = corev1.ConditionFalse }

func terminating(pod *corev1.Pod) {
	pod.DeletionTimestamp = new(metav1.NewTime(noon.Add(time.Minute)))
}

// controlledBy makes a ReplicaSet the controller of the Pod.
func controlledBy(set string) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		pod.Labels = nil
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: set, Controller: new(true)}}
	}
}

func TestSummarizePods(t *testing.T) {
	for name, tc := range map[string]struct {
		pod  corev1.Pod
		want rollout.PodSummary
	}{
		"a ready Pod":           {podOnNode("a"), rollout.PodSummary{ProgressedAt: noon, Ready: 1}},
		"one of a ReplicaSet":   {podOnNode("a", controlledBy("log-2")), rollout.PodSummary{ProgressedAt: noon, Ready: 1}},
		"an unready Pod":        {podOnNode("a", unready), rollout.PodSummary{ProgressedAt: noon}},
		"an old Pod":            {podOnNode("a", oldRevision), rollout.PodSummary{ProgressedAt: noon}},
		"a terminating old Pod": {podOnNode("a", oldRevision, terminating), rollout.PodSummary{ProgressedAt: noon, GracePeriodEnd: noon.Add(time.Minute)}},
		"a terminating new Pod": {podOnNode("a", terminating), rollout.PodSummary{ProgressedAt: noon}},
	} {
		if diff := cmp.Diff(tc.want, rollout.SummarizePods([]rollout.Pod{rollout.PodOf(&tc.pod)}, &rollout.Revision{Name: "log-2"})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestStableIdentity(t *testing.T) {
	for controller, want := range map[string]string{"DaemonSet": "a", "StatefulSet": "log-a", "ReplicaSet": "", "Job": ""} {
		pod := podOnNode("a", func(p *corev1.Pod) { p.OwnerReferences[0].Kind = controller })
		if got := rollout.StableIdentity(&pod); got != want {
			t.Errorf("a Pod of a %s: got %q, want %q", controller, got, want)
		}
	}
	if got := rollout.StableIdentity(&corev1.Pod{Name: "bare"}); got != "" {
		t.Errorf("a Pod without a controller: got %q", got)
	}
}
