// Package moment serves the reads of a command that checks many workloads from one list of each kind. Without it, each workload would cost
// requests of its own, and the command's time would grow with the square of their number.
package moment

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// many is the number of workloads from which one list of a namespace is worth its size, and the number of namespaces from which one list of
// the cluster is.
const many = 5

// Client passes all reads on until Begin is called. It never holds the content of a Secret or ConfigMap.
type Client struct {
	client.WithWatch
	// KickNamespace is read by itself, so that a question about KICK costs no list of the cluster.
	KickNamespace string

	mu sync.Mutex
	// namespaces are those of the command. The empty name stands for all.
	namespaces sets.Set[string]
	lists      map[listKey]*listed
}

type listKey struct {
	kind         schema.GroupVersionKind
	onlyMetadata bool
	// namespace is empty for a list of the cluster. narrowed is true if that list keeps only the namespaces of the command.
	namespace string
	narrowed  bool
	// name is set for a single object that no list has.
	name string
}

// NamespacesOf returns the namespaces to Begin with for some workloads, nil if they are few.
func NamespacesOf(workloads []workload.Key) []string {
	if len(workloads) < many {
		return nil
	}
	namespaces := sets.New[string]()
	for _, key := range workloads {
		namespaces.Insert(key.Namespace)
	}
	return sets.List(namespaces)
}

// Begin forgets all that was read. The empty namespace stands for all. Without namespaces, each read goes to the API server.
func (c *Client) Begin(namespaces []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.namespaces = sets.New(namespaces...)
	c.lists = map[listKey]*listed{}
}

func (c *Client) begun() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.namespaces.Len() > 0
}

// Get implements client.Reader. A user who may not list the kind may still get the object.
func (c *Client) Get(ctx context.Context, name client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if !c.begun() {
		return c.WithWatch.Get(ctx, name, object, options...)
	}
	kind, err := apiutil.GVKForObject(object, c.Scheme())
	_, onlyMetadata := object.(*metav1.PartialObjectMetadata)
	key := listKey{kind: kind, onlyMetadata: onlyMetadata, namespace: name.Namespace}
	get := func() error { return c.WithWatch.Get(ctx, name, object, options...) }
	if err != nil || holdsContent(key) {
		return get()
	}
	if c.getsFromList(key) {
		switch list, err := c.listFor(ctx, key); {
		case err == nil:
			return list.get(kind, name, object)
		case !apierrors.IsForbidden(err):
			return err
		}
	}
	key.name = name.Name
	single, err := c.once(key, func(single *listed) error {
		err := get()
		single.add(object.DeepCopyObject().(client.Object))
		return err
	})
	if err != nil {
		return err
	}
	return single.get(kind, name, object)
}

// getsFromList reports whether a command asks for so many objects of a kind that it should list them.
func (c *Client) getsFromList(key listKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch kind := key.kind.Kind; {
	case kind == "Namespace", kind == "Node":
		return c.isWide()
	case isSource(key), precedesPods(key):
		return c.covers(key.namespace)
	default:
		return false
	}
}

// List implements client.Reader. It returns all objects in one page.
func (c *Client) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	if !c.begun() {
		return c.WithWatch.List(ctx, into, options...)
	}
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	kind, err := apiutil.GVKForObject(into, c.Scheme())
	kind.Kind = strings.TrimSuffix(kind.Kind, "List")
	_, onlyMetadata := into.(*metav1.PartialObjectMetadataList)
	key := listKey{kind: kind, onlyMetadata: onlyMetadata, namespace: wanted.Namespace}
	if err != nil || !servesList(key, wanted) {
		return c.WithWatch.List(ctx, into, options...)
	}
	list, err := c.listFor(ctx, key)
	if err != nil {
		return err
	}
	return list.selectInto(into, wanted)
}

func servesList(key listKey, wanted *client.ListOptions) bool {
	_, byEventSubject := subjectOf(wanted)
	selectsFields := wanted.FieldSelector != nil && !byEventSubject
	return !holdsContent(key) && !selectsFields
}

func (c *Client) covers(namespace string) bool {
	amongAll := c.namespaces.Has(metav1.NamespaceAll) && namespace != c.KickNamespace
	return amongAll || c.namespaces.Has(namespace)
}

func (c *Client) isWide() bool {
	return c.namespaces.Has(metav1.NamespaceAll) || c.namespaces.Len() >= many
}

// listFor returns a list that has the objects of a key. It prefers one list of the cluster, if the command has many namespaces.
func (c *Client) listFor(ctx context.Context, key listKey) (*listed, error) {
	c.mu.Lock()
	namespaces := c.namespaces
	all := namespaces.Has(metav1.NamespaceAll)
	wide := key.namespace != metav1.NamespaceAll && c.covers(key.namespace) && c.isWide()
	c.mu.Unlock()
	if wide {
		ofCluster := listKey{kind: key.kind, onlyMetadata: key.onlyMetadata, narrowed: !all}
		list, err := c.load(ctx, ofCluster, func(namespace string) bool { return all || namespaces.Has(namespace) })
		if !apierrors.IsForbidden(err) {
			return list, err
		}
	}
	return c.load(ctx, key, func(string) bool { return true })
}

func (c *Client) load(ctx context.Context, key listKey, keeps func(namespace string) bool) (*listed, error) {
	return c.once(key, func(list *listed) error { return list.read(ctx, c.WithWatch, key, keeps) })
}

// once makes a read, and repeats it only after an error that may pass.
func (c *Client) once(key listKey, read func(*listed) error) (*listed, error) {
	list := c.entry(key)
	list.mu.Lock()
	defer list.mu.Unlock()
	lasting := apierrors.IsForbidden(list.err) || apierrors.IsNotFound(list.err) || meta.IsNoMatchError(list.err)
	if made := list.byName != nil && list.err == nil; made || lasting {
		return list, list.err
	}
	list.byName = map[client.ObjectKey]client.Object{}
	list.byTerm = map[term][]client.Object{}
	if list.err = read(list); list.err == nil && precedesPods(key) {
		c.forgetPods(key.namespace)
	}
	return list, list.err
}

func (c *Client) entry(key listKey) *listed {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lists[key] == nil {
		c.lists[key] = &listed{}
	}
	return c.lists[key]
}

// precedesPods reports whether the rules rely on Pods that are no older than the objects of a kind. If the status of a workload shows a
// complete rollout, an older list of Pods would still have former Pods that look as if they were staying.
func precedesPods(key listKey) bool {
	return workload.Known(v1alpha1.WorkloadKind(key.kind.Kind)) || key.kind.Kind == "KickRequest"
}

func (c *Client) forgetPods(namespace string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.lists, func(key listKey, _ *listed) bool {
		overlaps := namespace == metav1.NamespaceAll || key.namespace == metav1.NamespaceAll || key.namespace == namespace
		return overlaps && slices.Contains([]string{"Pod", "ReplicaSet", "ControllerRevision"}, key.kind.Kind)
	})
}

func isSource(key listKey) bool {
	return key.kind.Group == corev1.GroupName && slices.Contains([]string{"Secret", "ConfigMap"}, key.kind.Kind)
}

func holdsContent(key listKey) bool { return isSource(key) && !key.onlyMetadata }
