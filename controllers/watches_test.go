package controllers

import (
	"cmp"
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/ledger"
)

// watchEvent is an event of a watch. A created object has no before, a deleted one no after.
type watchEvent struct {
	before, after client.Object
	initial       bool
}

func updated[T client.Object](object T, change func(T)) watchEvent {
	after := object.DeepCopyObject().(T)
	after.SetResourceVersion("1000")
	change(after)
	return watchEvent{before: object, after: after}
}

// queued counts the keys that an event puts into the queue of a controller.
func queued[K comparable](f *fixture, loop queue.Loop[K], e watchEvent) int {
	q := queueOf(f, loop)
	handle(f, loop, e, q)
	return q.Len()
}

// handle shows an event to the watches of a controller.
func handle[K comparable](f *fixture, loop queue.Loop[K], e watchEvent, q queue.Queue[K]) {
	object := cmp.Or(e.after, e.before)
	for _, watch := range loop.Watches {
		metadata, isSource := watch.Object.(*metav1.PartialObjectMetadata)
		switch {
		case reflect.TypeOf(watch.Object) != reflect.TypeOf(object), isSource && metadata.Kind != "Secret":
		case e.before == nil:
			watch.Handler.Create(f.t.Context(), event.CreateEvent{Object: object, IsInInitialList: e.initial}, q)
		case e.after == nil:
			watch.Handler.Delete(f.t.Context(), event.DeleteEvent{Object: object}, q)
		default:
			watch.Handler.Update(f.t.Context(), event.UpdateEvent{ObjectOld: e.before, ObjectNew: e.after}, q)
		}
	}
}

func TestEachEventQueuesTheKeysThatItConcerns(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.must(f.client.Create(t.Context(), &v1alpha1.KickNotification{Namespace: "shop", Name: "ops"}))
	secret := func(namespace, name string) client.Object {
		return &metav1.PartialObjectMetadata{Namespace: namespace, Name: name}
	}
	touched := func(object client.Object) watchEvent { return updated(object, func(client.Object) {}) }
	// An object that is recreated while the watch is down arrives as an update.
	recreated := func(object client.Object) watchEvent {
		return updated(object, func(o client.Object) { o.SetUID("another") })
	}
	owned := get(f, "deployment-web", &v1alpha1.KickRequest{})
	owned.OwnerReferences = []metav1.OwnerReference{{Name: "web"}}
	enters := func(phase v1alpha1.Phase) watchEvent {
		return updated(owned, func(r *v1alpha1.KickRequest) { r.Status.Phase = phase })
	}
	edited := func(change func(*appsv1.Deployment)) watchEvent {
		return updated(f.deployment("web"), func(d *appsv1.Deployment) {
			d.Generation++
			d.Status.ObservedGeneration = d.Generation // A template that is not observed yet is queued with a delay.
			change(d)
		})
	}
	type keys struct{ sources, workloads, policies, notifications int }
	for name, tc := range map[string]struct {
		watchEvent
		want keys
	}{
		"a consumed source is there at the start":        {watchEvent{after: secret("shop", "db"), initial: true}, keys{}},
		"a consumed source is created":                   {watchEvent{after: secret("shop", "db")}, keys{sources: 1, workloads: 1, policies: 1}},
		"a consumed source is written":                   {touched(secret("shop", "db")), keys{sources: 1}},
		"a Secret of the same name elsewhere is written": {touched(secret("bank", "db")), keys{}},
		"an unconsumed source is written":                {touched(secret("shop", "other")), keys{}},
		"an unconsumed source is deleted":                {watchEvent{before: secret("shop", "other")}, keys{sources: 1, policies: 1}},
		"the fingerprint key is there at the start":      {watchEvent{after: secret("kick-system", ledger.KeySecret), initial: true}, keys{sources: 1}},
		"the fingerprint key is written":                 {touched(secret("kick-system", ledger.KeySecret)), keys{sources: 1}},
		"a workload is written":                          {touched(f.deployment("web")), keys{workloads: 1}},
		"a workload is stamped": {edited(func(d *appsv1.Deployment) {
			d.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "now"}
			d.Annotations = map[string]string{"deployment.kubernetes.io/revision": "2"}
		}), keys{workloads: 1}},
		"a workload is annotated": {edited(func(d *appsv1.Deployment) { d.Annotations = map[string]string{"a": ""} }), keys{1, 1, 1, 0}},
		"its Pods are annotated": {
			edited(func(d *appsv1.Deployment) { d.Spec.Template.Annotations = map[string]string{"a": ""} }), keys{1, 1, 1, 0},
		},
		"its Pods lose their source":    {edited(func(d *appsv1.Deployment) { d.Spec.Template.Spec.Containers = nil }), keys{1, 1, 1, 0}},
		"a workload is recreated":       {recreated(f.deployment("web")), keys{sources: 1, workloads: 1, policies: 1}},
		"a policy is recreated":         {recreated(get(f, "all", &v1alpha1.KickPolicy{})), keys{sources: 1, workloads: 1, policies: 1}},
		"a request is recreated":        {recreated(owned), keys{workloads: 1}},
		"a request is orphaned":         {updated(owned, func(r *v1alpha1.KickRequest) { r.OwnerReferences = nil }), keys{workloads: 1}},
		"a request is deleted":          {watchEvent{before: owned}, keys{workloads: 1, notifications: 1}},
		"a request waits for the gate":  {enters(v1alpha1.PhaseWaitingForGate), keys{notifications: 1}},
		"a request waits for its owner": {enters(v1alpha1.PhaseWaitingForOwner), keys{workloads: 1, notifications: 1}},
		"a request waits for a sync":    {enters(v1alpha1.PhaseWaitingForApplicationSync), keys{workloads: 1, notifications: 1}},
	} {
		got := keys{queued(f, f.Changes, tc.watchEvent), queued(f, f.Restarts, tc.watchEvent), queued(f, f.Policies, tc.watchEvent), queued(f, f.Notifications, tc.watchEvent)}
		if got != tc.want {
			t.Errorf("%s: queued %+v, want %+v", name, got, tc.want)
		}
	}
	f.failBefore = failEach(toListWorkloads, errForbidden)
	if queued(f, f.Changes, touched(secret("shop", "other"))) != 1 {
		t.Error("a source is ignored although its consumers are unknown")
	}
}
