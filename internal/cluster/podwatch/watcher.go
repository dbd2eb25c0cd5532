// Package podwatch watches single Pods until they have terminated. KICK has no cache of Pods, and before Kubernetes 1.35 the status of a
// Deployment does not change when a terminating Pod is gone.
package podwatch

import (
	"context"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

const (
	// retryDelay delays the callback after a watch fails or breaks. Without the permission to watch, the caller lists the Pods at this
	// interval.
	retryDelay = 5 * time.Second
	// watchTimeout ends the watch of a Pod that never terminates. A caller that still waits calls Watch again.
	watchTimeout = 10 * time.Minute
)

// Watcher watches one Pod for each call of Watch.
type Watcher struct {
	pods  metadata.Getter
	clock clock.Clock
	// watched holds the names of the Pods that have a watch.
	watched sync.Map
}

// NewWatcher returns a watcher that watches nothing yet.
func NewWatcher(client metadata.Interface, clock clock.Clock) *Watcher {
	return &Watcher{pods: client.Resource(corev1.SchemeGroupVersion.WithResource("pods")), clock: clock}
}

// Watch returns at once, and calls onTerminated when the Pod has terminated or may have. version is the resourceVersion of a list that
// included the Pod. A Pod that is already watched keeps its first callback.
func (w *Watcher) Watch(ctx context.Context, pod types.NamespacedName, version string, onTerminated func()) {
	if _, alreadyWatched := w.watched.LoadOrStore(pod, nil); alreadyWatched {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), watchTimeout)
		defer cancel()
		if !w.waitForTermination(ctx, pod, version) {
			w.clock.Sleep(retryDelay)
		}
		w.watched.Delete(pod)
		onTerminated()
	}()
}

// waitForTermination watches a Pod, and reports whether the Pod terminated before the watch ended. A finished Pod no longer matches the
// field selector, so a finalizer does not hide its termination.
func (w *Watcher) waitForTermination(ctx context.Context, pod types.NamespacedName, version string) bool {
	unfinished := fields.AndSelectors(fields.OneTermEqualSelector("metadata.name", pod.Name),
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodSucceeded)),
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodFailed)))
	options := metav1.ListOptions{FieldSelector: unfinished.String(), ResourceVersion: version}
	stream, err := w.pods.Namespace(pod.Namespace).Watch(ctx, options)
	if err != nil {
		log.FromContext(ctx).V(1).Info("cannot watch a terminating Pod", "pod", pod.Name, "error", err.Error())
		return false
	}
	defer stream.Stop()
	for event := range stream.ResultChan() {
		if event.Type == watch.Deleted {
			return true
		}
	}
	return false
}
