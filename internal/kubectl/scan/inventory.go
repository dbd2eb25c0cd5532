package scan

import (
	"cmp"
	"context"
	"errors"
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
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

const pageSize = 1000

// installed is what a scan reads of KICK itself, once for all namespaces.
type installed struct {
	// kick is nil if KICK was not found. kickForbidden is true if the user may not look for it.
	kick          *installation.Manager
	kickForbidden bool
	// ledger is nil if the cluster has none, or the user may not read it.
	ledger          facts.Records
	ledgerForbidden bool
}

// readInstallation keeps the records of one namespace, or of all if that is empty.
func readInstallation(ctx context.Context, cluster *connection.Cluster, namespace string) (found installed, err error) {
	found.kick, err = cluster.Manager(ctx)
	found.kickForbidden = apierrors.IsForbidden(err)
	if err != nil && !found.kickForbidden {
		return found, err
	}
	switch records, err := ledger.Read(ctx, cluster.Client, cluster.KickNamespace, namespace); {
	case err == nil:
		found.ledger = records
	case apierrors.IsForbidden(err):
		found.ledgerForbidden = true
	case !meta.IsNoMatchError(err): // A cluster need not have KICK's CRDs.
		return found, err
	}
	return found, nil
}

// inventory is what a scan keeps of one namespace, or of the cluster if namespace is empty.
type inventory struct {
	*connection.Cluster
	installed
	query     Query
	namespace string
	now       time.Time

	// withoutSecrets is true if KICK follows no Secrets.
	withoutSecrets  bool
	policies        []v1alpha1.Policy
	namespaceLabels map[string]labels.Set
	requests        map[v1alpha1.TargetRef]*v1alpha1.KickRequest
	// forbiddenPolicyReads says why the policies may be incomplete, empty if they are complete.
	forbiddenPolicyReads []string
	// webhookStates holds what KICK's webhook has reported about a source. ReadVersion is empty if the query failed.
	webhookStates map[source.Key]facts.SourceReadState
	// refusals has the namespaces in which the user may not ask the webhook.
	refusals map[string]error
	// fromWebhookOnly is true if the user may not read the source of the query, so that the webhook's responses replace its metadata.
	fromWebhookOnly bool
	// sources holds the metadata by kind and namespace. It lacks the kinds that the user may not list.
	sources map[v1alpha1.SourceKind]metadataByName
	// contents and search hold the results for Query.Expected and Query.OldValue.
	contents  map[source.Key]contents
	search    oldValueSearch
	workloads []*workload.Workload
	// replicaSetOwners holds the controller of each ReplicaSet.
	replicaSetOwners map[types.UID]*metav1.OwnerReference
	owners           map[types.UID]*owner
	// cronJobs are those that use the source of the query.
	cronJobs []types.NamespacedName
	// pods counts the Pods that have not finished, and csiPods those of them that mount a SecretProviderClass.
	pods, csiPods int

	mutex                 sync.Mutex
	forbiddenReads, notes []string
}

type metadataByName map[types.NamespacedName]*metav1.PartialObjectMetadata

// readTask is one read of a scan.
type readTask struct {
	read func(context.Context) error
	// forbidden is added to a list of the inventory if the user lacks the permission.
	forbidden string
	list      *[]string
}

// read lists the Pods after the workloads. A workload whose rollout is complete then has none of its former Pods in the list, except
// terminating ones. The sources come last, when it is known which of them matter.
func (i *inventory) read(ctx context.Context) error {
	i.sources = map[v1alpha1.SourceKind]metadataByName{}
	i.refusals = map[string]error{}
	tasks := []readTask{
		{i.readWorkloads, "Workloads: you do not have permission to list Deployments, StatefulSets and DaemonSets", &i.forbiddenReads},
		{i.readReplicaSets, "The owners of Pods: you do not have permission to list ReplicaSets", &i.forbiddenReads},
		{i.readPolicies, "KICK may manage more workloads than shown: you lack permission to read its policies or namespace labels",
			&i.forbiddenPolicyReads},
		{i.readRequests, "The state of KICK's restarts is unknown: you do not have permission to list kickrequests", &i.notes},
	}
	if i.query.WithoutPods || i.query.OldValue != nil {
		tasks = append(tasks, readTask{i.readCronJobs, cronJobsForbidden, &i.forbiddenReads})
	}
	if i.query.OldValue != nil {
		tasks = append(tasks, readTask{i.searchJobs, "Jobs: you do not have permission to list them", &i.forbiddenReads})
	}
	if err := readConcurrently(ctx, tasks); err != nil {
		return err
	}
	if err := cmp.Or(i.readPods(ctx), i.readJobs(ctx)); err != nil {
		return err
	}
	var err error
	switch {
	case i.query.readsValues():
		err = i.readSourcesWithValues(ctx)
	case i.query.BeforeRevocation:
		err = i.readLastWrite(ctx)
	default:
		err = i.readMetadata(ctx)
	}
	if err == nil && i.pods == 0 && i.query.In.Selector == nil {
		return i.CheckNamespace(ctx, i.namespace)
	}
	return err
}

const cronJobsForbidden = "CronJobs: you do not have permission to list them"

func readConcurrently(ctx context.Context, tasks []readTask) error {
	failures := make([]error, len(tasks))
	var reads sync.WaitGroup
	for n, task := range tasks {
		reads.Go(func() { failures[n] = task.read(ctx) })
	}
	reads.Wait()
	for n, err := range failures {
		switch {
		case apierrors.IsForbidden(err):
			*tasks[n].list = append(*tasks[n].list, tasks[n].forbidden)
		case err != nil && !meta.IsNoMatchError(err): // A cluster need not have KICK's CRDs.
			return err
		}
	}
	return nil
}

// each visits the objects of a list page by page. An object that is kept has to be copied, or its whole page stays in memory.
func (i *inventory) each(ctx context.Context, empty client.ObjectList, visit func(client.Object), options ...client.ListOption) error {
	options = append([]client.ListOption{client.InNamespace(i.namespace), client.Limit(pageSize)}, options...)
	next := ""
	for {
		page := empty.DeepCopyObject().(client.ObjectList)
		err := i.Client.List(ctx, page, append(options, client.Continue(next))...)
		if renewed := renewedToken(err); renewed != "" && renewed != next {
			next = renewed
			continue
		} else if err != nil {
			return err
		}
		err = meta.EachListItem(page, func(item runtime.Object) error {
			visit(item.(client.Object))
			return ctx.Err()
		})
		if next = page.GetContinue(); next == "" || err != nil {
			return err
		}
	}
}

// renewedToken returns the token that the API server offers for an expired one. It lists the remaining objects in their current version.
func renewedToken(err error) string {
	var status apierrors.APIStatus
	if !apierrors.IsResourceExpired(err) || !errors.As(err, &status) {
		return ""
	}
	return status.Status().Continue
}

func metadataList(version schema.GroupVersion, kind string) *metav1.PartialObjectMetadataList {
	return &metav1.PartialObjectMetadataList{APIVersion: version.String(), Kind: kind + "List"}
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
			if i.query.OldValue != nil {
				whole, _ := workload.Of(object)
				i.searchTemplate(whole)
			}
			slim, _ := workload.Slim(object)
			w, _ := workload.Of(slim.(client.Object))
			listed[w.Key] = w
		}); err != nil {
			return fmt.Errorf("list the workloads: %w", err)
		}
	}
	i.workloads, err = (&workload.Client{Cache: listed, Live: i.Client}).InNamespace(ctx, i.namespace)
	for _, w := range i.workloads {
		if !workload.BuiltIn(w.Key.Kind) {
			i.searchTemplate(w)
		}
	}
	return err
}

func (i *inventory) readReplicaSets(ctx context.Context) error {
	i.replicaSetOwners = map[types.UID]*metav1.OwnerReference{}
	return i.each(ctx, metadataList(appsv1.SchemeGroupVersion, "ReplicaSet"), func(set client.Object) {
		i.replicaSetOwners[set.GetUID()] = metav1.GetControllerOf(set)
	})
}

func (i *inventory) readRequests(ctx context.Context) error {
	i.requests = map[v1alpha1.TargetRef]*v1alpha1.KickRequest{}
	return i.each(ctx, &v1alpha1.KickRequestList{}, func(object client.Object) {
		request := object.(*v1alpha1.KickRequest)
		i.requests[request.Spec.TargetRef] = &v1alpha1.KickRequest{
			Namespace: request.Namespace, Generation: request.Generation,
			Spec: request.Spec, Status: request.Status,
		}
	})
}

func (i *inventory) readPolicies(ctx context.Context) (err error) {
	resolver := inspect.NewResolver(i.Cluster, i.kick)
	i.policies, err = resolver.ListPolicies(ctx, i.namespace)
	i.forbiddenPolicyReads = inspect.ForbiddenPolicyReads(resolver)
	i.withoutSecrets = resolver.RunsWithoutSecrets(i.policies)
	if err != nil || !slices.ContainsFunc(i.policies, func(p v1alpha1.Policy) bool { return p.GetNamespace() == "" }) {
		return err
	}
	i.namespaceLabels = map[string]labels.Set{}
	keep := func(namespace client.Object) { i.namespaceLabels[namespace.GetName()] = namespace.GetLabels() }
	if i.namespace == metav1.NamespaceAll {
		return i.each(ctx, &corev1.NamespaceList{}, keep)
	}
	var own corev1.Namespace
	err = i.Client.Get(ctx, client.ObjectKey{Name: i.namespace}, &own)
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
