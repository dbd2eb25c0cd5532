package histories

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
func (c *cluster) Get(ctx context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	_, isNode := target.(*corev1.Node)
	if isNode && c.forbidsNodes {
		return errForbidden
	}
	if isNode && c.nodes[key.Name] != nil {
		c.nodeReads++
		copyInto(target, c.nodes[key.Name].object())
		return nil
	}
	return c.objects.Get(ctx, key, target)
}

// List implements client.Reader for the API server. Nobody watches Pods and revisions, so they are rendered on demand.
func (c *cluster) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	if wanted.LabelSelector == nil {
		return c.objects.List(ctx, list, options...)
	}
	for _, w := range c.sortedWorkloads() {
		shared := labels.Set(w.podLabels())
		if w.isArgoRollout() {
			shared[rolloutHashLabel] = "any"
		}
		if !wanted.LabelSelector.Matches(shared) || wanted.Namespace != w.key.namespace() {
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
		return c.podPages.cut(pods, wanted)
	}
	return nil
}

// put stores an object under a new resourceVersion, tells the watches, and returns that version.
func (c *cluster) put(object client.Object) string {
	object.SetResourceVersion(c.nextID())
	if object.GetUID() == "" {
		object.SetUID(types.UID(c.nextID()))
		object.SetCreationTimestamp(metav1.NewTime(c.second()))
	}
	c.objects[addressOf(object)] = object
	c.watcher.ObjectChanged(addressOf(object), object)
	return object.GetResourceVersion()
}

// deleteObject deletes an object, if it exists, and tells the watches.
func (c *cluster) deleteObject(at address) {
	if c.objects[at] == nil {
		return
	}
	delete(c.objects, at)
	c.watcher.ObjectChanged(at, nil)
}

// collectGarbage deletes the requests whose owners are gone.
func (c *cluster) collectGarbage() {
	for _, r := range c.objects.all("KickRequest") {
		for _, owner := range r.GetOwnerReferences() {
			if w := c.objects[address{owner.Kind, owner.Name}]; w == nil || w.GetUID() != owner.UID {
				c.deleteObject(addressOf(r))
			}
		}
	}
}

func (c *cluster) loseLedger() {
	c.logf("the ledger is lost")
	c.deleteObject(address{"KickLedger", namespace})
}

var errForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("the role edit does not allow that"))

// allIn returns the objects of a kind in one namespace, including the kinds that are rendered on demand.
func (c *cluster) allIn(kind, in string) (found []client.Object) {
	for _, object := range c.objects.all(kind) {
		if object.GetNamespace() == in {
			found = append(found, object)
		}
	}
	for _, p := range c.jobs {
		if kind == "Pod" && p.namespace == in {
			found = append(found, p.object())
		}
	}
	for _, w := range c.sortedWorkloads() {
		switch {
		case w.key.namespace() != in:
		case kind == "Pod":
			for _, pod := range w.listPods() {
				found = append(found, pod.DeepCopy())
			}
		case kind == "ReplicaSet":
			for _, set := range w.replicaSets() {
				found = append(found, &set)
			}
		}
	}
	return found
}
