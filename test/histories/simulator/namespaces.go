package simulator

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/judge"
)

// Most histories have only the namespace shop. An object in another namespace has that namespace in its name, as in web.team1, so the
// simulator needs no second key. Only the API server shows a source as "db" in each namespace.

// Qualified returns the simulator's name for an object of a namespace.
func Qualified(name, in string) string {
	if in == Namespace {
		return name
	}
	return name + "." + in
}

// Split is the reverse of qualified.
func Split(qualified string) (name, in string) {
	if name, in, found := strings.Cut(qualified, "."); found {
		return name, in
	}
	return qualified, Namespace
}

func namespaceOf(qualified string) string {
	_, in := Split(qualified)
	return in
}

// Namespace is the workload's namespace.
func (k WorkloadKey) Namespace() string { return namespaceOf(k.Name) }

// CopyIn returns the simulator's name for a source of a namespace.
func CopyIn(in string, name sourceref.Source) sourceref.Source {
	return sourceref.Source{Kind: name.Kind, Name: Qualified(name.Name, in)}
}

// LocalSource returns the source that the workload gets for a name in its template.
func (w *Workload) LocalSource(name sourceref.Source) sourceref.Source {
	return CopyIn(w.Key.Namespace(), name)
}

// layoutOf returns the layout of a template, with the sources of the workload's namespace.
func (w *Workload) layoutOf(id TemplateID) podLayout {
	s := PodLayouts[id.Layout]
	if w.Key.Namespace() != Namespace {
		s.uses = slices.Clone(s.uses)
		for i := range s.uses {
			s.uses[i].source = w.LocalSource(s.uses[i].source)
		}
	}
	return s
}

// EnforcePodSecurity gives a namespace a Pod Security level that no template meets, or takes it away. The simulator goes on creating Pods,
// so only the judge holds a restart against KICK.
func (c *Cluster) EnforcePodSecurity(in string, enforces bool) {
	const label = "pod-security.kubernetes.io/enforce"
	stored := c.Objects[Address{"Namespace", in}]
	if stored == nil {
		return
	}
	namespace := &corev1.Namespace{}
	CopyInto(namespace, stored)
	if delete(namespace.Labels, label); enforces {
		metav1.SetMetaDataLabel(&namespace.ObjectMeta, label, "restricted")
	}
	c.Logf("namespace %s enforces Pod Security: %t", in, enforces)
	c.Put(namespace)
	for _, w := range c.SortedWorkloads() {
		if w.Key.Namespace() == in {
			c.Trace.block(w.Key, judge.PodSecurityEnforced, enforces)
		}
	}
}

// DeleteNamespace deletes a namespace with its workloads, sources and policies.
func (c *Cluster) DeleteNamespace(in string) {
	for _, w := range c.SortedWorkloads() {
		if w.Key.Namespace() == in {
			c.DeleteWorkload(w)
		}
	}
	for _, name := range c.SortedSources() {
		if namespaceOf(name.Name) == in && c.Sources[name] != nil {
			c.Remove(name)
		}
	}
	for _, p := range c.Objects.All("KickPolicy") {
		if p.GetNamespace() == in {
			c.DeletePolicy(p.GetName())
		}
	}
	c.DeleteObject(Address{"Namespace", in})
}
