package controllers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	testingclock "k8s.io/utils/clock/testing"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/budget"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// fixture is a namespace with Deployments that consume one Secret, on an API server that can reject calls and lose responses.
type fixture struct {
	*Controllers
	t     *testing.T
	clock *testingclock.FakeClock
	// failBefore runs before each call of KICK, and failAfter after it. Both get the call and the name of the Deployment or Secret.
	failBefore, failAfter func(call, name string) error
	// calls counts the calls of KICK.
	calls map[string]int
	// client is the test's own. Its calls are neither counted nor rejected.
	client   client.WithWatch
	recorder *events.FakeRecorder
	registry *prometheus.Registry
}

// The calls that the fixture counts.
const (
	toStamp         = "stamp"
	toRecord        = "record"
	toListPods      = "list Pods"
	toListWorkloads = "list workloads"
	toRead          = "read a Secret"
)

var db = secretKey("db")

func secretKey(name string) source.Key {
	return source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: name}
}

var startTime = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func newFixture(t *testing.T, limit int, names ...string) *fixture {
	t.Helper()
	f := &fixture{t: t, clock: testingclock.NewFakeClock(startTime.Add(time.Hour)), calls: map[string]int{}}
	f.failBefore = noError
	f.failAfter = noError
	objects := []client.Object{
		&corev1.Secret{Namespace: "shop", Name: "db", CreationTimestamp: metav1.NewTime(startTime)},
		&v1alpha1.KickPolicy{Namespace: "shop", Name: "all"},
	}
	for _, name := range names {
		objects = append(objects, consumerWithPod(name)...)
	}
	builder := fake.NewClientBuilder().WithScheme(NewScheme()).WithObjects(objects...).
		WithStatusSubresource(&v1alpha1.KickRequest{}, &v1alpha1.KickPolicy{}).WithReturnManagedFields()
	f.client = builder.Build()
	f.becomeLeader(limit)
	return f
}

func noError(string, string) error { return nil }

// failEach makes one kind of call fail.
func failEach(failing string, err error) func(string, string) error {
	return func(call, _ string) error {
		if call == failing {
			return err
		}
		return nil
	}
}

func (f *fixture) call(call, name string, do func() error) error {
	f.calls[call]++
	if err := f.failBefore(call, name); err != nil {
		return err
	}
	return cmp.Or(do(), f.failAfter(call, name))
}

// becomeLeader starts a new leader with empty in-memory state.
func (f *fixture) becomeLeader(limit int) {
	f.t.Helper()
	f.startStandby(limit)
	f.BecomeLeader()
}

// startStandby starts a replica that has yet to win the election.
func (f *fixture) startStandby(limit int) {
	f.t.Helper()
	c := interceptor.NewClient(f.client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			do := func() error { return c.Get(ctx, key, object, options...) }
			if _, secret := object.(*corev1.Secret); secret && key.Namespace == "shop" {
				return f.call(toRead, key.Name, do)
			}
			return do()
		},
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			return f.call(toStamp, object.GetName(), func() error { return c.Patch(ctx, object, patch, options...) })
		},
		SubResourceUpdate: func(ctx context.Context, c client.Client, _ string, object client.Object, options ...client.SubResourceUpdateOption) error {
			return f.call(toRecord, object.(*v1alpha1.KickRequest).Spec.TargetRef.Name, func() error { return c.Status().Update(ctx, object, options...) })
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			do := func() error { return c.List(ctx, list, options...) }
			switch list.(type) {
			case *corev1.PodList:
				name, _ := (&client.ListOptions{}).ApplyOptions(options).LabelSelector.RequiresExactMatch("app")
				return f.call(toListPods, name, do)
			case *corev1.SecretList:
				if raw := (&client.ListOptions{}).ApplyOptions(options).Raw; raw != nil && raw.ResourceVersionMatch != "" {
					return apierrors.NewResourceExpired("the fake client has no earlier versions")
				}
				return do()
			case *appsv1.DeploymentList:
				return f.call(toListWorkloads, "", do)
			default:
				return do()
			}
		},
	})
	f.registry = prometheus.NewRegistry()
	f.recorder = events.NewFakeRecorder(100)
	cluster := Cluster{Client: c, Live: c, Budgets: budget.Reader{Client: c}, Recorder: f.recorder, Registry: f.registry, Clock: f.clock}
	f.Controllers = New(cluster, Options{
		Namespace: "kick-system", Sources: c, RequestTTL: time.Hour, Workers: 1, MaxConcurrentRestarts: limit, Clock: servertime.New(f.clock),
	})
	f.must(f.Ledger.Load(f.t.Context()))
}

// change records a change of the Secret at the current time.
func (f *fixture) change() {
	f.t.Helper()
	record := sourcerecord.Record{ResourceVersion: get(f, "db", &corev1.Secret{}).ResourceVersion, ChangedAt: f.clock.Now(), CreatedAt: startTime, Fingerprint: []byte{1}}
	f.must(f.Ledger.Put(f.t.Context(), db, f.Ledger.Get(db), record))
}

func consumerWithPod(name string) []client.Object {
	labels := map[string]string{"app": name}
	pod := map[string]string{"app": name, appsv1.DefaultDeploymentUniqueLabelKey: "1"}
	started := metav1.NewTime(startTime)
	return []client.Object{
		&appsv1.Deployment{
			Namespace: "shop", Name: name, UID: types.UID(name), Generation: 1, CreationTimestamp: started,
			Spec: appsv1.DeploymentSpec{
				Replicas: ptr.To[int32](1), Selector: &metav1.LabelSelector{MatchLabels: labels},
				Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: readerOfDB()},
			},
			Status: appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1},
		},
		&appsv1.ReplicaSet{
			Namespace: "shop", Name: name + "-1", UID: types.UID(name + "-1"), Labels: pod, CreationTimestamp: started,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: name, UID: types.UID(name), Controller: new(true)}},
			Spec:            appsv1.ReplicaSetSpec{Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: pod}, Spec: readerOfDB()}},
		},
		&corev1.Pod{
			Namespace: "shop", Name: name + "-1-x", Labels: pod, CreationTimestamp: started,
			OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: name + "-1", UID: types.UID(name + "-1"), Controller: new(true)}},
			Spec:            readerOfDB(),
			Status: corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &started, ContainerStatuses: []corev1.ContainerStatus{{
				Name: "app", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: started}},
			}}},
		},
		&v1alpha1.KickRequest{
			Namespace: "shop", Name: request.Name(v1alpha1.Deployment, name), UID: types.UID("request-" + name),
			Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{
				APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: name, UID: types.UID(name),
			}},
		},
	}
}

func readerOfDB() corev1.PodSpec {
	return corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{{
		SecretRef: &corev1.SecretEnvSource{Name: "db"},
	}}}}}
}

// try reconciles a workload.
func (f *fixture) try(name string) error {
	_, err := f.Restarts.Reconciler.Reconcile(f.t.Context(), workload.Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: name})
	return err
}

// decide reconciles a workload and returns the reason that its request shows then.
func (f *fixture) decide(name string) string {
	f.t.Helper()
	f.must(f.try(name))
	kickRequest := get(f, request.Name(v1alpha1.Deployment, name), &v1alpha1.KickRequest{})
	return meta.FindStatusCondition(kickRequest.Status.Conditions, v1alpha1.ConditionReady).Reason
}

func (f *fixture) deployment(name string) *appsv1.Deployment {
	return get(f, name, &appsv1.Deployment{})
}

func get[T client.Object](f *fixture, name string, object T) T {
	f.t.Helper()
	f.must(f.client.Get(f.t.Context(), types.NamespacedName{Namespace: "shop", Name: name}, object))
	return object
}

func (f *fixture) must(errs ...error) {
	f.t.Helper()
	if err := errors.Join(errs...); err != nil {
		f.t.Fatal(err) // The test cannot continue.
	}
}

// observe reconciles a source.
func (f *fixture) observe(key source.Key) error {
	_, err := f.Changes.Reconciler.Reconcile(f.t.Context(), key)
	return err
}

// queueOf returns an empty queue that the Enqueuer of a controller feeds.
func queueOf[K comparable](f *fixture, loop queue.Loop[K]) queue.Queue[K] {
	q := workqueue.NewTypedRateLimitingQueue(queue.RateLimiter[K]())
	f.t.Cleanup(q.ShutDown)
	if loop.Enqueuer != nil {
		f.must(loop.Enqueuer.Start(f.t.Context(), q))
	}
	return q
}

// stamped lists the Deployments that have a stamp.
func (f *fixture) stamped(names ...string) []string {
	f.t.Helper()
	return slices.DeleteFunc(names, func(name string) bool {
		return f.deployment(name).Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation] == ""
	})
}

func (f *fixture) advance(d time.Duration) { f.clock.SetTime(f.clock.Now().Add(d)) }

var errForbidden = apierrors.NewForbidden(schema.GroupResource{Group: "apps", Resource: "deployments"}, "web", errors.New("no"))

// rollOut has the Pods of a workload replaced at once.
func (f *fixture) rollOut(name string) {
	f.t.Helper()
	d := f.deployment(name)
	set := get(f, name+"-1", &appsv1.ReplicaSet{})
	set.ResourceVersion = ""
	f.must(f.client.Delete(f.t.Context(), set))
	set.Spec.Template.Annotations = d.Spec.Template.Annotations
	set.CreationTimestamp = metav1.NewTime(f.clock.Now().Truncate(time.Second))
	f.must(f.client.Create(f.t.Context(), set))
	pod := get(f, name+"-1-x", &corev1.Pod{})
	f.must(f.client.Delete(f.t.Context(), pod))
	started := metav1.NewTime(f.clock.Now().Truncate(time.Second).Add(time.Second))
	pod.ResourceVersion = ""
	pod.CreationTimestamp = started
	pod.Status.StartTime = &started
	pod.Status.ContainerStatuses[0].State.Running.StartedAt = started
	f.must(f.client.Create(f.t.Context(), pod))
}
