package scan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// owner is a workload or any other controller of Pods, or a Pod without a controller.
type owner struct {
	metav1.OwnerReference
	namespace string
	pods      []freshness.Pod
	exits     freshness.Exits
	// identities holds, by Pod, what tells it from another Pod of the same name.
	identities map[string]podIdentity
	// staticRefs holds, by Pod, the references that the kubelet never refreshes while their container runs.
	staticRefs map[string][]sourceref.Reference
	// argoRolloutPods holds the Pods of an Argo Rollout, because only they show how far its restart has come.
	argoRolloutPods []rollout.Pod
	// references come from a workload's template and from annotations. typos are the errors in those annotations.
	references []sourceref.Reference
	typos      []string

	// The other fields are set for the kinds that KICK restarts.
	workload  *workload.Workload
	effective policy.Effective
	request   *v1alpha1.KickRequest
	// templateUser names the workload that runs this workload's template, empty for none.
	templateUser string
}

type podIdentity struct {
	uid     types.UID
	version string
}

// String is KIND/NAME. Whoever creates a Pod can write any text there.
func (o *owner) String() string { return textutil.Truncate(textutil.ObjectName(o.Kind, o.Name), 320) }

func (i *inventory) readPods(ctx context.Context) error {
	i.addWorkloads()
	options := &client.ListOptions{LabelSelector: i.query.Labels}
	if i.query.Pod != "" {
		client.MatchingFields{metav1.ObjectNameField: i.query.Pod}.ApplyToList(options)
	}
	if err := i.each(ctx, &corev1.PodList{}, func(pod client.Object) { i.addPod(pod.(*corev1.Pod)) }, options); err != nil {
		return fmt.Errorf("list the Pods: %w", err)
	}
	for _, o := range i.owners {
		o.exits.MarkSuccessors(o.pods)
	}
	return nil
}

// readJobs adds the declarations of the Jobs that have Pods.
func (i *inventory) readJobs(ctx context.Context) error {
	if !slices.ContainsFunc(i.withPods(), func(o *owner) bool { return o.Kind == "Job" }) {
		return nil
	}
	err := i.each(ctx, metadataList(batchv1.SchemeGroupVersion, "Job"), func(job client.Object) {
		i.owners[job.GetUID()].declare(job)
	})
	if apierrors.IsForbidden(err) {
		i.forbiddenReads = append(i.forbiddenReads, "Dependencies in the annotations of Jobs: you do not have permission to list Jobs")
		err = nil
	}
	return err
}

// readCronJobs keeps the CronJobs whose Jobs use the source of the query.
func (i *inventory) readCronJobs(ctx context.Context) error {
	return i.each(ctx, &batchv1.CronJobList{}, func(object client.Object) {
		job := &object.(*batchv1.CronJob).Spec.JobTemplate
		references := jobReferences(job.Annotations, &job.Spec.Template)
		i.searchJobTemplate(object.GetNamespace(), "cronjob/"+object.GetName(), &job.Spec.Template, references)
		if usesSource(references, i.query.Source) {
			i.cronJobs = append(i.cronJobs, client.ObjectKeyFromObject(object))
		}
	})
}

func jobReferences(annotations map[string]string, template *corev1.PodTemplateSpec) []sourceref.Reference {
	declared := slices.Concat(sourceref.DeclaredSources(annotations), sourceref.DeclaredSources(template.Annotations))
	return sourceref.WithAnnotated(sourceref.Extract(&template.Spec), sourceref.Declared, declared...)
}

// refersTo reports whether the template or the annotations of an owner name a source.
func (o *owner) refersTo(name sourceref.Source) bool { return usesSource(o.references, name) }

// declare adds the sources that a Pod or Job declares. A workload has only its own declarations.
func (o *owner) declare(object client.Object) {
	if o != nil && o.workload == nil {
		o.references = sourceref.WithAnnotated(o.references, sourceref.Declared, sourceref.DeclaredSources(object.GetAnnotations())...)
		o.typos = append(o.typos, sourceref.DeclarationProblems(object.GetAnnotations(), nil)...)
	}
}

// addPod keeps only the evidence of a Pod, with its owner. An ephemeral container counts like any other until it ends.
func (i *inventory) addPod(pod *corev1.Pod) {
	for _, c := range pod.Spec.EphemeralContainers {
		ended := func(status corev1.ContainerStatus) bool {
			return status.Name == c.Name && status.State.Terminated != nil
		}
		if !slices.ContainsFunc(pod.Status.EphemeralContainerStatuses, ended) {
			pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container(c.EphemeralContainerCommon))
		}
	}
	pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, pod.Status.EphemeralContainerStatuses...)
	if freshness.EndedByExit(pod) {
		i.ownerOf(pod).exits.Add(pod)
	}
	evidence, runs := freshness.PodOf(pod)
	if !runs {
		return
	}
	i.pods++
	if len(csi.Classes(&pod.Spec)) > 0 {
		i.csiPods++
	}
	o := i.ownerOf(pod)
	o.declare(pod)
	i.searchPod(o, pod)
	o.pods = append(o.pods, evidence)
	if o.identities == nil {
		o.identities = map[string]podIdentity{}
	}
	o.identities[pod.Name] = podIdentity{uid: pod.UID, version: pod.ResourceVersion}
	o.staticRefs[pod.Name] = staticReferences(pod.Spec)
	if o.workload != nil && o.workload.RolloutState().ProgressFromPods {
		o.argoRolloutPods = append(o.argoRolloutPods, rollout.PodOf(pod))
	}
}

func (i *inventory) addWorkloads() {
	i.owners = map[types.UID]*owner{}
	templateUsers := map[workload.Key]string{}
	policiesIn := i.policiesIn()
	for _, w := range i.workloads {
		if referenced, found := w.ReferencedWorkload(); found {
			templateUsers[referenced] = w.Key.ID().String()
		}
	}
	for _, w := range i.workloads {
		effective := policy.EffectiveFor(policiesIn(w.Key.Namespace), w.ForPolicy())
		i.owners[w.UID()] = &owner{
			OwnerReference: w.OwnerReference(), namespace: w.Key.Namespace, staticRefs: map[string][]sourceref.Reference{},
			workload: w, effective: effective, request: i.requests[w.TargetRef()], templateUser: templateUsers[w.Key],
			typos: sourceref.DeclarationProblems(w.ForPolicy().Annotations, w.TemplateAnnotations()),
		}
	}
	i.addListedSources()
}

// addListedSources sets the references of the workloads. The patterns in the annotations of other tools match the sources read so far.
func (i *inventory) addListedSources() {
	for _, w := range i.workloads {
		o := i.owners[w.UID()]
		listed, patterns := o.effective.NamedSources()
		for _, kind := range patterns {
			for key := range i.sources[kind] {
				name := sourceref.Source{Kind: kind, Name: key.Name}
				if key.Namespace == w.Key.Namespace && o.effective.NamesSource(name) {
					listed = append(listed, name)
				}
			}
		}
		o.references = sourceref.WithAnnotated(w.References(), sourceref.OtherTool, slices.DeleteFunc(listed, w.ReadsCopyOf)...)
	}
}

// ownerOf finds the owner of a Pod by its UID. A reference to an owner in another namespace is invalid, and the Pod then counts as having
// none.
func (i *inventory) ownerOf(pod *corev1.Pod) *owner {
	itself := &metav1.OwnerReference{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}
	reference := cmp.Or(metav1.GetControllerOfNoCopy(pod), itself)
	reference = cmp.Or(i.replicaSetOwners[reference.UID], reference)
	if known := i.owners[reference.UID]; known != nil && known.namespace != pod.Namespace {
		reference = itself
	}
	if i.owners[reference.UID] == nil {
		i.owners[reference.UID] = &owner{
			OwnerReference: *reference, namespace: pod.Namespace, staticRefs: map[string][]sourceref.Reference{},
		}
	}
	return i.owners[reference.UID]
}

// staticReferences returns the references for environment variables and subPath mounts, of the containers that last as long as the Pod.
func staticReferences(spec corev1.PodSpec) []sourceref.Reference {
	ends := func(c corev1.Container) bool {
		return ptr.Deref(c.RestartPolicy, "") != corev1.ContainerRestartPolicyAlways
	}
	sidecars := slices.DeleteFunc(slices.Clone(spec.InitContainers), ends)
	spec.InitContainers = nil
	spec.Containers = slices.Concat(sidecars, spec.Containers)
	whole := func(mount corev1.VolumeMount) bool { return mount.SubPath == "" && mount.SubPathExpr == "" }
	for i := range spec.Containers {
		spec.Containers[i].VolumeMounts = slices.DeleteFunc(slices.Clone(spec.Containers[i].VolumeMounts), whole)
	}
	return sourceref.ExtractUnmerged(&spec)
}

// uses returns the sources that the Pods use, once the declarations of their workload are among their SourceRefs.
func (o *owner) uses() []sourceref.Reference {
	var refs []sourceref.Reference
	for _, pod := range o.pods {
		refs = append(refs, pod.SourceRefs...)
	}
	return sourceref.Merge(refs)
}

// usedSources returns what the Pods use, and what their owners refer to.
func (i *inventory) usedSources() sets.Set[source.Key] {
	used := sets.New[source.Key]()
	for _, o := range i.withPods() {
		for _, reference := range slices.Concat(o.uses(), o.references) {
			used.Insert(source.Key{Namespace: o.namespace, Source: reference.Source})
		}
	}
	return used
}

// withPods returns the owners that have Pods, in a stable order.
func (i *inventory) withPods() []*owner {
	owners := slices.DeleteFunc(slices.Collect(maps.Values(i.owners)), func(o *owner) bool { return len(o.pods) == 0 })
	slices.SortFunc(owners, func(a, b *owner) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.Name, b.Name))
	})
	return owners
}
