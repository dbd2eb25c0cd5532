package workload_test

import (
	"errors"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// A test cannot make a cache lag, so it changes the object in the API server after the cache was filled.
func TestAnOutdatedCachedWorkloadIsStampedIfNoCheckedFieldChanged(t *testing.T) {
	const stamp = "2026-08-06T12:00:00.123456789Z"
	for name, tc := range map[string]struct {
		change func(*appsv1.Deployment)
		want   error
	}{
		"nothing": {change: func(*appsv1.Deployment) {}},
		"a count in the status that changes no decision": {
			change: func(d *appsv1.Deployment) { d.Status.Conditions = []appsv1.DeploymentCondition{{Type: "Available"}} },
		},
		"an annotation": {change: func(d *appsv1.Deployment) { d.Annotations = map[string]string{"team": "web"} }},
		"a label, by which policies select": {
			change: func(d *appsv1.Deployment) { d.Labels = map[string]string{"app": "other"} }, want: workload.ErrWorkloadChanged,
		},
		"the spec": {change: func(d *appsv1.Deployment) { d.Generation++ }, want: workload.ErrWorkloadChanged},
		"a Pod was lost": {
			change: func(d *appsv1.Deployment) { d.Status.AvailableReplicas = 0 }, want: workload.ErrWorkloadChanged,
		},
	} {
		t.Run(name, func(t *testing.T) {
			labels := map[string]string{"app": "web"}
			object := &appsv1.Deployment{
				Namespace: "shop", Name: "web", UID: "1", Generation: 3, Labels: labels,
				Spec: appsv1.DeploymentSpec{
					Selector: &metav1.LabelSelector{MatchLabels: labels},
					Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{
						Labels: labels, Annotations: map[string]string{"prometheus.io/scrape": "true"},
					}},
				},
				Status: appsv1.DeploymentStatus{
					ObservedGeneration: 3, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1,
				},
			}
			live := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).WithObjects(object).Build()
			stored := &appsv1.Deployment{}
			if err := live.Get(t.Context(), client.ObjectKeyFromObject(object), stored); err != nil {
				t.Fatal(err)
			}
			c := &workload.Client{Live: live, Writer: live}
			checked := cached(t, stored.DeepCopy())

			tc.change(stored)
			status := stored.Status
			if err := live.Update(t.Context(), stored); err != nil {
				t.Fatal(err)
			}
			stored.Status = status
			if err := live.Status().Update(t.Context(), stored); err != nil {
				t.Fatal(err)
			}
			if err := c.Stamp(t.Context(), checked, stamp); !errors.Is(err, tc.want) {
				t.Fatalf("got error %v, want %v", err, tc.want)
			}
			if err := live.Get(t.Context(), client.ObjectKeyFromObject(object), stored); err != nil {
				t.Fatal(err)
			}
			annotations := stored.Spec.Template.Annotations
			if stamped := annotations[v1alpha1.RestartedAtAnnotation] == stamp; stamped != (tc.want == nil) {
				t.Errorf("the template has the annotations %v after %v", annotations, tc.want)
			}
			if annotations["prometheus.io/scrape"] != "true" {
				t.Errorf("the template has the annotations %v: another one was lost", annotations)
			}
		})
	}
}

func TestStampRecordsTheValueThatItOverwrites(t *testing.T) {
	const own = "2026-08-06T12:00:00.5Z"
	for current, recorded := range map[string]bool{"2020-01-01T00:00:00Z": true, "2020-01-01T00:00:00.5Z": false} {
		object := &appsv1.Deployment{Namespace: "shop", Name: "web", UID: "1", Generation: 3}
		object.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: current}
		server := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).WithObjects(object).Build()
		key := []byte("key")
		workloads := &workload.Client{Live: server, Writer: server, SigningKey: func() []byte { return key }}
		for _, stamp := range []string{"2026-08-06T11:00:00.5Z", own} {
			live, _ := workload.Of(object)
			if err := errors.Join(workloads.Stamp(t.Context(), live, stamp),
				server.Get(t.Context(), client.ObjectKeyFromObject(object), object)); err != nil {
				t.Fatal(err)
			}
		}
		record := restartannotation.OverwrittenFrom(object.Annotations)
		if got := record.Has(current) && record.By == own && record.Verify(key, "shop/Deployment/web"); got != recorded {
			t.Errorf("after %s the record is %+v", current, record)
		}
	}
}
