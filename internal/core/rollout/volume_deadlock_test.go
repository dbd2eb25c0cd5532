package rollout_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestVolumeDeadlockWarning(t *testing.T) {
	rolling := func(unavailable intstr.IntOrString) appsv1.DeploymentStrategy {
		return appsv1.DeploymentStrategy{RollingUpdate: &appsv1.RollingUpdateDeployment{MaxUnavailable: &unavailable}}
	}
	for name, test := range map[string]struct {
		replicas int32
		strategy appsv1.DeploymentStrategy
		mode     corev1.PersistentVolumeAccessMode
		warned   bool
	}{
		"of one node, with the old Pod running until the new one is ready": {1, rolling(intstr.FromString("25%")), corev1.ReadWriteOnce, true},
		"of one Pod":                         {1, rolling(intstr.FromInt32(0)), corev1.ReadWriteOncePod, true},
		"not where the old Pod may go first": {1, rolling(intstr.FromInt32(1)), corev1.ReadWriteOnce, false},
		"not with strategy Recreate": {
			1, appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}, corev1.ReadWriteOnce, false,
		},
		"not of many nodes":                  {1, rolling(intstr.FromInt32(0)), corev1.ReadWriteMany, false},
		"not of a workload without replicas": {0, rolling(intstr.FromInt32(0)), corev1.ReadWriteOnce, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(test.replicas), Strategy: test.strategy}}
			w.Spec.Template.Spec.Volumes = []corev1.Volume{{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}
			claim := corev1.PersistentVolumeClaim{
				Name: "data",
				Spec: corev1.PersistentVolumeClaimSpec{AccessModes: []corev1.PersistentVolumeAccessMode{test.mode}},
			}
			got := rollout.VolumeDeadlockWarning(w, []corev1.PersistentVolumeClaim{claim})
			if warned := strings.Contains(got, "data is "+string(test.mode)); warned != test.warned {
				t.Errorf("got %q", got)
			}
		})
	}
}
