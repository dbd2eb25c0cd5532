package serving_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/serving"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func ago(seconds int) metav1.Time {
	return metav1.NewTime(now.Add(-time.Duration(seconds) * time.Second))
}

type edit = func(*corev1.Pod)

// pod is created some seconds ago, and waits for its container.
func pod(age int, edits ...edit) freshness.Pod {
	evidence, _ := freshness.PodOf(object(age, edits...))
	return evidence
}

func object(age int, edits ...edit) *corev1.Pod {
	p := &corev1.Pod{
		CreationTimestamp: ago(age),
		Spec:              corev1.PodSpec{NodeName: "a", Containers: []corev1.Container{{Name: "app"}}},
		Status: corev1.PodStatus{
			Conditions:        []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: ago(age)}},
			ContainerStatuses: []corev1.ContainerStatus{{Name: "app"}},
		},
	}
	for _, apply := range edits {
		apply(p)
	}
	return p
}

func waiting(reason string) edit {
	return func(p *corev1.Pod) {
		p.Status.ContainerStatuses[0].State.Waiting = &corev1.ContainerStateWaiting{Reason: reason}
	}
}

func running(seconds int) edit {
	return func(p *corev1.Pod) {
		p.Status.ContainerStatuses[0].State.Running = &corev1.ContainerStateRunning{StartedAt: ago(seconds)}
	}
}

func ready(seconds int) edit {
	return func(p *corev1.Pod) {
		running(seconds)(p)
		p.Status.ContainerStatuses[0].Ready = true
		p.Status.Conditions[0] = corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: ago(seconds)}
	}
}

func crashedAfter(seconds int) edit {
	return func(p *corev1.Pod) {
		status := &p.Status.ContainerStatuses[0]
		status.RestartCount = 3
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 1, StartedAt: ago(400 + seconds), FinishedAt: ago(400)}
	}
}

func initializing(seconds int) edit {
	return func(p *corev1.Pod) {
		state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: ago(seconds)}}
		p.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "init", State: state}}
	}
}

func stopping(seconds int) edit {
	return func(p *corev1.Pod) { p.DeletionTimestamp = new(ago(seconds)) }
}

func of(replicaSet string) edit {
	return func(p *corev1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{Name: replicaSet, Controller: new(true)}}
	}
}

func TestLevel(t *testing.T) {
	slow := func(p *corev1.Pod) {
		p.Spec.Containers[0].StartupProbe = &corev1.Probe{PeriodSeconds: 10, FailureThreshold: 30}
	}
	unready := func(p *corev1.Pod) { p.Status.Conditions[0].LastTransitionTime = ago(5) }
	initCrashed := func(p *corev1.Pod) {
		p.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "init", RestartCount: 2}}
	}
	one := serving.Workload{Replicas: 1, StatusAt: ago(3600).Time}
	justScaled := serving.Workload{State: one.State, StatusAt: ago(1).Time}
	refused := serving.Workload{Replicas: 1, PodsRefused: true}
	slowlyAvailable := serving.Workload{Replicas: 1, MinReadySeconds: 900}
	blueGreen := serving.Workload{Replicas: 1, ActiveReplicaSet: "blue"}
	lostOneNode := serving.Workload{Replicas: 1, Misscheduled: 1}
	lostItsNode := serving.Workload{Misscheduled: 1}
	lostOneLately := serving.Workload{State: lostOneNode.State, StatusAt: ago(30).Time}
	lostItLately := serving.Workload{Misscheduled: 1, StatusAt: ago(30).Time}
	crashing := []edit{crashedAfter(40), waiting("CrashLoopBackOff")}
	type pods = []freshness.Pod
	twoSets := func(healthy, broken string) pods {
		return pods{pod(900, of(healthy), ready(800)), pod(900, of(broken), crashedAfter(40), waiting("CrashLoopBackOff"))}
	}
	for name, tc := range map[string]struct {
		workload serving.Workload
		pods     pods
		want     serving.Level
	}{
		"scaled to zero":                      {serving.Workload{}, pods{pod(900, crashing...)}, serving.Up},
		"ready, and not yet available":        {slowlyAvailable, pods{pod(30, ready(20))}, serving.Up},
		"one of two crashes":                  {one, pods{pod(900, crashing...), pod(30, ready(20))}, serving.Up},
		"ready again after a long run":        {one, pods{pod(9000, crashedAfter(3600), ready(5))}, serving.Up},
		"ready for a minute after a crash":    {one, pods{pod(900, crashedAfter(40), ready(60))}, serving.Up},
		"only the preview crashes":            {blueGreen, twoSets("blue", "green"), serving.Up},
		"no Pod yet":                          {justScaled, nil, serving.Starting},
		"no Pod, and no status for this spec": {serving.Workload{State: one.State}, nil, serving.Starting},
		"the old Pod stops":                   {one, pods{pod(9000, ready(8000), stopping(200))}, serving.Starting},
		"the image is pulled":                 {one, pods{pod(200, waiting("ContainerCreating"))}, serving.Starting},
		"the program starts":                  {one, pods{pod(110, running(100))}, serving.Starting},
		"its init container runs":             {one, pods{pod(200, initializing(200))}, serving.Starting},
		"after a long initialization":         {one, pods{pod(280, initializing(280), running(20))}, serving.Starting},
		"its init container never ends":       {one, pods{pod(300, initializing(300))}, serving.Down},
		"within its startup probe":            {one, pods{pod(400, running(390), slow)}, serving.Starting},
		"beside a Pod that never stops":       {one, pods{pod(9000, stopping(8000)), pod(5)}, serving.Starting},
		"a DaemonSet leaves a node":           {lostOneNode, pods{pod(900, stopping(5)), pod(5)}, serving.Starting},
		"it leaves its last node":             {lostItsNode, pods{pod(900, stopping(5))}, serving.Up},
		"it serves beside a lost node":        {lostOneNode, pods{pod(30), pod(30, ready(20))}, serving.Up},
		"a starting Pod has lost its node":    {lostOneNode, pods{pod(30), pod(30)}, serving.Down},
		"and that was the last node":          {lostItsNode, pods{pod(30)}, serving.Down},
		"in the second of the Pod's creation": {lostItLately, pods{pod(30)}, serving.Down},
		"the status lags behind a new node":   {lostItLately, pods{pod(2)}, serving.Up},
		"the other node has a newer Pod":      {lostOneLately, pods{pod(40), pod(2)}, serving.Down},
		"a crash loop":                        {one, pods{pod(900, crashing...)}, serving.Down},
		"ready between two crashes":           {one, pods{pod(900, crashedAfter(40), ready(30))}, serving.Down},
		"the replacement has yet to serve":    {one, pods{pod(900, crashing...), pod(5)}, serving.Down},
		"its probe has begun to fail":         {one, pods{pod(900, running(800), unready)}, serving.Down},
		"its init container has crashed":      {one, pods{pod(100, running(5), initCrashed)}, serving.Down},
		"it never becomes ready":              {one, pods{pod(130, running(120))}, serving.Down},
		"beyond its startup probe":            {one, pods{pod(500, running(490), slow)}, serving.Down},
		"no such image":                       {one, pods{pod(5, waiting("ImagePullBackOff"))}, serving.Down},
		"a key is missing":                    {one, pods{pod(5, waiting("CreateContainerConfigError"))}, serving.Down},
		"it never starts":                     {one, pods{pod(300, waiting("ContainerCreating"))}, serving.Down},
		"it starts after a long outage":       {one, pods{pod(900, running(5))}, serving.Down},
		"its init container ends late":        {one, pods{pod(900, initializing(890), running(5))}, serving.Down},
		"the old Pod never stops":             {one, pods{pod(9000, stopping(300))}, serving.Down},
		"its Pods are refused":                {refused, nil, serving.Down},
		"no Pod comes":                        {one, nil, serving.Down},
		"only the preview is ready":           {blueGreen, twoSets("green", "blue"), serving.Down},
	} {
		if got := serving.Of(tc.workload, tc.pods, now); got != tc.want {
			t.Errorf("%s: got level %d, want %d", name, got, tc.want)
		}
	}
}

func neverRestarts(p *corev1.Pod) {
	p.Spec.RestartPolicy = corev1.RestartPolicyAlways
	p.Spec.Containers[0].RestartPolicy = new(corev1.ContainerRestartPolicyNever)
}

func ended(seconds int) edit {
	return func(p *corev1.Pod) {
		p.Status.Phase = corev1.PodFailed
		p.Status.ContainerStatuses[0].State.Terminated = &corev1.ContainerStateTerminated{ExitCode: 1, FinishedAt: ago(seconds)}
	}
}

func TestLevelOfPodsThatACrashEnds(t *testing.T) {
	ofStatefulSet := func(p *corev1.Pod) {
		p.Name = "web-0"
		p.OwnerReferences = []metav1.OwnerReference{{Kind: "StatefulSet", Name: "web", Controller: new(true)}}
	}
	for name, tc := range map[string]struct {
		predecessor, successor []edit
		want                   serving.Level
	}{
		"the replacement starts":             {[]edit{ended(201)}, nil, serving.Down},
		"the replacement has just got ready": {[]edit{ended(201)}, []edit{ready(59)}, serving.Down},
		"the replacement has stayed ready":   {[]edit{ended(201)}, []edit{ready(60)}, serving.Up},
		"a Pod ended long before":            {[]edit{ended(900)}, nil, serving.Starting},
		"a Pod has ended since":              {[]edit{ended(100)}, []edit{ready(5)}, serving.Up},
		"a deploy has followed the crash":    {[]edit{ended(201), of("earlier")}, nil, serving.Starting},
		"the earlier Pod was deleted":        {[]edit{ended(201), stopping(180)}, nil, serving.Starting},
		"a long initialization":              {nil, []edit{initializing(120)}, serving.Starting},
		"the same in a StatefulSet":          {nil, []edit{ofStatefulSet, initializing(120)}, serving.Down},
		"a short one in a StatefulSet":       {nil, []edit{ofStatefulSet, initializing(119)}, serving.Starting},
	} {
		var exits freshness.Exits
		if earlier := object(1000, append(tc.predecessor, neverRestarts)...); freshness.EndedByExit(earlier) {
			exits.Add(earlier)
		}
		pods := []freshness.Pod{pod(200, append(tc.successor, neverRestarts)...)}
		exits.MarkSuccessors(pods)
		if got := serving.Of(serving.Workload{Replicas: 1}, pods, now); got != tc.want {
			t.Errorf("%s: got level %d, want %d", name, got, tc.want)
		}
	}
}

func TestEachExitHasOneSuccessor(t *testing.T) {
	type life struct{ createdAgo, endedAgo int }
	for name, tc := range map[string]struct {
		ended      []life
		createdAgo []int
		want       []bool
	}{
		"a rollout goes on":               {[]life{{310, 300}}, []int{290, 300}, []bool{false, true}},
		"the first successor ended too":   {[]life{{320, 310}, {310, 300}}, []int{300, 290}, []bool{true, false}},
		"the controller is slow":          {[]life{{310, 300}, {310, 300}}, []int{290, 280, 270}, []bool{true, true, false}},
		"a Pod came just before the exit": {[]life{{310, 300}}, []int{301, 299, 290}, []bool{true, true, false}},
		"a Pod ended at once":             {[]life{{301, 300}}, []int{290}, []bool{true}},
	} {
		var exits freshness.Exits
		for _, l := range tc.ended {
			exits.Add(object(l.createdAgo, ended(l.endedAgo), neverRestarts))
		}
		var pods []freshness.Pod
		for _, age := range tc.createdAgo {
			pods = append(pods, pod(age, neverRestarts))
		}
		exits.MarkSuccessors(pods)
		for i, want := range tc.want {
			if pods[i].FollowsExit != want {
				t.Errorf("%s: FollowsExit of Pod %d is %v", name, i, !want)
			}
		}
	}
}

func TestAPodThatEndsWithinItsFirstSecondHidesNoOutageAndCausesNoFalseAlarm(t *testing.T) {
	for name, tc := range map[string]struct {
		pods []freshness.Pod
		want serving.Level
	}{
		"its successor never starts": {[]freshness.Pod{pod(30, neverRestarts)}, serving.Down},
		"a sibling serves":           {[]freshness.Pod{pod(30, neverRestarts), pod(30, neverRestarts, ready(20))}, serving.Up},
	} {
		var exits freshness.Exits
		exits.Add(object(30, ended(30), neverRestarts))
		exits.MarkSuccessors(tc.pods)
		if got := serving.Of(serving.Workload{Replicas: int32(len(tc.pods))}, tc.pods, now); got != tc.want {
			t.Errorf("%s: got level %d, want %d", name, got, tc.want)
		}
	}
}

func TestAWorkloadServesIfMorePodsAreReadyThanHaveEnded(t *testing.T) {
	young := func(edits ...edit) freshness.Pod { return pod(300, append(edits, neverRestarts)...) }
	type pods = []freshness.Pod
	for name, tc := range map[string]struct {
		pods     pods
		minReady time.Duration
		want     bool
	}{
		"three are ready":              {pods{young(ready(30)), young(ready(20)), young(ready(10))}, 0, true},
		"both may be successors":       {pods{young(ready(30)), young(ready(20)), young()}, 0, false},
		"the third is shutting down":   {pods{young(ready(10)), young(ready(20)), young(ready(30), stopping(5))}, 0, false},
		"the third is between crashes": {pods{young(ready(10)), young(ready(20)), young(ready(30), crashedAfter(5))}, 0, false},
		"each has been ready for long": {pods{young(ready(15)), young(ready(20)), young(ready(30))}, 15 * time.Second, true},
		"the third has just got ready": {pods{young(ready(10)), young(ready(20)), young(ready(30))}, 15 * time.Second, false},
	} {
		var exits freshness.Exits
		for range 2 {
			exits.Add(object(400, ended(301), neverRestarts))
		}
		exits.MarkSuccessors(tc.pods)
		if got := serving.For(serving.Workload{}.State, tc.pods, now, tc.minReady); got != tc.want {
			t.Errorf("%s: serves is %v", name, got)
		}
	}
}
