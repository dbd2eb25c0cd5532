package freshness_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestTheHealthOfAPod(t *testing.T) {
	exited := func(code int32) corev1.ContainerState {
		return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code, StartedAt: metav1.NewTime(at(5))}}
	}
	waiting := func(reason string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
	}
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at(10))}}
	ready := func(status corev1.ConditionStatus, since float64) corev1.PodCondition {
		return corev1.PodCondition{Type: corev1.PodReady, Status: status, LastTransitionTime: metav1.NewTime(at(since))}
	}
	starting := ready(corev1.ConditionFalse, 0)
	crashing := freshness.Health{StartedAt: at(5), Crashing: true, Failing: true}
	type containers = []corev1.ContainerStatus
	gated := ready(corev1.ConditionFalse, 40)
	gated.Reason = "ReadinessGatesNotReady"
	for name, tc := range map[string]struct {
		containers containers
		condition  corev1.PodCondition
		want       freshness.Health
	}{
		"it is being created":         {containers{{State: waiting("ContainerCreating")}}, starting, freshness.Health{}},
		"it starts":                   {containers{{State: running}}, starting, freshness.Health{StartedAt: at(10), ProbeFailingSince: at(10)}},
		"it is ready":                 {containers{{State: running, Ready: true}}, ready(corev1.ConditionTrue, 40), freshness.Health{StartedAt: at(10), ReadyAfter: 30 * time.Second, StableSince: at(40)}},
		"it has lost readiness":       {containers{{State: running}}, ready(corev1.ConditionFalse, 40), freshness.Health{StartedAt: at(10), Failing: true, ProbeFailingSince: at(40)}},
		"its node is down":            {containers{{State: running, Ready: true}}, ready(corev1.ConditionFalse, 40), freshness.Health{StartedAt: at(10), Failing: true, NodeLostAt: at(40)}},
		"a readiness gate is closed":  {containers{{State: running, Ready: true}}, gated, freshness.Health{StartedAt: at(10), Failing: true}},
		"it has just exited":          {containers{{State: exited(1)}}, starting, crashing},
		"it backs off":                {containers{{State: waiting("CrashLoopBackOff"), LastTerminationState: exited(0)}}, starting, crashing},
		"it runs between two crashes": {containers{{State: running, LastTerminationState: exited(1)}}, starting, freshness.Health{StartedAt: at(5), Crashing: true, Failing: true, ProbeFailingSince: at(5)}},
		"it has recovered":            {containers{{State: running, LastTerminationState: exited(1), Ready: true, RestartCount: 1}}, ready(corev1.ConditionTrue, 15), freshness.Health{StartedAt: at(5), ReadyAfter: 10 * time.Second, StableSince: at(15), Restarted: true}},
		"a key is missing":            {containers{{State: waiting("CreateContainerConfigError")}}, starting, freshness.Health{Failing: true}},
		"its image is missing":        {containers{{State: waiting("ImagePullBackOff")}}, starting, freshness.Health{CannotStart: true}},
		"its sidecar crashes without the missing image": {containers{{State: waiting("ErrImagePull")}, {Name: "side", State: exited(1)}}, starting, freshness.Health{CannotStart: true}},
		"no node fits": {nil, corev1.PodCondition{Type: corev1.PodScheduled, Reason: corev1.PodReasonUnschedulable}, freshness.Health{WaitsForNode: true}},
	} {
		pod, _ := freshness.PodOf(&corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: tc.containers, Conditions: []corev1.PodCondition{tc.condition}}})
		tc.want.StartupLimit = pod.StartupLimit // The tests of package serving have Pods with a spec.
		if pod.Health != tc.want {
			t.Errorf("%s: %+v, want %+v", name, pod.Health, tc.want)
		}
	}
}
