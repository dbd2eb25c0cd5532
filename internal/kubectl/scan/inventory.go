package scan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

const pageSize = 1000

// inventory is what a scan keeps of the cluster.
type inventory struct {
	*connection.Cluster
	query Query
	now   time.Time

	// kick is nil if KICK was not found. kickUnseen is true if the user may not look for it, withoutSecrets if it follows no Secrets.
	kick                       *installation.Manager
	kickUnseen, withoutSecrets bool
	// ledger is nil if the cluster has none, or the user may not read it.
	ledger          facts.Records
	policies        []v1alpha1.Policy
	namespaceLabels map[string]labels.Set
	requests        map[types.UID]*v1alpha1.KickRequest
	// policiesUnseen says why the policies may be incomplete, empty if they are complete.
	policiesUnseen []string
	// answers holds what KICK's webhook has said of a source. Read is empty if it was asked in vain.
	answers map[source.Key]facts.Reading
	// sources holds the metadata by kind and namespace. It lacks the kinds that the user may not list.
	sources   map[v1alpha1.SourceKind]metadataByName
	workloads []*workload.Workload
	// setOwners holds the controller of each ReplicaSet.
	setOwners map[types.UID]*metav1.OwnerReference
	owners    map[types.UID]*owner
	// pods counts the Pods that have not finished, and csiPods those of them that mount a SecretProviderClass.
	pods, csiPods int

	mutex         sync.Mutex
	unseen, notes []string
}

type metadataByName map[types.NamespacedName]*metav1.PartialObjectMetadata

// part is one read of a scan.
type part struct {
	read func(context.Context) error
	// forbidden is added to a list of the inventory if the user lacks the permission.
	forbidden string
	list      *[]string
}

// read lists the Pods last. A workload whose rollout is complete then has none of its former Pods in the list, except terminating ones.
func read(ctx context.Context, cluster *connection.Cluster, query Query) (_ *inventory, err error) {
	i := &inventory{Cluster: cluster, query: query, sources: map[v1alpha1.SourceKind]metadataByName{}}
	i.kick, err = cluster.Manager(ctx)
	if i.kickUnseen = apierrors.IsForbidden(err); err != nil && !i.kickUnseen {
		return nil, err
	}
	i.now = cluster.Now()
	parts := []part{
		{i.readWorkloads, "Workloads: you do not have permission to list Deployments, StatefulSets and DaemonSets", &i.unseen},
		{i.readReplicaSets, "The owners of Pods: you do not have permission to list ReplicaSets", &i.unseen},
		{i.readLedger, "For exact change times, you need permission to list kickledgers in namespace " + cluster.KickNamespace, &i.notes},
		{i.readPolicies, "KICK may manage more workloads than shown: you lack permission to read its policies or namespace labels",
			&i.policiesUnseen},
		{i.readRequests, "The state of KICK's restarts is unknown: you do not have permission to list kickrequests", &i.notes},
	}
	for _, kind := range source.Kinds() {
		if query.Source.Kind == "" || query.Source.Kind == kind {
			read := func(ctx context.Context) error { return i.readSources(ctx, kind) }
			parts = append(parts, part{read,
				string(kind) + "s: you do not have permission to list them, which the check needs to read their metadata", &i.unseen})
		}
	}
	failures := make([]error, len(parts))
	var reads sync.WaitGroup
	for n, p := range parts {
		reads.Go(func() { failures[n] = p.read(ctx) })
	}
	reads.Wait()
	for n, err := range failures {
		switch {
		case apierrors.IsForbidden(err):
			*parts[n].list = append(*parts[n].list, parts[n].forbidden)
		case err != nil && !meta.IsNoMatchError(err): // A cluster need not have KICK's CRDs.
			return nil, err
		}
	}
	if err := i.readPods(ctx); err != nil {
		return nil, err
	}
	if i.ledger == nil && !query.WrittenBy.IsZero() {
		i.askKick(ctx)
	}
	return i, cmp.Or(i.readJobs(ctx), i.checkNamespace(ctx))
}

// askKick asks about the source of the query, by one managed consumer in each namespace.
func (i *inventory) askKick(ctx context.Context) {
	i.answers = map[source.Key]facts.Reading{}
	for _, o := range i.owners {
		key := source.Key{Namespace: o.namespace, Source: i.query.Source}
		named := func(reference deps.Reference) bool { return reference.Source == key.Source }
		if _, asked := i.answers[key]; asked || !slices.ContainsFunc(i.counted(o), named) {
			continue
		}
		readings, _ := inspect.AskForReadings(ctx, i.Client, o.workload) // The result says that there was no answer.
		readings = slices.DeleteFunc(readings, func(reading facts.Reading) bool { return reading.Source != key.Source })
		i.answers[key] = append(readings, facts.Reading{})[0]
	}
}

// checkNamespace fails for a namespace that does not exist, if the user may see that.
func (i *inventory) checkNamespace(ctx context.Context) error {
	if i.pods == 0 && i.query.Namespace != metav1.NamespaceAll {
		if err := i.Client.Get(ctx, client.ObjectKey{Name: i.query.Namespace}, &corev1.Namespace{}); apierrors.IsNotFound(err) {
			return fmt.Errorf("namespace %s was not found: check the name", i.query.Namespace)
		}
	}
	return nil
}

// each visits the objects of a list page by page. An object that is kept has to be copied, or its whole page stays in memory.
func (i *inventory) each(ctx context.Context, empty client.ObjectList, visit func(client.Object), options ...client.ListOption) error {
	options = append(options, client.InNamespace(i.query.Namespace), client.Limit(pageSize))
	for next, more := "", true; more; more = next != "" {
		page := empty.DeepCopyObject().(client.ObjectList)
		if err := i.Client.List(ctx, page, append(options, client.Continue(next))...); err != nil {
			return err
		}
		_ = meta.EachListItem(page, func(item runtime.Object) error { // Only the function could fail.
			visit(item.(client.Object))
			return nil
		})
		next = page.GetContinue()
	}
	return nil
}

func metadataList(version schema.GroupVersion, kind string) *metav1.PartialObjectMetadataList {
	return &metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: version.String(), Kind: kind + "List"}}
}

func (i *inventory) readSources(ctx context.Context, kind v1alpha1.SourceKind) (err error) {
	found := metadataByName{}
	keep := func(object client.Object) {
		kept := *object.(*metav1.PartialObjectMetadata)
		maps.DeleteFunc(kept.Annotations, func(_, value string) bool { return !foreign.Mark(value) }) // Others may hold the content.
		found[client.ObjectKeyFromObject(object)] = &kept
	}
	list, named := metadataList(corev1.SchemeGroupVersion, string(kind)), source.Metadata(kind)
	switch name := i.query.Source.Name; {
	case name == "":
		err = i.each(ctx, list, keep)
	case i.query.Namespace == metav1.NamespaceAll:
		err = i.each(ctx, list, keep, client.MatchingFields{metav1.ObjectNameField: name})
	default: // More users may get a source than list it.
		if err = i.Client.Get(ctx, client.ObjectKey{Namespace: i.query.Namespace, Name: name}, named); err == nil {
			keep(named)
		}
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read the metadata of %ss: %w", kind, err)
	}
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.sources[kind] = found
	return nil
}

// store serves the listed workloads to a workload.Client, which adds Argo Rollouts and joins Flagger's primaries with their targets.
type store map[workload.Key]*workload.Workload

// Get implements workload.Store.
func (s store) Get(_ context.Context, key workload.Key) (*workload.Workload, error) {
	return s[key], nil
}

// List implements workload.Store, for the one question that a scan asks.
func (s store) List(context.Context, string, string) ([]*workload.Workload, error) {
	return slices.Collect(maps.Values(s)), nil
}

func (i *inventory) readWorkloads(ctx context.Context) (err error) {
	listed := store{}
	for _, list := range workload.Lists() {
		if err := i.each(ctx, list, func(object client.Object) {
			slim, _ := workload.Slim(object)
			w, _ := workload.Of(slim.(client.Object))
			listed[w.Key] = w
		}); err != nil {
			return fmt.Errorf("list the workloads: %w", err)
		}
	}
	i.workloads, err = (&workload.Client{Cache: listed, Live: i.Client}).InNamespace(ctx, i.query.Namespace)
	return err
}

func (i *inventory) readReplicaSets(ctx context.Context) error {
	i.setOwners = map[types.UID]*metav1.OwnerReference{}
	return i.each(ctx, metadataList(appsv1.SchemeGroupVersion, "ReplicaSet"), func(set client.Object) {
		i.setOwners[set.GetUID()] = metav1.GetControllerOf(set)
	})
}

func (i *inventory) readLedger(ctx context.Context) error {
	records, err := ledger.Read(ctx, i.Client, i.KickNamespace, i.query.Namespace)
	if err == nil {
		i.ledger = records
	}
	return err
}

func (i *inventory) readRequests(ctx context.Context) error {
	i.requests = map[types.UID]*v1alpha1.KickRequest{}
	return i.each(ctx, &v1alpha1.KickRequestList{}, func(object client.Object) {
		request := object.(*v1alpha1.KickRequest)
		i.requests[request.Spec.TargetRef.UID] = &v1alpha1.KickRequest{
			ObjectMeta: metav1.ObjectMeta{Namespace: request.Namespace, Generation: request.Generation},
			Spec:       request.Spec, Status: request.Status,
		}
	})
}

func (i *inventory) readPolicies(ctx context.Context) (err error) {
	scopes := inspect.Scopes(i.Cluster, i.kick)
	i.policies, err = scopes.Stored(ctx, i.query.Namespace)
	i.policiesUnseen, i.withoutSecrets = inspect.UnseenPolicies(scopes), scopes.LacksSecrets(i.policies)
	if err != nil || !slices.ContainsFunc(i.policies, func(p v1alpha1.Policy) bool { return p.GetNamespace() == "" }) {
		return err
	}
	i.namespaceLabels = map[string]labels.Set{}
	keep := func(namespace client.Object) { i.namespaceLabels[namespace.GetName()] = namespace.GetLabels() }
	if i.query.Namespace == metav1.NamespaceAll {
		return i.each(ctx, &corev1.NamespaceList{}, keep)
	}
	var own corev1.Namespace
	err = i.Client.Get(ctx, client.ObjectKey{Name: i.query.Namespace}, &own)
	keep(&own)
	return client.IgnoreNotFound(err)
}

// policiesIn returns a function that finds the policies of a namespace.
func (i *inventory) policiesIn() func(string) []policy.Policy {
	byNamespace := map[string][]policy.Policy{}
	for _, stored := range i.policies {
		parsed := facts.Parsed(stored)
		parsed.WithoutSecrets = i.withoutSecrets
		byNamespace[stored.GetNamespace()] = append(byNamespace[stored.GetNamespace()], parsed)
	}
	return func(namespace string) []policy.Policy {
		if namespace == i.KickNamespace || !i.kick.Watches(namespace) {
			return nil
		}
		own := labels.Merge(i.namespaceLabels[namespace], labels.Set{corev1.LabelMetadataName: namespace})
		elsewhere := func(p policy.Policy) bool { return p.Cluster && !p.SelectsNamespace(own) }
		return slices.DeleteFunc(slices.Concat(byNamespace[namespace], byNamespace[metav1.NamespaceAll]), elsewhere)
	}
}
