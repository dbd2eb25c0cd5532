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
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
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
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// fixture is a namespace with Deployments that consume one Secret, on an API server that refuses calls and loses answers.
type fixture struct {
	*Controllers
	t     *testing.T
	clock *testingclock.FakeClock
	// failBefore is asked before each call of KICK, and lose after it. Both get the call and the name of the Deployment or Secret.
	failBefore, failAfter func(call, name string) error
	// calls counts the calls of KICK.
	calls map[string]int
	// client is the test's own. Its calls are neither counted nor refused.
	client   client.WithWatch
	recorder *events.FakeRecorder
	registry *prometheus.Registry
}

// The calls that a shop knows.
const (
	toStamp         = "stamp"
	toRecord        = "record"
	toListPods      = "list Pods"
	toListWorkloads = "list workloads"
	toRead          = "read a Secret"
)

var db = secretKey("db")

func secretKey(name string) source.Key {
	return source.Key{Namespace: "shop", Source: sourceref.Source{Kind: v1alpha1.Secret, Name: name}}
}

var startTime = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func newFixture(t *testing.T, limit int, names ...string) *fixture {
	t.Helper()
	s := &fixture{t: t, clock: testingclock.NewFakeClock(startTime.Add(time.Hour)), calls: map[string]int{}}
	s.failBefore = noError
	s.failAfter = noError
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, coordinationv1.AddToScheme, policyv1.AddToScheme, v1alpha1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	objects := []client.Object{
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db", CreationTimestamp: metav1.NewTime(startTime)}},
		&v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "all"}},
	}
	for _, name := range names {
		objects = append(objects, consumerWithPod(name)...)
	}
	builder := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithStatusSubresource(&v1alpha1.KickRequest{}, &v1alpha1.KickPolicy{}).
		WithReturnManagedFields()
	s.client = builder.Build()
	s.becomeLeader(limit)
	return s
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

func (s *fixture) call(call, name string, do func() error) error {
	s.calls[call]++
	if err := s.failBefore(call, name); err != nil {
		return err
	}
	return cmp.Or(do(), s.failAfter(call, name))
}

// becomeLeader has a process take over that remembers nothing.
func (s *fixture) becomeLeader(limit int) {
	s.t.Helper()
	c := interceptor.NewClient(s.client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			do := func() error { return c.Get(ctx, key, object, options...) }
			if _, secret := object.(*corev1.Secret); secret && key.Namespace == "shop" {
				return s.call(toRead, key.Name, do)
			}
			return do()
		},
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			return s.call(toStamp, object.GetName(), func() error { return c.Patch(ctx, object, patch, options...) })
		},
		SubResourceUpdate: func(ctx context.Context, c client.Client, _ string, object client.Object, options ...client.SubResourceUpdateOption) error {
			return s.call(toRecord, object.(*v1alpha1.KickRequest).Spec.TargetRef.Name, func() error { return c.Status().Update(ctx, object, options...) })
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			do := func() error { return c.List(ctx, list, options...) }
			switch list.(type) {
			case *corev1.PodList:
				name, _ := (&client.ListOptions{}).ApplyOptions(options).LabelSelector.RequiresExactMatch("app")
				return s.call(toListPods, name, do)
			case *appsv1.DeploymentList:
				return s.call(toListWorkloads, "", do)
			default:
				return do()
			}
		},
	})
	s.registry = prometheus.NewRegistry()
	s.recorder = events.NewFakeRecorder(100)
	cluster := Cluster{Client: c, Live: c, Budgets: budget.Reader{Client: c}, Recorder: s.recorder, Registry: s.registry, Clock: s.clock}
	s.Controllers = New(cluster, Options{
		Namespace: "kick-system", Sources: c, RequestTTL: time.Hour, Workers: 1, MaxConcurrentRestarts: limit, Clock: servertime.New(s.clock),
	})
	s.must(s.Ledger.Load(s.t.Context()))
}

// change puts a change of the Secret on record, as of now.
func (s *fixture) change() {
	s.t.Helper()
	record := sourcerecord.Record{ResourceVersion: get(s, "db", &corev1.Secret{}).ResourceVersion, ChangedAt: s.clock.Now(), CreatedAt: startTime, Fingerprint: []byte{1}}
	s.must(s.Ledger.Put(s.t.Context(), db, s.Ledger.Get(db), record))
}

func consumerWithPod(name string) []client.Object {
	labels := map[string]string{"app": name}
	pod := map[string]string{"app": name, appsv1.DefaultDeploymentUniqueLabelKey: "1"}
	started := metav1.NewTime(startTime)
	return []client.Object{
		&appsv1.Deployment{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name), Generation: 1, CreationTimestamp: started},
			Spec: appsv1.DeploymentSpec{
				Replicas: ptr.To[int32](1), Selector: &metav1.LabelSelector{MatchLabels: labels},
				Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: readerOfDB()},
			},
			Status: appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1},
		},
		&appsv1.ReplicaSet{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "shop", Name: name + "-1", UID: types.UID(name + "-1"), Labels: pod, CreationTimestamp: started,
				OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: name, UID: types.UID(name), Controller: new(true)}},
			},
			Spec: appsv1.ReplicaSetSpec{Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: pod}, Spec: readerOfDB()}},
		},
		&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "shop", Name: name + "-1-x", Labels: pod, CreationTimestamp: started,
				OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: name + "-1", UID: types.UID(name + "-1"), Controller: new(true)}},
			},
			Spec: readerOfDB(),
			Status: corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &started, ContainerStatuses: []corev1.ContainerStatus{{
				Name: "app", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: started}},
			}}},
		},
		&v1alpha1.KickRequest{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: request.Name(v1alpha1.Deployment, name), UID: types.UID("request-" + name)},
			Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{
				APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: name, UID: types.UID(name),
			}},
		},
	}
}

func readerOfDB() corev1.PodSpec {
	return corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{{
		SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "db"}},
	}}}}}
}

// try runs one pass over a workload.
func (s *fixture) try(name string) error {
	_, err := s.Restarts.Reconciler.Reconcile(s.t.Context(), workload.Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: name})
	return err
}

// decide runs one pass over a workload and returns the reason that its request shows then.
func (s *fixture) decide(name string) string {
	s.t.Helper()
	s.must(s.try(name))
	present := get(s, request.Name(v1alpha1.Deployment, name), &v1alpha1.KickRequest{})
	return meta.FindStatusCondition(present.Status.Conditions, v1alpha1.ConditionReady).Reason
}

func (s *fixture) deployment(name string) *appsv1.Deployment {
	return get(s, name, &appsv1.Deployment{})
}

func get[T client.Object](s *fixture, name string, object T) T {
	s.t.Helper()
	s.must(s.client.Get(s.t.Context(), types.NamespacedName{Namespace: "shop", Name: name}, object))
	return object
}

func (s *fixture) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err) // The story cannot go on.
	}
}

// observe runs one pass over a source.
func (s *fixture) observe(key source.Key) error {
	_, err := s.Changes.Reconciler.Reconcile(s.t.Context(), key)
	return err
}

// queueOf returns an empty queue that the waker of a controller feeds.
func queueOf[K comparable](s *fixture, loop queue.Loop[K]) queue.Queue[K] {
	q := workqueue.NewTypedRateLimitingQueue(queue.RateLimiter[K]())
	s.t.Cleanup(q.ShutDown)
	if loop.Enqueuer != nil {
		s.must(loop.Enqueuer.Start(s.t.Context(), q))
	}
	return q
}

// stamped lists the Deployments that carry a stamp.
func (s *fixture) stamped(names ...string) []string {
	s.t.Helper()
	return slices.DeleteFunc(names, func(name string) bool {
		return s.deployment(name).Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation] == ""
	})
}

func (s *fixture) advance(d time.Duration) { s.clock.SetTime(s.clock.Now().Add(d)) }

var errForbidden = apierrors.NewForbidden(schema.GroupResource{Group: "apps", Resource: "deployments"}, "web", errors.New("no"))

// rollOut has the Pods of a workload replaced at once.
func (s *fixture) rollOut(name string) {
	s.t.Helper()
	d := s.deployment(name)
	set := get(s, name+"-1", &appsv1.ReplicaSet{})
	set.ResourceVersion = ""
	s.must(s.client.Delete(s.t.Context(), set))
	set.Spec.Template.Annotations = d.Spec.Template.Annotations
	set.CreationTimestamp = metav1.NewTime(s.clock.Now().Truncate(time.Second))
	s.must(s.client.Create(s.t.Context(), set))
	pod := get(s, name+"-1-x", &corev1.Pod{})
	s.must(s.client.Delete(s.t.Context(), pod))
	started := metav1.NewTime(s.clock.Now().Truncate(time.Second).Add(time.Second))
	pod.ResourceVersion = ""
	pod.CreationTimestamp = started
	pod.Status.StartTime = &started
	pod.Status.ContainerStatuses[0].State.Running.StartedAt = started
	s.must(s.client.Create(s.t.Context(), pod))
}
