package freshness_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// mounting is a Pod that was taken up at 0 s, whose container app mounts the ConfigMap cfg.
type mounting struct{ *corev1.Pod }

func mountingPod() mounting {
	taken := metav1.NewTime(at(0))
	return mounting{&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "web-1-a", CreationTimestamp: taken},
		Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "app", VolumeMounts: []corev1.VolumeMount{{Name: "cfg"}}}},
			Volumes: []corev1.Volume{{Name: "cfg", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
				LocalObjectReference: corev1.LocalObjectReference{Name: "cfg"},
			}}}},
		},
		Status: corev1.PodStatus{StartTime: &taken},
	}}
}

func ran(from, to float64) *corev1.ContainerStateTerminated {
	return &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(at(from)), FinishedAt: metav1.NewTime(at(to))}
}

// runs adds the status of a container that runs since some second.
func (p mounting) runs(name string, since float64) mounting {
	p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, corev1.ContainerStatus{
		Name: name, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at(since))}},
	})
	return p
}

// again adds the status of a restarted container.
func (p mounting) again(name string, restarts int32, from, to, since float64) mounting {
	p.runs(name, since)
	last := &p.Status.ContainerStatuses[len(p.Status.ContainerStatuses)-1]
	last.RestartCount, last.LastTerminationState.Terminated = restarts, ran(from, to)
	return p
}

// after adds an init container that has ended.
func (p mounting) after(from, to float64) mounting {
	p.Status.InitContainerStatuses = append(p.Status.InitContainerStatuses, corev1.ContainerStatus{
		Name: "migrate", State: corev1.ContainerState{Terminated: ran(from, to)},
	})
	return p
}

func (p mounting) pulling(image string) mounting {
	p.Spec.Containers[0].Image, p.Spec.Containers[0].ImagePullPolicy = image, corev1.PullAlways
	return p
}

// The kubelet writes the files of a volume when it has taken the Pod up, and brings them up to date about once a minute, but not while it
// pulls an image for the Pod.
func TestAContainerHasReadTheFilesThatTheKubeletHadWritten(t *testing.T) {
	for name, tc := range map[string]struct {
		pod    mounting
		change float64
		want   freshness.Outcome
	}{
		"the change came before the Pod was taken up":          {mountingPod().runs("app", 2), 0, freshness.Fresh},
		"the change came while the image was pulled":           {mountingPod().runs("app", 300), 10, freshness.Stale},
		"the change came in the last minute of a long pull":    {mountingPod().runs("app", 300), 290, freshness.Stale},
		"the change came early in a long init container":       {mountingPod().after(1, 300).runs("app", 302), 180, freshness.Fresh},
		"the change came at the end of a long init container":  {mountingPod().after(1, 300).runs("app", 302), 181, freshness.Stale},
		"the change came in a short init container":            {mountingPod().after(1, 100).runs("app", 302), 2, freshness.Stale},
		"the change came long before the container died":       {mountingPod().again("app", 1, 2, 900, 901), 781, freshness.Fresh},
		"the change came just before the container died":       {mountingPod().again("app", 1, 2, 900, 901), 782, freshness.Stale},
		"the container died at once after a long pull":         {mountingPod().again("app", 1, 300, 301, 302), 10, freshness.Stale},
		"the container has been dying ever since a long pull":  {mountingPod().again("app", 9, 600, 601, 901), 781, freshness.Fresh},
		"another image was pulled when the container had died": {mountingPod().again("app", 1, 2, 300, 901).runs("log", 900), 200, freshness.Stale},
		"its image is pulled for each run, which took long":    {mountingPod().pulling("app:latest").again("app", 1, 2, 300, 901), 181, freshness.Stale},
		"its image is looked for before each run, long before": {mountingPod().pulling("app:latest").again("app", 1, 2, 300, 901), 180, freshness.Fresh},
		"its image is named by its digest, so that it is there": {
			mountingPod().pulling("app@sha256:1").again("app", 1, 2, 300, 901), 781, freshness.Fresh,
		},
		"the run before is not on record": {mountingPod().again("app", 1, -1e9, -1e9, 901).forgetful(), 781, freshness.Stale},
	} {
		t.Run(name, func(t *testing.T) {
			read, _ := freshness.PodOf(tc.pod.Pod)
			e := freshness.Evidence{Rollout: rollout.State{Complete: true}, RevisionRead: true, PodsRead: true, Pods: []freshness.Pod{read}}
			if got := freshness.Judge(freshness.Changes{cfg: at(tc.change)}, e); got.Outcome != tc.want {
				t.Errorf("outcome %v, want %v", got.Outcome, tc.want)
			}
		})
	}
}

func (p mounting) forgetful() mounting {
	p.Status.ContainerStatuses[0].LastTerminationState = corev1.ContainerState{}
	return p
}

// A Pod waits for its required volumes. A workload that was installed before its Secret therefore needs no restart.
func TestAPodHasWaitedForTheSourceThatAppearedAfterIt(t *testing.T) {
	optional := func(p mounting) mounting {
		yes := true
		p.Spec.Volumes[0].ConfigMap.Optional = &yes
		return p
	}
	for name, tc := range map[string]struct {
		pod      mounting
		appeared float64
		want     freshness.Outcome
	}{
		"it appeared with its content":                     {mountingPod().runs("app", 300), 20, freshness.Fresh},
		"its container has died since":                     {mountingPod().again("app", 1, 22, 30, 31), 20, freshness.Fresh},
		"it was there before, and changed then":            {mountingPod().runs("app", 300), 5, freshness.Stale},
		"the Pod does not need it":                         {optional(mountingPod().runs("app", 300)), 20, freshness.Stale},
		"a container ran before, so that it was there":     {mountingPod().runs("app", 300).runs("log", 19), 20, freshness.Stale},
		"a container had run before, so that it was there": {mountingPod().again("app", 1, 19, 30, 31), 20, freshness.Stale},
	} {
		t.Run(name, func(t *testing.T) {
			read, _ := freshness.PodOf(tc.pod.Pod)
			e := freshness.Evidence{
				Rollout: rollout.State{Complete: true}, RevisionRead: true, PodsRead: true, Pods: []freshness.Pod{read},
				Appeared: freshness.Changes{cfg: at(tc.appeared)},
			}
			if got := freshness.Judge(freshness.Changes{cfg: at(20)}, e); got.Outcome != tc.want {
				t.Errorf("outcome %v, want %v", got.Outcome, tc.want)
			}
		})
	}
}

// The start of a Pod has whole seconds. The order of writes is more exact, but is known only while the restart is open.
func TestAChangeInTheSecondOfAPodsStart(t *testing.T) {
	taken, _ := freshness.PodOf(mountingPod().runs("app", 2).Pod)
	changes := freshness.Changes{cfg: at(0.4)}
	for name, tc := range map[string]struct {
		change func(*freshness.Evidence)
		want   freshness.Outcome
	}{
		"may have come after its files":         {func(*freshness.Evidence) {}, freshness.Stale},
		"came before its template":              {func(e *freshness.Evidence) { e.Preceding = changes }, freshness.Fresh},
		"was judged when it came":               {func(e *freshness.Evidence) { e.Settled = true }, freshness.Fresh},
		"came before a template of long before": {func(e *freshness.Evidence) { e.Preceding, e.Revision.CreatedAt = changes, at(-1) }, freshness.Stale},
	} {
		t.Run(name, func(t *testing.T) {
			e := freshness.Evidence{
				Rollout: rollout.State{Complete: true}, RevisionRead: true, PodsRead: true, Pods: []freshness.Pod{taken},
				Revision: &rollout.Revision{Name: "web-1", CreatedAt: at(0)},
			}
			tc.change(&e)
			if got := freshness.Judge(changes, e); got.Outcome != tc.want {
				t.Errorf("outcome %v, want %v", got.Outcome, tc.want)
			}
		})
	}
	later := freshness.Evidence{
		Rollout: rollout.State{Complete: true}, RevisionRead: true, PodsRead: true, Pods: []freshness.Pod{taken}, Settled: true,
	}
	if got := freshness.Judge(freshness.Changes{cfg: at(0).Add(time.Second)}, later); got.Outcome != freshness.Stale {
		t.Error("a change in the next second counts as carried")
	}
}
