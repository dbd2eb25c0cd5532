package rollout_test

import (
	"testing"

	"github.com/google/go-cmp/cmp/cmpopts"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// ignoreStrategyFields leaves out the fields that do not depend on the progress of a rollout.
var ignoreStrategyFields = cmpopts.IgnoreFields(rollout.State{},
	"Replicas", "Surges", "MinAvailable", "GatedMinAvailable", "OnlyMissingPods", "ParallelPods", "OrderedReady")

func TestOnlyARollingDeploymentKeepsItsOldPodsServing(t *testing.T) {
	recreate := func(d *appsv1.Deployment) { d.Spec.Strategy.Type = appsv1.RecreateDeploymentStrategyType }
	for name, state := range map[string]rollout.State{
		"rolling":     rollout.OfDeployment(deployment(func(*appsv1.Deployment) {})),
		"recreated":   rollout.OfDeployment(deployment(recreate)),
		"StatefulSet": rollout.OfStatefulSet(statefulSet(func(*appsv1.StatefulSet) {})),
		"DaemonSet":   rollout.OfDaemonSet(daemonSet(func(*appsv1.DaemonSet) {})),
	} {
		if state.Surges != (name == "rolling") || state.Replicas != 3 {
			t.Errorf("%s: %+v", name, state)
		}
	}
}

func TestMinAvailable(t *testing.T) {
	pods := func(text string) *intstr.IntOrString { return new(intstr.Parse(text)) }
	ofDeployment := func(replicas int32, strategy appsv1.DeploymentStrategy) int32 {
		d := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: &replicas, Strategy: strategy}}
		return rollout.OfDeployment(d).MinAvailable
	}
	rolling := func(surge, unavailable string) appsv1.DeploymentStrategy {
		return appsv1.DeploymentStrategy{RollingUpdate: &appsv1.RollingUpdateDeployment{MaxSurge: pods(surge), MaxUnavailable: pods(unavailable)}}
	}
	ofDaemonSet := func(unavailable string) int32 {
		set := &appsv1.DaemonSet{Status: appsv1.DaemonSetStatus{DesiredNumberScheduled: 3}}
		set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateDaemonSet{MaxUnavailable: pods(unavailable)}
		return rollout.OfDaemonSet(set).MinAvailable
	}
	for name, tc := range map[string]struct{ got, want int32 }{
		"a quarter of three is none": {ofDeployment(3, rolling("25%", "25%")), 3},
		"a quarter of four is one":   {ofDeployment(4, rolling("25%", "25%")), 3},
		"two may go":                 {ofDeployment(3, rolling("1", "2")), 1},
		"without surge one has to":   {ofDeployment(3, rolling("0", "10%")), 2},
		"Recreate":                   {ofDeployment(3, appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}), 0},
		"a DaemonSet rounds up":      {ofDaemonSet("50%"), 1},
		"a DaemonSet that surges":    {ofDaemonSet("0"), 3},
		"a StatefulSet":              {rollout.OfStatefulSet(&appsv1.StatefulSet{}).MinAvailable, 0},
	} {
		if tc.got != tc.want {
			t.Errorf("%s: MinAvailable is %d, want %d", name, tc.got, tc.want)
		}
	}
}

func TestAnUnreadyPodDoesNotBlockAStatefulSetThatRecreatesItsPods(t *testing.T) {
	state := rollout.OfStatefulSet(statefulSet(func(set *appsv1.StatefulSet) {
		set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.RecreateStatefulSetStrategyType}
		set.Status.ReadyReplicas = 2
	}))
	if state.OrderedReady || state.MinAvailable != 0 || state.Message != "2 of 3 replicas are ready" {
		t.Errorf("got %+v", state)
	}
}

func TestAParallelStatefulSetKeepsToMaxUnavailableFrom137On(t *testing.T) {
	type strategy = appsv1.StatefulSetUpdateStrategy
	stored := func(pods string) strategy {
		return strategy{RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{MaxUnavailable: new(intstr.Parse(pods))}}
	}
	older := version.MajorMinor(1, 36)
	newer := version.MajorMinor(1, 37)
	for name, tc := range map[string]struct {
		server   *version.Version
		strategy strategy
		want     int32
	}{
		"1.37":                        {newer, stored("1"), 2},
		"1.36 ignores a stored value": {older, stored("1"), 0},
		"an unknown version":          {nil, stored("1"), 0},
		"a percentage rounds down":    {newer, stored("90%"), 1},
		"the default is one":          {newer, strategy{Type: appsv1.RollingUpdateStatefulSetStrategyType}, 2},
		"the feature is switched off": {newer, strategy{RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{}}, 0},
		"Recreate":                    {newer, strategy{Type: appsv1.RecreateStatefulSetStrategyType}, 0},
		"OnDelete":                    {newer, strategy{Type: appsv1.OnDeleteStatefulSetStrategyType}, 3},
	} {
		state := rollout.OfStatefulSet(statefulSet(func(set *appsv1.StatefulSet) {
			set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
			set.Spec.UpdateStrategy = tc.strategy
		}))
		if got := state.OnServer(tc.server).MinAvailable; got != tc.want {
			t.Errorf("%s: MinAvailable is %d, want %d", name, got, tc.want)
		}
	}
}
