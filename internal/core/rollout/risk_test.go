package rollout_test

import (
	"testing"

	"github.com/google/go-cmp/cmp/cmpopts"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// besideRisk leaves out the fields that do not depend on the progress of a rollout.
var besideRisk = cmpopts.IgnoreFields(rollout.State{}, "Replicas", "Surges")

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
