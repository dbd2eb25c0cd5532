package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
)

const fewerSources = "the annotations name Secrets or ConfigMaps that these policies do not cover. Use --honor, " +
	"or list them in the annotation " + deps.ExtraSources + "."

// Of makes policies that select by labels what the other tools restart.
func Of(c Cluster) *Migration {
	m := begin(c, false)
	r := &m.Reloaders[0]
	everything := m.Whole && len(m.Reloaders) == 1 && r.on("auto-reload-all") && r.only == nil && r.flags["webhook-url"] == ""
	ordinary := r.terms()
	ordinary.rest = true
	var exceptions []string
	for name, all := range m.byNamespace() {
		if !m.manages(name) {
			continue
		}
		all = slices.DeleteFunc(all, func(w Workload) bool { return !w.restartable() })
		groups := map[terms][]Workload{}
		for _, w := range all {
			if agreed, covered := m.termsOf(w); covered {
				groups[agreed] = append(groups[agreed], w)
			}
		}
		if len(groups) > 0 {
			m.leaveOut(name, all)
		}
		if !everything || len(groups[ordinary]) < len(all) {
			m.cover(name, groups, all)
			exceptions = append(exceptions, name)
		}
	}
	if everything { // One policy covers the namespaces without exceptions, and future ones.
		namespaces := r.namespacesBut(exceptions)
		m.add(printed{spec: ordinary.spec(), namespaces: &namespaces})
	}
	return m
}

// cover makes a policy for each group of workloads, and the commands to run before applying them.
func (m *Migration) cover(namespace string, groups map[terms][]Workload, all []Workload) {
	selection := selection{namespace: namespace, given: map[string]string{}}
	for _, agreed := range slices.SortedFunc(maps.Keys(groups), terms.compare) {
		chosen, spec := groups[agreed], agreed.spec()
		others := slices.DeleteFunc(slices.Clone(all), func(w Workload) bool {
			return slices.ContainsFunc(chosen, func(c Workload) bool { return c.Kind == w.Kind && c.Name == w.Name })
		})
		if agreed.rest {
			spec.Discovery.WorkloadSelector = selection.allBut(others, chosen)
		} else {
			spec.Discovery.WorkloadSelector = selection.only(agreed.mark(), chosen, others)
		}
		m.add(printed{namespace: namespace, spec: spec, covers: chosen})
	}
	m.before = append(m.before, selection.commands...)
}

// termsOf returns the terms of a workload's policy, and false if no other tool restarts it for a source of its Pod template.
func (m *Migration) termsOf(w Workload) (terms, bool) {
	for i := range m.Reloaders {
		if r := &m.Reloaders[i]; r.Restarts(w, m.Namespaces[w.Namespace]) && m.followsTemplate(r, w) {
			agreed := r.terms()
			agreed.pause, _ = r.pause(w)
			agreed.rest = r.on("auto-reload-all") && agreed.pause == 0
			return agreed, true
		}
	}
	return terms{keys: true}, w.Waved()
}

// followsTemplate reports whether Reloader restarts a workload for sources of its Pod template, and says where it goes by other sources.
func (m *Migration) followsTemplate(r *Reloader, w Workload) bool {
	asks, sources := r.triggers(w), m.Sources[w.Namespace]
	watched := func(source deps.Source) bool {
		seen, known := sources[source]
		skipped := seen.Annotations[r.Ignore] == "true" || !r.sources.Matches(seen.Labels)
		skipped = skipped && known
		return r.watches(source.Kind) && !skipped
	}
	var both, more bool
	for _, source := range w.Consumes {
		seen, known := sources[source]
		fires := asks.Fires(source, !known || seen.Annotations[r.Match] == "true")
		if source.Kind == v1alpha1.SecretProviderClass {
			m.sayIf(fires, w, "these policies do not restart for changes of a SecretProviderClass. Use --honor.")
		} else if watched(source) {
			both, more = both || fires, more || !fires
		}
	}
	named, _ := asks.Listed()
	for source := range sources {
		if asks.Names(source) {
			named = append(named, source)
		}
	}
	m.sayIf(slices.ContainsFunc(named, func(s deps.Source) bool { return watched(s) && !slices.Contains(w.Consumes, s) }), w, fewerSources)
	m.sayIf(both && more, w, "these policies restart for every Secret and ConfigMap in the Pod template, but Reloader only for some. "+
		"Use --honor.")
	future := !more && coversFutureSources(asks)
	m.sayIf(!both && !future, w,
		"the annotations name nothing that the Pod template uses, so no policy selects these workloads. Use --honor.")
	return both || future
}

// pause is how long Reloader collects changes before it rolls a Deployment out.
func (r *Reloader) pause(w Workload) (time.Duration, bool) {
	period, err := time.ParseDuration(w.Annotations[r.PausePeriod])
	if err != nil || period <= 0 || w.Kind != string(v1alpha1.Deployment) {
		return 0, false
	}
	return max(period, time.Second), true // A policy takes no units below the second.
}

// leaveOut makes KICK ignore the sources that Reloader ignores, unless Wave restarts a workload for them.
func (m *Migration) leaveOut(namespace string, all []Workload) {
	for _, key := range slices.SortedFunc(maps.Keys(m.Sources[namespace]), deps.Source.Compare) {
		source, name := m.Sources[namespace][key], strings.ToLower(string(key.Kind))+"/"+key.Name
		ignored := slices.ContainsFunc(m.Reloaders, func(r Reloader) bool {
			reads := func(w Workload) bool { return r.Restarts(w, m.Namespaces[namespace]) }
			return source.Annotations[r.Ignore] == "true" && slices.ContainsFunc(all, reads)
		})
		switch {
		case !ignored, source.Labels[policy.IgnoreLabel] == "true":
		case slices.ContainsFunc(all, func(w Workload) bool { return w.Waved() && slices.Contains(w.Consumes, key) }):
			m.say(namespace+"/"+name, "Reloader ignores these objects and Wave does not, so KICK restarts every workload that uses them. "+
				"Use --honor.")
		default:
			m.before = append(m.before, fmt.Sprintf("kubectl label %s -n %s %s=true", name, namespace, policy.IgnoreLabel))
		}
	}
}
