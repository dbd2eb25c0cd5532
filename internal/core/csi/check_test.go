package csi_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/freshness"
)

var vault = csi.Source("vault")

// at is a time in the tests below, in seconds.
func at(seconds int) time.Time { return time.Date(2026, 8, 6, 8, 0, seconds, 0, time.UTC) }

// pod mounts the class in each of the volumes. The times at which it was scheduled and its container started are in seconds.
func pod(name string, scheduled, started int, volumes ...string) corev1.Pod {
	p := corev1.Pod{Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(at(scheduled))}
	p.Spec.NodeName = "node"
	p.Spec.Containers = []corev1.Container{{Name: "app"}}
	for _, volume := range append(volumes, "secrets") {
		source := &corev1.CSIVolumeSource{VolumeAttributes: map[string]string{"secretProviderClass": vault.Name}}
		p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: volume, CSI: source})
		p.Spec.Containers[0].VolumeMounts = append(p.Spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: volume})
	}
	running := &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at(started))}
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "app", State: corev1.ContainerState{Running: running}}}
	return p
}

func mounted(pod string, versions uint64) csi.Status {
	return csi.Status{Class: vault.Name, UID: "status", Pod: types.UID(pod), Generation: 1, CreatedAt: at(0), Versions: versions}
}

func rotated(pod string, versions uint64, second int) csi.Status {
	status := mounted(pod, versions)
	status.Generation = 2
	status.RotatedAt = at(second)
	return status
}

var vaultReference = csi.Classes(new(pod("a", 0, 1).Spec))[0]

func check(w csi.Workload, statuses ...csi.Status) csi.Result {
	return csi.Check(vaultReference, w, csi.Report{Statuses: statuses, Watched: true})
}

func workloadOf(pods ...corev1.Pod) csi.Workload {
	w := csi.Workload{RolloutComplete: true}
	for i := range pods {
		evidence, _ := freshness.PodOf(&pods[i])
		w.Mounts = append(w.Mounts, csi.MountsOf(&pods[i], evidence)...)
	}
	return w
}

// restartedAt gives a workload a restart that covers the rotation of a second.
func restartedAt(w csi.Workload, phase v1alpha1.Phase, stamped, covers int) csi.Workload {
	w.Stamp = at(stamped).Format(time.RFC3339Nano)
	w.RolloutComplete = phase == v1alpha1.PhaseSucceeded
	w.Request = &v1alpha1.KickRequestStatus{Phase: phase, CurrentRollout: &v1alpha1.Rollout{Stamp: w.Stamp, Covers: cause(covers)}}
	return w
}

// waitingFor gives a workload a request that waits with the rotation of a second.
func waitingFor(w csi.Workload, rotation int) csi.Workload {
	w.Request = &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Causes: cause(rotation)}
	return w
}

func cause(second int) []v1alpha1.SourceChange {
	return []v1alpha1.SourceChange{{Kind: vault.Kind, Name: vault.Name, ChangedAt: metav1.NewMicroTime(at(second))}}
}

// stalePods names the Pods that package freshness finds without the change, including terminating Pods.
func stalePods(result csi.Result, mounts []csi.Mount) (names []string) {
	for _, mount := range mounts {
		one := freshness.Evidence{Pods: result.AddAsSource([]freshness.Pod{mount.Pod}, mounts), AcceptsSameSecond: true}
		changes := freshness.Changes{vault: result.ChangedAt}
		if results := freshness.Check(one, changes).Of(changes); len(results.NotInPods())+len(results.Terminating()) > 0 {
			names = append(names, mount.Name)
		}
	}
	return names
}

func TestEachPodIsCheckedAgainstItsOwnStatus(t *testing.T) {
	terminating := pod("a", 0, 1)
	blank := mounted("a", 0)
	terminating.DeletionTimestamp = new(metav1.NewTime(at(200)))
	blank.Unversioned = true
	for name, tc := range map[string]struct {
		w            csi.Workload
		statuses     []csi.Status
		changedAt    time.Time
		stale        []string
		unverifiable string
	}{
		"versions that differ between Pods": {w: workloadOf(pod("a", 0, 1), pod("b", 0, 1)), statuses: []csi.Status{mounted("a", 1), mounted("b", 2)}},
		"a rotation of one Pod": {
			w: workloadOf(pod("a", 0, 1), pod("b", 0, 1)), statuses: []csi.Status{rotated("a", 2, 60), mounted("b", 1)},
			changedAt: at(60), stale: []string{"a"},
		},
		"a rotation in the second in which the Pod was scheduled": {
			w: workloadOf(pod("a", 0, 0)), statuses: []csi.Status{rotated("a", 2, 0)}, changedAt: at(1), stale: []string{"a"},
		},
		"a container that started after the rotation":    {w: workloadOf(pod("a", 0, 61)), statuses: []csi.Status{rotated("a", 2, 60)}},
		"a status taken over in the second of the start": {w: workloadOf(pod("a", 60, 60)), statuses: []csi.Status{rotated("a", 2, 60)}},
		"the status of a predecessor": {
			w: workloadOf(pod("a", 0, 1)), statuses: []csi.Status{rotated("former", 2, 60)}, unverifiable: "the Pod a has no",
		},
		"empty versions": {w: workloadOf(pod("a", 0, 1)), statuses: []csi.Status{blank}, unverifiable: "no versions"},
		"an old Pod that rotates during the restart": {
			w:        restartedAt(workloadOf(pod("a", 0, 1), pod("b", 70, 71)), v1alpha1.PhaseExecuting, 65, 60),
			statuses: []csi.Status{rotated("a", 2, 120), mounted("b", 2)}, changedAt: at(60), stale: []string{"a"},
		},
		"a new Pod that rotates during the restart": {
			w:        restartedAt(workloadOf(pod("b", 70, 71), pod("c", 80, 81)), v1alpha1.PhaseExecuting, 65, 60),
			statuses: []csi.Status{rotated("b", 3, 120), mounted("c", 2)}, changedAt: at(120), stale: []string{"b"},
		},
		"an old Pod that is terminating and has not rotated": {
			w:        restartedAt(workloadOf(terminating, pod("b", 70, 71)), v1alpha1.PhaseExecuting, 65, 60),
			statuses: []csi.Status{mounted("a", 1), mounted("b", 2)}, changedAt: at(60), stale: []string{"a"},
		},
		"a rotation that the ended request seems to cover": {
			w:        restartedAt(workloadOf(pod("b", 70, 71)), v1alpha1.PhaseSucceeded, 65, 120),
			statuses: []csi.Status{rotated("b", 3, 120)}, changedAt: at(120).Add(time.Microsecond), stale: []string{"b"},
		},
		"a Pod that has yet to rotate, after the stale one has gone": {
			w: waitingFor(workloadOf(pod("b", 0, 1)), 60), statuses: []csi.Status{mounted("b", 1)}, changedAt: at(60), stale: []string{"b"},
		},
		"a Pod that has yet to rotate, after the container of the stale one has restarted": {
			w:        waitingFor(workloadOf(pod("a", 0, 70), pod("b", 0, 1)), 60),
			statuses: []csi.Status{rotated("a", 2, 60), mounted("b", 1)}, changedAt: at(60), stale: []string{"b"},
		},
		"an open request without statuses": {
			w: restartedAt(workloadOf(pod("a", 0, 1)), v1alpha1.PhaseExecuting, 65, 60), changedAt: at(60), stale: []string{"a"}, unverifiable: "has no",
		},
	} {
		t.Run(name, func(t *testing.T) {
			result := check(tc.w, tc.statuses...)
			if got := stalePods(result, tc.w.Mounts); !result.ChangedAt.Equal(tc.changedAt) || !slices.Equal(got, tc.stale) {
				t.Errorf("%v lack the change of %s, want %v and %s", got, result.ChangedAt, tc.stale, tc.changedAt)
			}
			unexpected := tc.unverifiable == "" && result.Unverifiable != ""
			if unexpected || !strings.Contains(result.Unverifiable, tc.unverifiable) {
				t.Errorf("Unverifiable is %q, want %q", result.Unverifiable, tc.unverifiable)
			}
		})
	}
}

func TestOnlyAWatchCanCheckAClassThatIsMountedTwice(t *testing.T) {
	w := workloadOf(pod("a", 0, 1, "again"))
	status := rotated("a", 2, 60)
	if result := check(w, status); len(result.Stale) != 1 {
		t.Errorf("with a watch: %+v", result)
	}
	if result := csi.Check(vaultReference, w, csi.Report{Statuses: []csi.Status{status}}); len(result.Stale) > 0 || result.Unverifiable == "" {
		t.Errorf("without a watch: %+v", result)
	}
}

func TestAVolumeThatNoContainerMountsIsNoSource(t *testing.T) {
	p := pod("a", 0, 1)
	p.Spec.Containers[0].VolumeMounts = nil
	if classes := csi.Classes(&p.Spec); len(classes) > 0 {
		t.Errorf("got %v", classes)
	}
}

func TestWhichWritesAreRotations(t *testing.T) {
	for name, tc := range map[string]struct {
		before     *csi.Status
		pod        string
		generation int64
		versions   uint64
		want       time.Time
	}{
		"the mount":                     {nil, "a", 1, 1, time.Time{}},
		"a write before the first read": {nil, "a", 2, 1, at(90)},
		"a write before the first read without versions": {nil, "a", 2, 0, time.Time{}},
		"other versions":                 {new(mounted("a", 1)), "a", 2, 2, at(90)},
		"the same versions":              {new(mounted("a", 1)), "a", 2, 1, time.Time{}},
		"the same after a rotation":      {new(rotated("a", 2, 60)), "a", 3, 2, at(60)},
		"versions that vanish":           {new(rotated("a", 2, 60)), "a", 3, 0, at(60)},
		"the mount of a successor":       {new(rotated("a", 2, 60)), "b", 3, 3, time.Time{}},
		"a successor and one more write": {new(rotated("a", 2, 60)), "b", 4, 2, at(90)},
	} {
		next := mounted(tc.pod, tc.versions)
		next.Generation = tc.generation
		if got := csi.NextStatus(tc.before, next, at(90)).RotatedAt; !got.Equal(tc.want) {
			t.Errorf("%s: rotated at %s, want %s", name, got, tc.want)
		}
	}
}

func TestPeerRotation(t *testing.T) {
	own := check(workloadOf(pod("own", 10, 11)), rotated("own", 2, 100))
	old := workloadOf(pod("a", 0, 1))
	newer := workloadOf(pod("a", 70, 71))
	restarted := func(covers int) csi.Workload { return restartedAt(newer, v1alpha1.PhaseSucceeded, 65, covers) }
	for name, tc := range map[string]struct {
		peer csi.Result
		now  int
		want csi.PeerRotation
	}{
		"it is stale":                {check(old, rotated("a", 2, 60)), 110, csi.PeerRotation{RotatedAt: at(60), NeedsRestart: true}},
		"it has restarted":           {check(restarted(60), mounted("a", 2)), 110, csi.PeerRotation{RotatedAt: at(60)}},
		"it has yet to rotate":       {check(restarted(60), mounted("a", 1)), 110, csi.PeerRotation{RotatedAt: at(110), NeedsRestart: true, ExpectedUntil: at(400)}},
		"it never rotates":           {check(old, mounted("a", 1)), 400, csi.PeerRotation{}},
		"it started with the change": {check(restarted(5), mounted("a", 2)), 110, csi.PeerRotation{}},
	} {
		if got := own.PeerRotation(tc.peer, at(tc.now)); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestStatusesThatHideARotationAreUnverifiedAndCauseNoRestart(t *testing.T) {
	recreated := mounted("b", 1)
	recreated.CreatedAt = at(6)
	for says, second := range map[string]csi.Status{
		"": mounted("b", 1), "different versions": mounted("b", 2), "Pod b is newer than the Pod's container": recreated,
	} {
		found := check(workloadOf(pod("a", 0, 5), pod("b", 0, 5)), mounted("a", 1), second)
		messages := strings.Join(csi.UnverifiedMessages([]csi.Result{found}), "")
		if !strings.Contains(messages, says) || (messages == "") != (says == "") || !found.ChangedAt.IsZero() {
			t.Errorf("want %q, got %+v", says, found)
		}
	}
}
