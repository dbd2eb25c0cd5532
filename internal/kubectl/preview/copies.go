package preview

import (
	"cmp"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Copies says how far a bad change would get if the sources of one name were copies of each other.
type Copies struct {
	Source string `json:"source"`
	// Shared is true if the policy lists the source in sharedSources.
	Shared bool `json:"shared"`
	// NamespacesIfUnshared and NamespacesIfShared count the namespaces that a bad change would reach, without and with an entry in
	// sharedSources.
	NamespacesIfUnshared int `json:"reachWithout"`
	NamespacesIfShared   int `json:"reachWith"`
	// CanariesFirst is true if NamespacesIfShared needs the copies in canaryNamespaces to change first, or within the quiet period.
	CanariesFirst bool `json:"canariesFirst,omitempty"`
	// First are the canaries if the source is shared, and Why says what makes the first one a canary.
	First []string `json:"first,omitempty"`
	Why   string   `json:"why,omitempty"`
}

// copiesOf describes the shared sources of a cluster policy, and then the other sources that are consumed in several of its namespaces.
func copiesOf(forecast *canary.Forecast) []Copies {
	var shared, others []Copies
	for _, source := range forecast.Sources() {
		order := forecast.AcrossNamespaces(source)
		copies := Copies{Source: source.String(), Shared: forecast.Policy.SharesSource(source)}
		copies.NamespacesIfUnshared = countNamespaces(slices.Concat(order.First, order.Then))
		copies.NamespacesIfShared = countNamespaces(order.First)
		copies.CanariesFirst = copies.Shared && forecast.Policy.HasCanaryNamespaces()
		for _, peer := range order.First {
			copies.First = append(copies.First, peer.Qualified())
			copies.Why = order.First[0].Why()
		}
		if copies.Shared {
			shared = append(shared, copies)
		} else if copies.NamespacesIfUnshared > 1 && source.Kind != v1alpha1.SecretProviderClass {
			others = append(others, copies)
		}
	}
	slices.SortStableFunc(others, func(a, b Copies) int { return cmp.Compare(b.NamespacesIfUnshared, a.NamespacesIfUnshared) })
	return append(shared, others...)
}

func countNamespaces(peers []canary.Peer) int {
	namespaces := map[string]bool{}
	for _, peer := range peers {
		namespaces[peer.Namespace] = true
	}
	return len(namespaces)
}

// maxUnsharedSources is how many sources the text names that are not in sharedSources.
const maxUnsharedSources = 5

func (r Report) writeCopies(w *text.Writer) {
	if len(r.Copies) > 0 {
		w.Line("\nSecrets and ConfigMaps used in several namespaces (compared by name, not by content)")
	}
	unshared := 0
	for i, c := range r.Copies {
		if !c.Shared {
			unshared++
		}
		if unshared > maxUnsharedSources {
			w.Line("  and %d more, which -o json lists", len(r.Copies)-i)
			return
		}
		c.write(w)
	}
}

func (c Copies) write(w *text.Writer) {
	name := sourceref.Parse(c.Source).DisplayName()
	if c.NamespacesIfUnshared == 0 {
		w.Line("  %s: Warning: listed in sharedSources, but no running workload that the policy selects uses it; check its kind and name",
			name)
		return
	}
	w.Line("  %s: a bad change would reach %s without sharedSources, and %d with it",
		name, textutil.Plural(c.NamespacesIfUnshared, "namespace", "namespaces"), c.NamespacesIfShared)
	switch {
	case !c.Shared:
		w.Line("    not shared: if these are copies, add %s to spec.restart.sharedSources, and set spec.restart.canary to 1 or more",
			name)
	case len(c.First) == 0:
		w.Line("    Warning: no workload in canaryNamespaces can be the canary, so restarts for a change to these copies would wait " +
			"forever")
	default:
		w.Line("    shared: KICK would restart %s first, because %s", textutil.JoinShort(c.First), c.Why)
	}
	if c.CanariesFirst {
		w.Line("    update the copies in canaryNamespaces first: a namespace that gets the new value before all others does not wait for " +
			"a canary, so a bad change can reach one more namespace")
	}
}
