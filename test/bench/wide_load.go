package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// wideLabels mark the nodes and the namespaces of wide workloads.
func wideLabels() map[string]string { return map[string]string{"wide": "true"} }

// prepare boots a cluster with KICK and the first workload, and ends all of the control plane but etcd and the API server. It returns
// the workload's Pod. The policy selects no namespace yet.
func (w *wideCluster) prepare(ctx context.Context) (*corev1.Pod, error) {
	if err := w.boot(ctx, os.TempDir(), ""); err != nil {
		return nil, err
	}
	key := wideKey(0)
	// The installation takes some seconds, so the Pods will be newer than their source beyond doubt.
	err := errors.Join(w.k8s.Create(ctx, firstNamespace()), w.k8s.Create(ctx, secret(key.Namespace, key.Name, 1)), w.install(ctx, true))
	if err != nil {
		return nil, err
	}
	for _, name := range []string{testbed.Scheduler, testbed.Kwok, testbed.CertManager} {
		w.bed.Component(name).Kill()
	}
	defer w.bed.Component(testbed.ControllerManager).Kill()
	pod, err := w.createOriginal(ctx)
	if err != nil {
		return nil, err
	}
	return pod, w.k8s.Create(ctx, &v1alpha1.ClusterKickPolicy{
		Name: policyName,
		Spec: v1alpha1.ClusterKickPolicySpec{
			NamespaceSelector: metav1.LabelSelector{MatchLabels: wideLabels()}, Discovery: &v1alpha1.Discovery{},
		},
	})
}

func firstNamespace() *corev1.Namespace {
	return &corev1.Namespace{Name: namespaceOf(0)}
}

// load completes the first workload, lets the policy select it, and copies it.
func (w *wideCluster) load(ctx context.Context, pod *corev1.Pod) (err error) {
	selected := firstNamespace()
	selected.Labels = wideLabels()
	if err := errors.Join(w.runPod(ctx, pod), w.countPods(ctx, pod), w.k8s.Patch(ctx, selected, client.Merge)); err != nil {
		return err
	}
	if err := w.copyOriginal(ctx, pod); err != nil {
		return err
	}
	if w.watcher, err = watchCluster(ctx, w.config); err != nil {
		return err
	}
	return w.awaitControlPlane(ctx)
}

// copyOriginal copies the first node, namespace and Pod within etcd.
func (w *wideCluster) copyOriginal(ctx context.Context, pod *corev1.Pod) error {
	store := etcd(w.bed.EtcdURL())
	stored, err := store.all(ctx)
	if err != nil {
		return err
	}
	node := originalOf(slices.Clone(stored), wideNode(0))
	namespace := originalOf(stored, pod.Namespace)
	var copies []entry
	for i := 1; i < w.size.podsEach; i++ {
		copies = append(copies, node.copy(i, wideNode(i))...)
	}
	if err := store.put(ctx, copies); err != nil {
		return err
	}
	w.out.begin("%s: copying a Pod of %d bytes", w.size, len(storedPod(namespace.entries, pod).Value))
	return parallel(ctx, w.size.workloads, func(i int) error {
		entries := slices.Clone(namespace.entries)
		if i > 0 {
			entries = namespace.copy(i, namespaceOf(i))
		}
		first := storedPod(entries, pod)
		for number := 1; number < w.size.podsEach; number++ {
			entries = append(entries, replicaOf(first, pod, number))
		}
		return store.put(ctx, entries)
	})
}

func storedPod(entries []entry, pod *corev1.Pod) entry {
	return originalOf(slices.Clone(entries), pod.Name).entries[0]
}

// replicaOf copies a Pod to another node, and keeps its owner. It changes the start of the UID, because the end numbers the namespace.
func replicaOf(stored entry, pod *corev1.Pod, number int) entry {
	return stored.
		replace(pod.Name, fmt.Sprintf("%s%05d", pod.GenerateName, number)).
		replace(string(pod.UID[:8]), fmt.Sprintf("%08x", number)).
		replace(wideNode(0), wideNode(number))
}
