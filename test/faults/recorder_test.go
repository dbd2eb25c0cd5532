//go:build cluster

package faults

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// recorder records every version of workloads and Pods, in the order in which the API server stored them.
type recorder struct {
	mu sync.Mutex
	// stamps are the values of the restartedAt annotation that each workload had, by kind, namespace and name.
	stamps map[string][]string
	// creationVersions holds the resourceVersion at which each Pod was created.
	creationVersions map[types.UID]string
	// failed is why a watch has ended before its time.
	failed error
}

// newRecorder watches from now on; workloads that exist are taken to have no restartedAt annotation.
func newRecorder(t *testing.T) *recorder {
	t.Helper()
	clients, err := kubernetes.NewForConfig(bed.RESTConfig())
	must(t, err)
	w := &recorder{stamps: map[string][]string{}, creationVersions: map[types.UID]string{}}
	apps := clients.AppsV1()
	all := metav1.NamespaceAll
	one := metav1.ListOptions{Limit: 1}
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	t.Cleanup(func() { cancel(); watching.Wait() })
	follow := func(list func() (metav1.ListInterface, error), open func(context.Context, metav1.ListOptions) (watch.Interface, error)) {
		first, err := list()
		must(t, err)
		watcher, err := watchtools.NewRetryWatcherWithContext(ctx, first.GetResourceVersion(), &cache.ListWatch{WatchFuncWithContext: open})
		must(t, err)
		watching.Go(func() { w.follow(ctx, watcher) })
	}
	follow(func() (metav1.ListInterface, error) { return apps.Deployments(all).List(ctx, one) }, apps.Deployments(all).Watch)
	follow(func() (metav1.ListInterface, error) { return apps.StatefulSets(all).List(ctx, one) }, apps.StatefulSets(all).Watch)
	follow(func() (metav1.ListInterface, error) { return apps.DaemonSets(all).List(ctx, one) }, apps.DaemonSets(all).Watch)
	follow(func() (metav1.ListInterface, error) { return clients.CoreV1().Pods(all).List(ctx, one) }, clients.CoreV1().Pods(all).Watch)
	return w
}

func (r *recorder) follow(ctx context.Context, watcher *watchtools.RetryWatcher) {
	for event := range watcher.ResultChan() {
		r.observe(event)
	}
	if ctx.Err() == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failed = fmt.Errorf("a watch of the recorder has ended")
	}
}

func (r *recorder) observe(event watch.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if event.Type == watch.Error {
		r.failed = fmt.Errorf("a watch of the recorder fails: %+v", event.Object)
		return
	}
	if pod, ok := event.Object.(*corev1.Pod); ok {
		if event.Type == watch.Added {
			r.creationVersions[pod.UID] = pod.ResourceVersion
		}
		return
	}
	r.observeWorkload(event.Object)
}

func (r *recorder) observeWorkload(object runtime.Object) {
	seen, ok := object.(client.Object)
	if !ok {
		return
	}
	wrapped, ok := workload.Of(seen)
	if !ok {
		return
	}
	key := fmt.Sprintf("%s %s/%s", wrapped.TargetRef().Kind, seen.GetNamespace(), seen.GetName())
	had := r.stamps[key]
	stamp := wrapped.Stamp()
	isNew := len(had) == 0 || had[len(had)-1] != stamp
	if stamp != "" && isNew {
		r.stamps[key] = append(had, stamp)
	}
}

// stamped counts the restarts of a workload.
func (r *recorder) stamped(c consumer) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.stamps[c.String()])
}

// broken reports why the recorder may have missed something, if so.
func (r *recorder) broken() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failed
}

// edit is the last write of a source: its version, and its second on the API server's clock.
type edit struct {
	version string
	second  time.Time
}

// upToDate returns an error unless the containers of a Pod provably started after an edit. The proof is that the Pod was created after the
// edit, in the order of the API server's versions, or that its containers started in a later second.
func (r *recorder) upToDate(pod *corev1.Pod, last edit) error {
	r.mu.Lock()
	creationVersion := r.creationVersions[pod.UID]
	r.mu.Unlock()
	if creationVersion != "" {
		if order, err := resourceversion.CompareResourceVersion(creationVersion, last.version); err != nil || order > 0 {
			return err
		}
	}
	for _, status := range pod.Status.ContainerStatuses {
		if status.State.Running == nil || !status.State.Running.StartedAt.After(last.second) {
			return fmt.Errorf("pod %s/%s was created at version %q and runs %+v; the source was written at version %s in the second %s",
				pod.Namespace, pod.Name, creationVersion, status.State, last.version, last.second.Format(time.RFC3339))
		}
	}
	if len(pod.Status.ContainerStatuses) == 0 {
		return fmt.Errorf("pod %s/%s has not started", pod.Namespace, pod.Name)
	}
	return nil
}

// lastWrite is the newest time in the managed fields of an object that was just written.
func lastWrite(object client.Object) time.Time {
	var last time.Time
	for _, entry := range object.GetManagedFields() {
		if entry.Time != nil && entry.Time.After(last) {
			last = entry.Time.Time
		}
	}
	return last
}
