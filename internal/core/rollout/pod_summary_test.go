package rollout_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// podOnNode returns a ready Pod of a DaemonSet with the revision log-2, and applies the changes.
func podOnNode(node string, changes ...func(*corev1.Pod)) corev1.Pod {
	pod := corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: "log-" + node, CreationTimestamp: metav1.NewTime(noon), Labels: map[string]string{"controller-revision-hash": "2"},
			OwnerReferences: []metav1.OwnerReference{{Kind: "DaemonSet", Name: "log", Controller: new(true)}},
		},
		Spec:   corev1.PodSpec{NodeName: node},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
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
	current := &rollout.Revision{Name: "log-2"}
	for name, tc := range map[string]struct {
		missing   int32
		pods      []corev1.Pod
		want      rollout.PodSummary
		onlyNodes bool
	}{
		"a Pod on a node that is not ready": {
			missing: 1, pods: []corev1.Pod{podOnNode("a"), podOnNode("down", unready)},
			want: rollout.PodSummary{ProgressedAt: noon, Ready: 1, NotReadyNodes: []string{"down"}}, onlyNodes: true,
		},
		"an old Pod that is stuck terminating on such a node": {
			missing: 1, pods: []corev1.Pod{podOnNode("a"), podOnNode("down", unready, oldRevision, terminating)},
			want: rollout.PodSummary{ProgressedAt: noon, Ready: 1, GracePeriodEnd: noon.Add(time.Minute), NotReadyNodes: []string{"down"}}, onlyNodes: true,
		},
		"another unready Pod on a ready node": {
			missing: 2, pods: []corev1.Pod{podOnNode("a", unready), podOnNode("down", unready)},
			want: rollout.PodSummary{ProgressedAt: noon, NotReadyNodes: []string{"down"}, OtherPodsMissing: true},
		},
		"an old Pod that is not replaced yet": {
			missing: 2, pods: []corev1.Pod{podOnNode("a", oldRevision), podOnNode("down", unready)},
			want: rollout.PodSummary{ProgressedAt: noon, NotReadyNodes: []string{"down"}, OtherPodsMissing: true},
		},
		"a Pod that was not created": {
			missing: 2, pods: []corev1.Pod{podOnNode("a"), podOnNode("down", unready)},
			want: rollout.PodSummary{ProgressedAt: noon, Ready: 1, NotReadyNodes: []string{"down"}, OtherPodsMissing: true},
		},
		"a terminating Pod of the current template is no progress": {
			missing: 1, pods: []corev1.Pod{podOnNode("a", terminating)}, want: rollout.PodSummary{ProgressedAt: noon, OtherPodsMissing: true},
		},
		"a ReplicaSet does not wait for a terminating Pod": {
			missing: 1,
			pods:    []corev1.Pod{podOnNode("a", controlledBy("log-2")), podOnNode("b", controlledBy("log-1"), terminating), podOnNode("down", controlledBy("log-2"), unready)},
			want:    rollout.PodSummary{ProgressedAt: noon, Ready: 1, GracePeriodEnd: noon.Add(time.Minute), NotReadyNodes: []string{"down"}}, onlyNodes: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := rollout.State{Missing: tc.missing}.SummarizePods(tc.pods, current, map[string]bool{"down": true})
			if diff := cmp.Diff(tc.want, got, cmpopts.IgnoreFields(got, "HasOldPods")); diff != "" || got.BlockedOnlyByNodes() != tc.onlyNodes {
				t.Errorf("blocked only by nodes: %v, want %v (-want +got):\n%s", got.BlockedOnlyByNodes(), tc.onlyNodes, diff)
			}
		})
	}
}

func TestPodSummarySeparatesUnreadyNewPodsFromOldPods(t *testing.T) {
	for revision, old := range map[string]bool{"log-1": true, "log-2": false} {
		got := rollout.State{}.SummarizePods([]corev1.Pod{podOnNode("a", controlledBy(revision), unready)}, &rollout.Revision{Name: "log-2"}, nil)
		if got.HasOldPods != old {
			t.Errorf("a Pod of %s: %+v", revision, got)
		}
	}
}

func TestNodesWithUnreadyPods(t *testing.T) {
	pods := []corev1.Pod{
		podOnNode("a"), podOnNode("c", unready), podOnNode("b", terminating), podOnNode("c", unready, oldRevision), podOnNode("", unready),
		podOnNode("d", controlledBy("web-1"), terminating), podOnNode("e", controlledBy("web-1"), func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }),
	}
	if diff := cmp.Diff([]string{"b", "c"}, rollout.NodesWithUnreadyPods(pods)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStableIdentity(t *testing.T) {
	for controller, want := range map[string]string{"DaemonSet": "a", "StatefulSet": "log-a", "ReplicaSet": "", "Job": ""} {
		pod := podOnNode("a", func(p *corev1.Pod) { p.OwnerReferences[0].Kind = controller })
		if got := rollout.StableIdentity(&pod); got != want {
			t.Errorf("a Pod of a %s: got %q, want %q", controller, got, want)
		}
	}
	if got := rollout.StableIdentity(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "bare"}}); got != "" {
		t.Errorf("a Pod without a controller: got %q", got)
	}
}
