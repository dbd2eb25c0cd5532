package migrate

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

// honoring is a migration that leaves the annotations in charge.
type honoring struct {
	Cluster
	// reloaders are the installations that restart anything.
	reloaders []Reloader
	spec      v1alpha1.KickPolicySpec
	parsed    policy.Policy
	// namespaces is the selector of the cluster policy.
	namespaces metav1.LabelSelector
	notes      []string
}

// Honoring makes one policy that honours the annotations as they stand: for the cluster if that may have one, otherwise for each namespace.
// It names each workload for which KICK then does something else than the other tool.
func Honoring(c Cluster) Migration {
	if len(c.Reloaders) == 0 {
		c.Reloaders = []Reloader{Assumed()}
	}
	c.Workloads = withLentTemplates(c.Workloads)
	h := &honoring{Cluster: c}
	h.readFlags()
	h.discover()
	h.parsed, _ = policy.Parse(h.policyIn(""))
	migration := Migration{Notes: h.notes, honors: true}
	if c.Whole && len(h.spec.Discovery.Honor) > 0 {
		migration.Everywhere = &v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{
			NamespaceSelector: h.namespaces, Discovery: &h.spec.Discovery, Adoption: h.spec.Adoption, Guard: h.spec.Guard,
		}}
		// A stored policy that is the printed one keeps its name.
		migration.Everywhere.Name = freeName(slices.DeleteFunc(slices.Clone(c.ClusterPolicies), func(p v1alpha1.ClusterKickPolicy) bool {
			return stores(h.policyIn(""), *p.Terms()) && equality.Semantic.DeepEqual(p.Spec.NamespaceSelector, h.namespaces)
		}))
	}
	namespaces := c.byNamespace()
	for _, name := range slices.Sorted(maps.Keys(namespaces)) {
		if plan := h.planOf(c.namespace(name), namespaces[name]); len(plan.Policies)+len(plan.Gaps) > 0 {
			migration.Plans = append(migration.Plans, plan)
		}
	}
	return migration
}

func (h *honoring) note(format string, args ...any) {
	h.notes = append(h.notes, fmt.Sprintf(format, args...))
}

// readFlags takes over the flags of Reloader that a policy can express, and notes the others.
func (h *honoring) readFlags() {
	for i := range h.Reloaders {
		r := &h.Reloaders[i]
		unfollowed := func(applies bool, text string) {
			if applies {
				h.note("Reloader in namespace %s %s", r.Namespace, text)
			}
		}
		if r.WebhookURL != "" {
			unfollowed(true, "restarts nothing (--webhook-url), so its annotations are left alone.")
			continue
		}
		h.reloaders = append(h.reloaders, *r)
		_, sourcesSaid := labelSelector(r.sources)
		_, namespacesSaid := labelSelector(r.namespaces)
		unfollowed(r.AutoReloadAll, "also restarts workloads without annotations (--auto-reload-all). "+
			"Run migrate without --honor for those.")
		unfollowed(r.Names != foreign.Usual(), "reads annotations under other names. KICK honours only the usual ones.")
		unfollowed(r.ReloadOnDelete, "also restarts workloads when a source is deleted (--reload-on-delete). KICK does not.")
		unfollowed(len(r.IgnoredSources) > 0, "ignores a kind of source (--resources-to-ignore). KICK follows both kinds; "+
			"label a source "+policy.IgnoreLabel+"=true to leave it out.")
		unfollowed(!sourcesSaid, "has a --resource-label-selector that no dependencySelector can say, so all sources count.")
		unfollowed(!namespacesSaid, "has a --namespace-selector that no namespaceSelector can say, so all namespaces count.")
	}
	if len(h.reloaders) == 1 {
		h.spec.Discovery.DependencySelector, _ = labelSelector(h.reloaders[0].sources)
	}
	if len(h.reloaders) > 1 {
		h.note("There are %d Reloaders. One policy cannot have the selectors of each, so it has none of them.", len(h.reloaders))
	}
	h.namespaces = namespacesOf(h.reloaders)
}

// namespacesOf selects the namespaces of all Reloaders, and more if one selector cannot say that.
func namespacesOf(reloaders []Reloader) metav1.LabelSelector {
	var only []string
	for i := range reloaders {
		r := &reloaders[i]
		switch {
		case r.Only != nil:
			only = append(only, r.Only...)
		case len(reloaders) > 1:
			return metav1.LabelSelector{}
		default:
			selector, _ := labelSelector(r.namespaces)
			return except(selector, slices.Clone(r.IgnoredNamespaces))
		}
	}
	if slices.Sort(only); len(only) == 0 {
		return metav1.LabelSelector{}
	}
	return requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpIn, slices.Compact(only))
}

// discover asks for the tools, the kinds and the driver that the workloads need.
func (h *honoring) discover() {
	h.spec.Adoption, h.spec.Guard = v1alpha1.AdoptionTrust, v1alpha1.GuardWarn
	discovery := &h.spec.Discovery
	if len(h.reloaders) > 0 {
		discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
	}
	if slices.ContainsFunc(h.Workloads, func(w Workload) bool { return judgeWave(w).covered }) {
		discovery.Honor = append(discovery.Honor, v1alpha1.Wave)
	}
	if slices.ContainsFunc(h.Workloads, h.annotatedRollout) {
		discovery.Kinds = append(slices.Clone(policy.KindsOf(discovery)), v1alpha1.ArgoRollout)
		h.note("Rollouts also need KICK's chart value argoRollouts.enabled.")
	}
	if slices.ContainsFunc(h.reloaders, func(r Reloader) bool { return r.CSI }) && slices.ContainsFunc(h.Workloads, asksForClass) {
		discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
		h.note("SecretProviderClasses also need KICK's chart value secretsStoreCSI.enabled.")
	}
}

func (h *honoring) annotatedRollout(w Workload) bool {
	asked := func(tool v1alpha1.Tool) bool { return foreign.TriggersOf(tool, w.annotated()).Asked() }
	return w.Kind == string(v1alpha1.ArgoRollout) && slices.ContainsFunc(h.spec.Discovery.Honor, asked)
}

func asksForClass(w Workload) bool {
	return slices.ContainsFunc(w.Consumes, func(s deps.Source) bool {
		return s.Kind == v1alpha1.SecretProviderClass && foreign.TriggersOf(v1alpha1.Reloader, w.annotated()).Fires(s, false)
	})
}

// reaches reports whether the policy applies in a namespace. Labels that may not be seen count as matching.
func (h *honoring) reaches(here place) bool {
	selector, err := metav1.LabelSelectorAsSelector(&h.namespaces)
	unknown := !here.labelled && slices.ContainsFunc(h.reloaders, func(r Reloader) bool { return r.SelectsNamespaces() })
	return here.name != h.Reserved && len(h.spec.Discovery.Honor) > 0 &&
		(unknown || err == nil && selector.Matches(labels.Merge(here.labels, labels.Set{corev1.LabelMetadataName: here.name})))
}

func (h *honoring) planOf(here place, all []Workload) Plan {
	var said gaps
	var covers []string
	for _, w := range all {
		selected := h.reaches(here) && h.parsed.SelectsWorkload(w.described())
		if i := slices.IndexFunc(all, w.lendsTo); selected && i >= 0 {
			if !h.parsed.SelectsWorkload(all[i].described()) {
				said.add(w.String(), fmt.Sprintf("%s runs its template, so KICK does not restart it; annotate the Rollout", all[i]))
			}
			continue
		}
		if selected {
			covers = append(covers, w.String())
		}
		said.add(w.String(), h.differences(here, w, selected)...)
	}
	plan := Plan{Namespace: here.name, Gaps: said.lines()}
	if !h.Whole && len(covers) > 0 {
		object := h.policyIn(here.name)
		object.Name = nameFor(object, nil, here.policies)
		plan.Policies = []Policy{{Object: object, Covers: covers}}
	}
	return plan
}

// differences says what KICK does not honour of a workload, or does for it beyond the other tools.
func (h *honoring) differences(here place, w Workload, selected bool) (said []string) {
	restarter := here.restarter(w)
	switch {
	case selected && restarter == "":
		said = []string{"the flags of Reloader keep it from restarting this workload, and KICK will restart it"}
	case selected, restarter == "":
	case instead[w.Kind] != "":
		return []string{leftAlone(w)}
	case here.name == h.Reserved:
		return []string{"KICK manages nothing in its own namespace"}
	case !h.reaches(here):
		return []string{restarter + " restarts it, but the policy keeps to the namespaces of Reloader; add a KickPolicy here"}
	default:
		said = []string{restarter + " restarts it without an annotation that KICK honours; add " + foreign.Usual().Auto + `: "true"`}
	}
	if h.reaches(here) {
		said = append(said, policy.Misread([]policy.Policy{h.parsed}, w.described())...)
	}
	if judgeWave(w).covered && h.spec.Discovery.DependencySelector != nil {
		said = append(said, "the dependencySelector, which is Reloader's, narrows the sources of Wave too")
	}
	if slices.ContainsFunc(h.reloaders, func(r Reloader) bool { return r.hasPaused(w) }) {
		said = append(said, pausedByReloader(w))
	}
	if has(w.Annotations, foreign.WaveStopped) {
		said = append(said, waveHasStopped)
	}
	return said
}

// restarter names the tool that is told to restart a workload, empty for none.
func (p place) restarter(w Workload) string {
	for i := range p.reloaders {
		r := &p.reloaders[i]
		if asks := r.triggers(w); r.whyIgnored(w, p.labels, p.labelled) == "" && (asks.Asked() || coversFutureSources(asks)) {
			return string(v1alpha1.Reloader)
		}
	}
	if judgeWave(w).covered {
		return string(v1alpha1.Wave)
	}
	return ""
}

// Restarts reports whether Reloader is told to restart a workload in a namespace with these labels, nil if they are unknown.
func (r *Reloader) Restarts(w Workload, namespace labels.Set) bool {
	return place{reloaders: []Reloader{*r}, labels: namespace, labelled: namespace != nil}.restarter(w) == string(v1alpha1.Reloader)
}

func (h *honoring) policyIn(namespace string) *v1alpha1.KickPolicy {
	object := terms{}.policy(namespace)
	object.Spec = h.spec
	return object
}
