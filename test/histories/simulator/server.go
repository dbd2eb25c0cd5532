package simulator

import (
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Get implements client.Reader for the API server.
func (c *Cluster) Get(ctx context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	_, isNode := target.(*corev1.Node)
	if isNode && c.ForbidsNodes {
		return ErrForbidden
	}
	if isNode && c.Nodes[key.Name] != nil {
		c.NodeReads++
		CopyInto(target, c.Nodes[key.Name].object())
		return nil
	}
	return c.Objects.Get(ctx, key, target)
}

// List implements client.Reader for the API server. Nobody watches Pods and revisions, so they are rendered on demand.
func (c *Cluster) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	if wanted.LabelSelector == nil {
		return c.Objects.List(ctx, list, options...)
	}
	for _, w := range c.SortedWorkloads() {
		shared := labels.Set(w.podLabels())
		if w.IsArgoRollout() {
			shared[rolloutHashLabel] = "any"
		}
		if c.RoleBudget {
			shared[RoleLabel] = "member"
		}
		if !wanted.LabelSelector.Matches(shared) || wanted.Namespace != w.Key.Namespace() {
			continue
		}
		switch list := list.(type) {
		case *corev1.PodList:
			list.Items = append(list.Items, w.listPods()...)
		case *appsv1.ReplicaSetList:
			list.Items = append(list.Items, w.replicaSets()...)
		case *appsv1.ControllerRevisionList:
			list.Items = w.controllerRevisions()
		}
	}
	if pods, ofPods := list.(*corev1.PodList); ofPods {
		return c.PodPages.cut(pods, wanted)
	}
	return nil
}

// Put stores an object under a new resourceVersion, tells the watches, and returns that version.
func (c *Cluster) Put(object client.Object) string {
	object.SetResourceVersion(c.NextID())
	if object.GetUID() == "" {
		object.SetUID(types.UID(c.NextID()))
		object.SetCreationTimestamp(metav1.NewTime(c.Second()))
	}
	c.Objects[AddressOf(object)] = object
	c.watcher.ObjectChanged(AddressOf(object), object)
	return object.GetResourceVersion()
}

// DeleteObject deletes an object, if it exists, and tells the watches.
func (c *Cluster) DeleteObject(at Address) {
	if c.Objects[at] == nil {
		return
	}
	delete(c.Objects, at)
	c.watcher.ObjectChanged(at, nil)
}

// CollectGarbage deletes the requests whose owners are gone.
func (c *Cluster) CollectGarbage() {
	for _, r := range c.Objects.All("KickRequest") {
		for _, owner := range r.GetOwnerReferences() {
			if w := c.Objects[Address{owner.Kind, owner.Name}]; w == nil || w.GetUID() != owner.UID {
				c.DeleteObject(AddressOf(r))
			}
		}
	}
}

// LoseLedger deletes the ledger of the first namespace.
func (c *Cluster) LoseLedger() {
	c.Logf("the ledger is lost")
	c.DeleteObject(Address{"KickLedger", Namespace})
}

// ErrForbidden is the answer to a read without permission.
var ErrForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("the role edit does not allow that"))

// AllIn returns the objects of a kind in one namespace, including the kinds that are rendered on demand.
func (c *Cluster) AllIn(kind, in string) (found []client.Object) {
	for _, object := range c.Objects.All(kind) {
		if object.GetNamespace() == in {
			found = append(found, object)
		}
	}
	for _, p := range c.jobs {
		if kind == "Pod" && p.namespace == in {
			found = append(found, p.object())
		}
	}
	for _, w := range c.SortedWorkloads() {
		switch {
		case w.Key.Namespace() != in:
		case kind == "Pod":
			for _, pod := range w.listPods() {
				found = append(found, pod.DeepCopy())
			}
		case kind == "ReplicaSet":
			for _, set := range w.replicaSets() {
				set.Labels = labels.Merge(w.podLabels(), set.Labels)
				found = append(found, &set)
			}
		case kind == "ControllerRevision":
			for _, revision := range w.controllerRevisions() {
				revision.Labels = w.podLabels()
				found = append(found, &revision)
			}
		}
	}
	return found
}
