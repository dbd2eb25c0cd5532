package scan

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Place is a part of an object that holds the old value of the query.
type Place struct {
	Namespace string `json:"namespace"`
	// Object is KIND/NAME, and Part says where in the object the value is.
	Object string `json:"object"`
	Part   string `json:"part"`
	// Consumers use that key of a Secret or ConfigMap, or will at their next start.
	Consumers []string `json:"consumers,omitempty"`
	// Source is that Secret or ConfigMap, and Readers are the Pods that may have read the key.
	Source  source.Key `json:"-"`
	Readers []Reader   `json:"-"`
}

// Reader names a Pod with its owner. A later Pod of the same name is another Reader.
type Reader struct {
	Namespace, Owner, Pod string
	createdAt             int64
}

// Message says where the value is, and who uses it.
func (p Place) Message() string {
	message := p.Object + " in namespace " + p.Namespace + " has the old value in " + p.Part
	if len(p.Consumers) > 0 {
		message += ", used by " + textutil.JoinShort(p.Consumers)
	}
	return message
}

// oldValueSearch is what an inventory keeps for Query.OldValue.
type oldValueSearch struct {
	places []Place
	// otherUsers holds, by source, the users that the owners do not show: CronJobs, and whoever pulls images with a Secret.
	otherUsers map[source.Key][]sourceUser
}

type sourceUser struct {
	name      string
	reference sourceref.Reference
}

// searchSpec searches a Pod or a Pod template of the named object.
func (i *inventory) searchSpec(namespace, object string, spec *corev1.PodSpec) {
	if i.query.OldValue == nil {
		return
	}
	parts := i.query.OldValue.LiteralsIn(spec)
	i.mutex.Lock()
	for _, part := range parts {
		i.search.places = append(i.search.places, Place{Namespace: namespace, Object: object, Part: part})
	}
	i.mutex.Unlock()
	for _, pull := range spec.ImagePullSecrets {
		secret := sourceref.Reference{Source: sourceref.Source{Kind: v1alpha1.Secret, Name: pull.Name}, AllKeys: true}
		i.addOtherUser(namespace, object+" (image pulls)", secret)
	}
}

// searchPod also searches the annotations, which a container can read through the downward API.
func (i *inventory) searchPod(o *owner, pod *corev1.Pod) {
	if i.query.OldValue == nil {
		return
	}
	i.searchSpec(pod.Namespace, o.String(), &pod.Spec)
	for name, value := range pod.Annotations {
		if name != corev1.LastAppliedConfigAnnotation && i.query.OldValue.FoundIn([]byte(value)) {
			place := Place{Namespace: pod.Namespace, Object: o.String(), Part: "the Pod annotation " + name}
			i.search.places = append(i.search.places, place)
		}
	}
}

func (i *inventory) searchTemplate(w *workload.Workload) {
	if spec := w.PodSpec(); spec != nil {
		i.searchSpec(w.Key.Namespace, w.Key.ID().String(), spec)
	}
}

func (i *inventory) addOtherUser(namespace, name string, reference sourceref.Reference) {
	i.mutex.Lock()
	defer i.mutex.Unlock()
	if i.search.otherUsers == nil {
		i.search.otherUsers = map[source.Key][]sourceUser{}
	}
	key := source.Key{Namespace: namespace, Source: reference.Source}
	if !slices.ContainsFunc(i.search.otherUsers[key], func(user sourceUser) bool { return user.name == name }) {
		i.search.otherUsers[key] = append(i.search.otherUsers[key], sourceUser{name, reference})
	}
}

// searchCronJob searches the template of a CronJob, and notes its sources.
func (i *inventory) searchCronJob(cronJob client.Object, spec *corev1.PodSpec, references []sourceref.Reference) {
	if i.query.OldValue == nil {
		return
	}
	name := "cronjob/" + cronJob.GetName()
	i.searchSpec(cronJob.GetNamespace(), name, spec)
	for _, reference := range references {
		i.addOtherUser(cronJob.GetNamespace(), name, reference)
	}
}

// searchSource searches the values of a source, once the Pods are known.
func (i *inventory) searchSource(key source.Key, content fingerprint.Content) {
	for name, value := range content.Values() {
		if i.query.OldValue.FoundIn(value) {
			i.search.places = append(i.search.places, i.placeIn(key, name))
		}
	}
}

func (i *inventory) placeIn(key source.Key, name string) Place {
	place := Place{Namespace: key.Namespace, Object: key.DisplayName(), Part: "the key " + name, Source: key}
	reads := func(reference sourceref.Reference) bool {
		return reference.Source == key.Source && reference.Reads(name)
	}
	for _, o := range i.owners {
		if o.namespace != key.Namespace {
			continue
		}
		declared := func(reference sourceref.Reference) bool {
			return reference.Origin != sourceref.Template && reads(reference)
		}
		uses := slices.ContainsFunc(o.references, reads)
		for _, pod := range o.pods {
			podReads := slices.ContainsFunc(pod.SourceRefs, reads) || slices.ContainsFunc(o.references, declared)
			uses = uses || podReads
			if podReads && !pod.ScheduledAt.IsZero() {
				place.Readers = append(place.Readers, Reader{o.namespace, o.String(), pod.Name, pod.CreatedAt.Unix()})
			}
		}
		if uses {
			place.Consumers = append(place.Consumers, o.String())
		}
	}
	for _, user := range i.search.otherUsers[key] {
		if reads(user.reference) {
			place.Consumers = append(place.Consumers, user.name)
		}
	}
	slices.Sort(place.Consumers)
	return place
}

// formerReaders returns the Pods that still run, of those that earlier scans have seen using the old value. No timestamp has to show that
// the value is gone from their source: its key, or the source itself, may have been deleted.
func (i *inventory) formerReaders() (running []Reader) {
	if i.query.OldValue == nil || i.query.Previous == nil {
		return nil
	}
	seen := map[Reader]bool{}
	for _, reader := range i.query.Previous.FormerReaders {
		seen[reader] = true
	}
	for _, place := range i.query.Previous.OldValue {
		for _, reader := range place.Readers {
			seen[reader] = true
		}
	}
	for _, o := range i.withPods() {
		for _, pod := range o.pods {
			if reader := (Reader{o.namespace, o.String(), pod.Name, pod.CreatedAt.Unix()}); seen[reader] {
				running = append(running, reader)
			}
		}
	}
	return running
}

// sortedPlaces names each place once, although every Pod of a workload repeats the literals of its template.
func sortedPlaces(places []Place) []Place {
	compare := func(a, b Place) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Object, b.Object), strings.Compare(a.Part, b.Part))
	}
	slices.SortFunc(places, compare)
	return slices.CompactFunc(places, func(a, b Place) bool { return compare(a, b) == 0 })
}
