package scan

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func asStatefulSet(strategy appsv1.StatefulSetUpdateStrategy) edit {
	return func(f *fixture) {
		f.target = func(d *appsv1.Deployment) client.Object {
			return &appsv1.StatefulSet{
				ObjectMeta: d.ObjectMeta, Spec: appsv1.StatefulSetSpec{Replicas: new(int32(2)), Template: d.Spec.Template, UpdateStrategy: strategy},
				Status: appsv1.StatefulSetStatus{
					Replicas: 2, ReadyReplicas: 2, AvailableReplicas: 2, UpdatedReplicas: 1, CurrentRevision: "1", UpdateRevision: "2",
				},
			}
		}
	}
}

func asArgoRollout(f *fixture) {
	f.target = func(d *appsv1.Deployment) client.Object {
		r := &workload.Rollout{}
		r.ObjectMeta = d.ObjectMeta
		r.Spec.Template.PodTemplateSpec = d.Spec.Template
		return r
	}
}

func behindWorkloadRef(f *fixture) {
	r := &workload.Rollout{}
	r.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: "front", UID: "front"}
	r.Spec.WorkloadRef.Kind = "Deployment"
	r.Spec.WorkloadRef.Name = "web"
	f.others = append(f.others, r)
}

func underClusterPolicy(stage string) edit {
	return func(f *fixture) {
		f.policy = nil
		f.cluster = &v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{
			NamespaceSelector: metav1.LabelSelector{MatchLabels: map[string]string{"stage": stage}}, Discovery: &v1alpha1.Discovery{},
		}}
	}
}

func TestWhatWouldRestartThePodsOfEachKindAndPolicy(t *testing.T) {
	onDelete := asStatefulSet(appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType})
	partitioned := asStatefulSet(appsv1.StatefulSetUpdateStrategy{
		Type: appsv1.RollingUpdateStatefulSetStrategyType, RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(1))},
	})
	single := func(f *fixture) {
		ofTwo := f.target
		f.target = func(d *appsv1.Deployment) client.Object {
			set := ofTwo(d).(*appsv1.StatefulSet)
			set.Spec.Replicas = new(int32(1))
			return set
		}
	}
	unready := func(f *fixture) {
		f.pod.Status.Conditions = append(f.pod.Status.Conditions, corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse})
	}
	followsRollouts := func(f *fixture) { f.policy.Spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout} }
	for name, tc := range map[string]struct {
		edits         []edit
		summary, next string
	}{
		"OnDelete":                       {[]edit{managed, onDelete, single}, "nothing: its update strategy is OnDelete", "somebody has to delete the old Pods"},
		"OnDelete without a policy":      {[]edit{onDelete, single}, "nothing: its update strategy is OnDelete", "delete the Pods of statefulset/web"},
		"that with a missing Pod":        {[]edit{onDelete}, "nothing: its update strategy is OnDelete", "keep the ready Pods"},
		"a partition after its restart":  {[]edit{managed, restartedByKick, scheduled(100), partitioned}, "nothing: its rolling update partition excludes some Pods", "somebody has to lower the partition"},
		"a Rollout that no policy lists": {[]edit{managed, asArgoRollout}, "nothing: KICK does not manage it", "kubectl argo rollouts restart web -n shop"},
		"a managed Rollout that is down": {[]edit{managed, asArgoRollout, followsRollouts, unready}, "KICK", "kubectl kick explain rollout/web"},
		"behind a workloadRef":           {[]edit{managed, behindWorkloadRef}, "nothing: a restart would start a release of rollout/front", "somebody has to delete the old Pods"},
		"a cluster policy":               {[]edit{managed, underClusterPolicy("prod")}, "KICK", "kubectl kick wait secret/db"},
		"one for other namespaces":       {[]edit{managed, underClusterPolicy("test")}, "nothing: KICK does not manage it", "kubectl rollout restart"},
	} {
		report := newFixture(tc.edits...).check()
		consumer := report.Sources[0].Consumers[0]
		if consumer.State != Old || consumer.Restart.short() != tc.summary || !strings.HasPrefix(nextOf(report), tc.next) {
			t.Errorf("%s: %s, restarted by %q, next %q", name, consumer.State, consumer.Restart.short(), report.Next)
		}
	}
}
