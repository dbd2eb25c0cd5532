package histories

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apifields "k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The namespace of most workloads, and KICK's own.
const namespace, kickNamespace = "shop", "kick-system"

// cluster is the simulated cluster. Its clock is the actual time.
type cluster struct {
	now        time.Time
	eventQueue []scheduledEvent
	counter    int
	// reconciles counts the jobs of all managers at the current point in virtual time.
	reconciles int
	// random picks the order in which managers work on their queues.
	random *rand.Rand

	objects   store
	sources   map[sourceref.Source]*source
	history   map[sourceref.Source][]change
	workloads map[workloadKey]*workload
	owners    map[workloadKey]fluxState
	// nodes holds the nodes by name. nodeCount includes the deleted ones.
	nodes     map[string]*node
	nodeCount int
	// forbidsNodes is true if nobody may read nodes.
	forbidsNodes bool
	// withoutSecrets is true while KICK is installed with followSecrets: false.
	withoutSecrets bool
	// chart is the release of Helm, nil for none.
	chart *chart
	// jobs holds the Pods of Jobs that are running.
	jobs []*jobPod
	// sourceVersions holds the write of a source for each resourceVersion.
	sourceVersions map[string]sourceVersion
	// fieldManager is the field manager of the next write of a source.
	fieldManager string
	// immutable holds the sources that are immutable.
	immutable map[sourceref.Source]bool
	// deniesRestarts makes the API server deny the patch of a restart.
	deniesRestarts bool
	// deniesLedger makes it deny each write of a ledger.
	deniesLedger bool
	// An application that is not restarted exits after exitDelay if it starts before refusesLoginsUntil.
	refusesLoginsUntil time.Time
	// losesRestarts makes the patch of a restart fail on its way, and losesSourceReads each read of a Secret.
	losesRestarts, losesSourceReads bool
	// restartLimit is how many workloads of the cluster may restart at the same time, zero for any number.
	restartLimit int
	// hasPDB is true if a PodDisruptionBudget selects all Pods.
	hasPDB bool
	// countsTerminating is true if the status of a Deployment counts terminating Pods.
	countsTerminating bool
	// ttl and historyTTL are how long managers keep a request that has ended.
	ttl, historyTTL time.Duration
	managers        []*manager
	// sourcesWebhook returns the handler that answers the plugin.
	sourcesWebhook func() admission.Handler
	journal
	trace *tracer
	// losesRestartAnswers is true if restarts arrive, and their answers do not.
	losesRestartAnswers bool
	// failOneIn is how seldom a call of a manager fails, zero for never. kubeletLag is how far the caches of the kubelets are behind.
	failOneIn  int
	kubeletLag time.Duration
	// binaryKey is the key that ConfigMaps have in binaryData, empty for none.
	binaryKey string
}

func newCluster(t reporter, seed uint64) *cluster {
	c := &cluster{
		now: startTime, random: rand.New(rand.NewPCG(seed, 0)), journal: journal{t: t}, objects: store{},
		ttl: 3 * time.Hour, historyTTL: 270 * time.Minute, // Fixed histories let requests expire.
		sources: map[sourceref.Source]*source{}, history: map[sourceref.Source][]change{}, immutable: map[sourceref.Source]bool{},
		workloads: map[workloadKey]*workload{}, owners: map[workloadKey]fluxState{},
		sourceVersions: map[string]sourceVersion{}, fieldManager: firstManager, nodes: map[string]*node{},
	}
	c.trace = newTracer(c)
	c.sourcesWebhook = sync.OnceValue(c.setUpSourcesWebhook)
	return c
}

// id returns the next number for a resourceVersion, a UID or a name.
func (c *cluster) id() string {
	c.counter++
	return strconv.Itoa(c.counter)
}

// store holds the objects of the API server or of a cache. A stored object is never modified.
type store map[address]client.Object

// address names an object. Only sources share a name with objects of other namespaces, so their name is qualified.
type address struct{ kind, name string }

func addressOf(object client.Object) address {
	return addressIn(kindOf(object), client.ObjectKeyFromObject(object))
}

func addressIn(kind string, key client.ObjectKey) address {
	if isSource := kind == string(v1alpha1.Secret) || kind == string(v1alpha1.ConfigMap); isSource {
		return address{kind, qualified(key.Name, key.Namespace)}
	}
	return address{kind, key.Name}
}

func kindOf(object runtime.Object) string {
	if metadata, ok := object.(*metav1.PartialObjectMetadata); ok {
		return metadata.Kind
	}
	if list, ok := object.(*metav1.PartialObjectMetadataList); ok {
		return strings.TrimSuffix(list.Kind, "List")
	}
	return strings.TrimSuffix(reflect.TypeOf(object).Elem().Name(), "List")
}

func copyInto(target, object client.Object) {
	reflect.ValueOf(target).Elem().Set(reflect.ValueOf(object.DeepCopyObject()).Elem())
}

func notFound(name string) error { return apierrors.NewNotFound(schema.GroupResource{}, name) }

// Get implements client.Reader.
func (s store) Get(_ context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	object := s[addressIn(kindOf(target), key)]
	if object == nil || object.GetNamespace() != key.Namespace {
		return notFound(key.Name)
	}
	copyInto(target, object)
	return nil
}

// List implements client.Reader.
func (s store) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	var items []runtime.Object
	for _, object := range s.all(kindOf(list)) {
		inNamespace := wanted.Namespace == "" || wanted.Namespace == object.GetNamespace()
		if inNamespace && selects(wanted, object) {
			items = append(items, object.DeepCopyObject())
		}
	}
	return meta.SetList(list, items)
}

// selects applies the label selector of a list, and to Secrets also its field selector.
func selects(wanted *client.ListOptions, object client.Object) bool {
	if secret, is := object.(*corev1.Secret); is && wanted.FieldSelector != nil {
		if !wanted.FieldSelector.Matches(apifields.Set{metav1.ObjectNameField: secret.Name, "type": string(secret.Type)}) {
			return false
		}
	}
	return wanted.LabelSelector == nil || wanted.LabelSelector.Matches(labels.Set(object.GetLabels()))
}

// workloadCache is a store of slimmed workloads as a workloads.Store.
type workloadCache struct{ objects store }

func (c workloadCache) Get(_ context.Context, key workloads.Key) (*workloads.Workload, error) {
	w, _ := workloads.Of(c.objects[address{string(key.Kind), key.Name}])
	return w, nil
}

func (c workloadCache) List(_ context.Context, namespace, term string) (found []*workloads.Workload, err error) {
	for _, kind := range workloads.Objects() {
		for _, object := range c.objects.all(kindOf(kind)) {
			w, _ := workloads.Of(object)
			inNamespace := namespace == "" || namespace == w.Key.Namespace
			hasTerm := term == "" || slices.Contains(w.IndexKeys(), term)
			if inNamespace && hasTerm {
				found = append(found, w)
			}
		}
	}
	return found, nil
}

// all returns the objects of a kind, sorted by name.
func (s store) all(kind string) []client.Object {
	var found []client.Object
	for at, object := range s {
		if at.kind == kind {
			found = append(found, object)
		}
	}
	slices.SortFunc(found, func(a, b client.Object) int {
		return cmp.Or(cmp.Compare(a.GetName(), b.GetName()), cmp.Compare(a.GetNamespace(), b.GetNamespace()))
	})
	return found
}

// request returns the request of a workload, or nil.
func (s store) request(key workloadKey) *v1alpha1.KickRequest {
	found, _ := s[requestAddress(key)].(*v1alpha1.KickRequest)
	return found
}

func requestAddress(key workloadKey) address {
	return address{"KickRequest", request.Name(key.kind, key.name)}
}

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
			shared[argo.HashLabel] = "any"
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
	object.SetResourceVersion(c.id())
	if object.GetUID() == "" {
		object.SetUID(types.UID(c.id()))
		object.SetCreationTimestamp(metav1.NewTime(c.second()))
	}
	c.objects[addressOf(object)] = object
	for _, m := range c.managers {
		m.watch(addressOf(object), object)
	}
	return object.GetResourceVersion()
}

// deleteObject deletes an object, if it exists, and tells the watches.
func (c *cluster) deleteObject(at address) {
	if c.objects[at] == nil {
		return
	}
	delete(c.objects, at)
	for _, m := range c.managers {
		m.watch(at, nil)
	}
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

// editPolicy changes a policy, or creates it.
func (c *cluster) editPolicy(name string, edit func(*v1alpha1.KickPolicySpec)) {
	p := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespaceOf(name), Name: name}}
	if current := c.objects[addressOf(p)]; current != nil {
		copyInto(p, current)
	}
	edit(&p.Spec)
	p.Generation++
	c.logf("policy %s is %s", name, encode(p.Spec))
	c.put(p)
}

// setClusterPolicy changes a cluster policy, or creates it.
func (c *cluster) setClusterPolicy(name string, spec v1alpha1.ClusterKickPolicySpec) {
	p := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if current := c.objects[addressOf(p)]; current != nil {
		copyInto(p, current)
	}
	p.Spec = spec
	p.Generation++
	c.logf("cluster policy %s is %s", name, encode(spec))
	c.put(p)
}

func (c *cluster) deletePolicy(name string) {
	c.logf("policy %s is deleted", name)
	c.deleteObject(address{"KickPolicy", name})
}

func (c *cluster) sortedWorkloads() []*workload {
	return slices.SortedFunc(maps.Values(c.workloads), func(a, b *workload) int { return cmp.Compare(a.key.name, b.key.name) })
}
