package migrate

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

const uncoveredSourcesMessage = "the annotations name Secrets or ConfigMaps that these policies do not cover. Use --honor, " +
	"or list them in the annotation " + sourceref.ExtraSources + "."

// ByLabels makes policies that select by labels what the other tools restart.
func ByLabels(c Cluster) *Migration {
	m := newMigration(c, false)
	r := &m.Reloaders[0]
	singleReloader := m.ClusterWide && len(m.Reloaders) == 1
	reloadsAll := r.enabled("auto-reload-all") && r.watchedNamespaces == nil && r.flags["webhook-url"] == ""
	ignoresKinds := slices.ContainsFunc(policy.KindsOf(&v1alpha1.Discovery{}), func(kind v1alpha1.WorkloadKind) bool {
		return !slices.Contains(r.workloadKinds(), kind)
	})
	everything := singleReloader && reloadsAll && !ignoresKinds
	defaultOptions := r.policyOptions()
	defaultOptions.catchAll = true
	var exceptions []string
	for name, all := range m.byNamespace() {
		if !m.manages(name) {
			continue
		}
		all = slices.DeleteFunc(all, func(w Workload) bool { return !w.restartable() })
		groups := map[policyOptions][]Workload{}
		for _, w := range all {
			if options, covered := m.policyOptionsOf(w); covered {
				groups[options] = append(groups[options], w)
			}
		}
		if len(groups) > 0 {
			m.labelIgnoredSources(name, all)
		}
		if !everything || len(groups[defaultOptions]) < len(all) {
			m.addLabelPolicies(name, groups, all)
			exceptions = append(exceptions, name)
		}
	}
	if everything { // One policy covers the namespaces without exceptions, and future namespaces.
		namespaces := r.namespaceSelectorExcluding(exceptions)
		m.addPolicy(generatedPolicy{spec: defaultOptions.spec(), namespaces: &namespaces})
	}
	return m
}

// addLabelPolicies makes a policy for each group of workloads, and the commands to run before applying them.
func (m *Migration) addLabelPolicies(namespace string, groups map[policyOptions][]Workload, all []Workload) {
	selectors := selectorBuilder{namespace: namespace, plannedLabels: map[string]string{}}
	for _, options := range slices.SortedFunc(maps.Keys(groups), policyOptions.compare) {
		selected := groups[options]
		spec := options.spec()
		others := slices.DeleteFunc(slices.Clone(all), func(w Workload) bool {
			return slices.ContainsFunc(selected, func(c Workload) bool { return c.Kind == w.Kind && c.Name == w.Name })
		})
		if options.catchAll {
			spec.Discovery.WorkloadSelector = selectors.selectAllExcept(others, selected)
		} else {
			spec.Discovery.WorkloadSelector = selectors.selectOnly(options.labelValue(), selected, others)
		}
		m.addPolicy(generatedPolicy{namespace: namespace, spec: spec, workloads: selected})
	}
	m.setupCommands = append(m.setupCommands, selectors.commands...)
}

// policyOptionsOf returns the options of a workload's policy. It returns false if neither tool restarts the workload for a source of its
// Pod template.
func (m *Migration) policyOptionsOf(w Workload) (policyOptions, bool) {
	for i := range m.Reloaders {
		if r := &m.Reloaders[i]; r.Restarts(w, m.Namespaces[w.Namespace]) && m.followsTemplate(r, w) {
			options := r.policyOptions()
			options.pausePeriod, _ = r.pausePeriod(w)
			options.catchAll = r.enabled("auto-reload-all") && options.pausePeriod == 0
			return options, true
		}
	}
	return policyOptions{keyGranularity: true}, m.restartedByWave(w)
}

// followsTemplate reports whether Reloader restarts a workload for sources of its Pod template. It records a difference if Reloader follows
// other sources than the policy would.
func (m *Migration) followsTemplate(r *Reloader, w Workload) bool {
	triggers := r.triggers(w)
	sources := m.Sources[w.Namespace]
	watched := func(source sourceref.Source) bool {
		metadata, known := sources[source]
		skipped := metadata.Annotations[r.Ignore] == "true" || !r.sources.Matches(metadata.Labels)
		skipped = skipped && known
		return r.watches(source.Kind) && !skipped
	}
	var usesTrigger, usesNonTrigger bool
	for _, source := range w.Consumes {
		metadata, known := sources[source]
		restarts := triggers.RestartsOn(source, !known || metadata.Annotations[r.Match] == "true")
		if source.Kind == v1alpha1.SecretProviderClass {
			m.addDifferenceIf(restarts, w, "these policies do not restart for changes of a SecretProviderClass. Use --honor.")
		} else if watched(source) {
			usesTrigger = usesTrigger || restarts
			usesNonTrigger = usesNonTrigger || !restarts
		}
	}
	named, _ := triggers.Listed()
	for source := range sources {
		if triggers.Lists(source) {
			named = append(named, source)
		}
	}
	notInTemplate := func(s sourceref.Source) bool { return watched(s) && !slices.Contains(w.Consumes, s) }
	m.addDifferenceIf(slices.ContainsFunc(named, notInTemplate), w, uncoveredSourcesMessage)
	m.addDifferenceIf(usesTrigger && usesNonTrigger, w,
		"these policies restart for every Secret and ConfigMap in the Pod template, but Reloader only for some. "+
			"Use --honor.")
	future := !usesNonTrigger && coversFutureSources(triggers)
	m.addDifferenceIf(!usesTrigger && !future, w,
		"the annotations name nothing that the Pod template uses, so no policy selects these workloads. Use --honor.")
	return usesTrigger || future
}

// pausePeriod is how long Reloader collects changes before it rolls a Deployment out.
func (r *Reloader) pausePeriod(w Workload) (time.Duration, bool) {
	period, err := time.ParseDuration(w.Annotations[r.PausePeriod])
	if err != nil || period <= 0 || w.Kind != string(v1alpha1.Deployment) {
		return 0, false
	}
	return max(period, time.Second), true // A policy takes no units below the second.
}

// labelIgnoredSources makes KICK ignore the sources that Reloader ignores, unless Wave restarts a workload for them.
func (m *Migration) labelIgnoredSources(namespace string, all []Workload) {
	for _, key := range slices.SortedFunc(maps.Keys(m.Sources[namespace]), sourceref.Source.Compare) {
		source := m.Sources[namespace][key]
		name := textutil.ObjectName(key.Kind, key.Name)
		ignored := slices.ContainsFunc(m.Reloaders, func(r Reloader) bool {
			reads := func(w Workload) bool { return r.Restarts(w, m.Namespaces[namespace]) }
			return source.Annotations[r.Ignore] == "true" && slices.ContainsFunc(all, reads)
		})
		switch {
		case !ignored, source.Labels[policy.IgnoreLabel] == "true":
		case slices.ContainsFunc(all, func(w Workload) bool { return m.restartedByWave(w) && slices.Contains(w.Consumes, key) }):
			m.addDifference(namespace+"/"+name,
				"Reloader ignores these objects and Wave does not, so KICK restarts every workload that uses them. "+
					"Use --honor.")
		default:
			m.setupCommands = append(m.setupCommands, gitops.LabelCommand(name, namespace, source.Labels, policy.IgnoreLabel+"=true"))
		}
	}
}
