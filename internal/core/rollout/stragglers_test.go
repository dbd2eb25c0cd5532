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

// member is a Pod of a DaemonSet that is ready on its node, of the revision log-2, but for what is changed.
func member(node string, changes ...func(*corev1.Pod)) corev1.Pod {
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

func former(pod *corev1.Pod) { pod.Labels["controller-revision-hash"] = "1" }

func unready(pod *corev1.Pod) { pod.Status.Conditions[0].Status = corev1.ConditionFalse }

func leaving(pod *corev1.Pod) {
	pod.DeletionTimestamp = new(metav1.NewTime(noon.Add(time.Minute)))
}

// of makes the Pod that of a ReplicaSet.
func of(set string) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		pod.Labels = nil
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: set, Controller: new(true)}}
	}
}

func TestStragglers(t *testing.T) {
	present := &rollout.Revision{Name: "log-2"}
	for name, tc := range map[string]struct {
		missing  int32
		pods     []corev1.Pod
		want     rollout.Stragglers
		onlyDown bool
	}{
		"one on a node that is down": {
			missing: 1, pods: []corev1.Pod{member("a"), member("down", unready)},
			want: rollout.Stragglers{MovedAt: noon, Ready: 1, Down: []string{"down"}}, onlyDown: true,
		},
		"a former one there, which does not go": {
			missing: 1, pods: []corev1.Pod{member("a"), member("down", unready, former, leaving)},
			want: rollout.Stragglers{MovedAt: noon, Ready: 1, LeaveBy: noon.Add(time.Minute), Down: []string{"down"}}, onlyDown: true,
		},
		"one on a node that is up, too": {
			missing: 2, pods: []corev1.Pod{member("a", unready), member("down", unready)},
			want: rollout.Stragglers{MovedAt: noon, Down: []string{"down"}, Elsewhere: true},
		},
		"a former one that waits for its turn": {
			missing: 2, pods: []corev1.Pod{member("a", former), member("down", unready)},
			want: rollout.Stragglers{MovedAt: noon, Down: []string{"down"}, Elsewhere: true},
		},
		"one that nobody has made": {
			missing: 2, pods: []corev1.Pod{member("a"), member("down", unready)},
			want: rollout.Stragglers{MovedAt: noon, Ready: 1, Down: []string{"down"}, Elsewhere: true},
		},
		"one of the present template that is being replaced is no progress": {
			missing: 1, pods: []corev1.Pod{member("a", leaving)}, want: rollout.Stragglers{MovedAt: noon, Elsewhere: true},
		},
		"those of a ReplicaSet, which waits for none that shuts down": {
			missing: 1,
			pods:    []corev1.Pod{member("a", of("log-2")), member("b", of("log-1"), leaving), member("down", of("log-2"), unready)},
			want:    rollout.Stragglers{MovedAt: noon, Ready: 1, LeaveBy: noon.Add(time.Minute), Down: []string{"down"}}, onlyDown: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := rollout.State{Missing: tc.missing}.Stragglers(tc.pods, present, map[string]bool{"down": true})
			if diff := cmp.Diff(tc.want, got, cmpopts.IgnoreFields(got, "Unready", "Old")); diff != "" || got.OnlyDown() != tc.onlyDown {
				t.Errorf("only nodes that are down: %v, want %v (-want +got):\n%s", got.OnlyDown(), tc.onlyDown, diff)
			}
		})
	}
}

func TestStragglersTellUnreadyNewPodsFromOldOnes(t *testing.T) {
	for revision, want := range map[string]rollout.Stragglers{
		"log-1": {Old: true}, "log-2": {Unready: []rollout.Straggler{{Pod: "log-a"}}},
	} {
		got := rollout.State{}.Stragglers([]corev1.Pod{member("a", of(revision), unready)}, &rollout.Revision{Name: "log-2"}, nil)
		if got.Old != want.Old || !cmp.Equal(got.Unready, want.Unready) {
			t.Errorf("a Pod of %s: %+v", revision, got)
		}
	}
}

func TestSuspectsAreTheNodesOfPodsThatAreNotReady(t *testing.T) {
	pods := []corev1.Pod{
		member("a"), member("c", unready), member("b", leaving), member("c", unready, former), member("", unready),
		member("d", of("web-1"), leaving), member("e", of("web-1"), func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }),
	}
	if diff := cmp.Diff([]string{"b", "c"}, rollout.Suspects(pods)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
