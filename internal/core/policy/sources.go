package policy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
)

// IgnoreLabel on a source, with the value "true", keeps its changes from counting, whatever the policies say.
const IgnoreLabel = "kick.dev/ignore"

// SecretsNotFollowed is how every message names the mode without Secrets.
const SecretsNotFollowed = "KICK does not follow Secrets (the chart value followSecrets is false)"

// ask is what the annotations of a workload ask of one honoured tool.
type ask struct {
	tool v1alpha1.Tool
	foreign.Triggers
}

// Honors reports whether the policy goes by the annotations of other tools.
func (p Policy) Honors() bool { return len(p.honor) > 0 }

// For returns the policy as it applies to one workload. Only such a policy can judge sources.
func (p Policy) For(workload Workload) Policy {
	p.asks, p.owners = nil, workload.Owners
	for _, tool := range p.honor {
		if triggers := foreign.TriggersOf(tool, workload.Annotated()); triggers.Asked() {
			p.asks = append(p.asks, ask{tool, triggers})
		}
	}
	return p
}

// Omission says why a policy leaves a source out.
type Omission int

// The omissions. A later one is closer to counting.
const (
	// Unselected: the policy's dependencySelector does not select the source, or the policy follows no sources of its kind.
	Unselected Omission = iota
	// Labelled: the source has the IgnoreLabel.
	Labelled
	// Unasked: the honoured annotations of the workload do not ask for the source.
	Unasked
	// Excluded: an annotation of Reloader leaves the source out.
	Excluded
	// Generated: an owner of the workload controls the source.
	Generated
	// Admitted is no omission: the source counts.
	Admitted
)

// AdmitsSource reports whether changes of a source count for a policy that For has returned.
func (p Policy) AdmitsSource(source Source) bool { return p.omission(source) == Admitted }

// follows reports whether sources of a kind can count for the policy.
func (p Policy) follows(kind v1alpha1.SourceKind) bool {
	return kind != v1alpha1.Secret || !p.WithoutSecrets
}

// CannotRead reports whether KICK knows nothing of the sources of a kind, not even whether they exist.
func (s Scope) CannotRead(kind v1alpha1.SourceKind) bool {
	return kind == v1alpha1.Secret && s.any(func(p Policy) bool { return p.WithoutSecrets })
}

func (p Policy) omission(source Source) Omission {
	switch {
	case source.Labels[IgnoreLabel] == "true":
		return Labelled
	case p.OnlyRestrains || !p.follows(source.Kind) || !p.dependencies.Matches(source.Labels):
		return Unselected
	}
	omission := Unasked
	if !p.Honors() && source.Origin != deps.Foreign {
		omission = Admitted
	}
	for _, asked := range p.asks {
		omission = max(omission, asked.omission(source))
	}
	if omission == Admitted && p.ignoresGenerated && Generator(p.owners, source) != nil {
		return Generated
	}
	return omission
}

// omission takes a source that the workload declares to KICK as named.
func (a ask) omission(source Source) Omission {
	marked := source.Annotations[foreign.MatchAnnotation] == "true"
	switch {
	case a.Excludes(source.Source), a.tool == v1alpha1.Reloader && source.Annotations[foreign.IgnoreAnnotation] == "true":
		return Excluded
	case source.Origin == deps.Declared, source.Origin == deps.Template && a.Fires(source.Source, marked), a.Names(source.Source):
		return Admitted
	default:
		return Unasked
	}
}

// Generator returns the owner of a workload that controls a source, nil for none. Any owner counts, because the operators of some
// gateways do not call themselves the controller of their Deployments.
func Generator(owners []metav1.OwnerReference, source Source) *metav1.OwnerReference {
	for i := range owners {
		if source.Controller != "" && owners[i].UID == source.Controller {
			return &owners[i]
		}
	}
	return nil
}

// Omission says why a source does not count, by the policy that comes closest to admitting it.
func (s Scope) Omission(source Source) (closest Omission) {
	for _, p := range s.Policies {
		closest = max(closest, p.omission(source))
	}
	return closest
}

// Listed returns the sources that the honoured annotations spell out, and the kinds of which they may match further ones.
func (s Scope) Listed() (spelled []deps.Source, open []v1alpha1.SourceKind) {
	for _, p := range s.Policies {
		for _, asked := range p.asks {
			sources, kinds := asked.Listed()
			spelled, open = append(spelled, sources...), append(open, kinds...)
		}
	}
	slices.Sort(open)
	return spelled, slices.Compact(open)
}

// Lists reports whether an honoured annotation names a source, in full or by a pattern.
func (s Scope) Lists(source deps.Source) bool {
	return s.any(func(p Policy) bool { return slices.ContainsFunc(p.asks, func(a ask) bool { return a.Names(source) }) })
}

// Searches reports whether a source counts for Reloader's search alone. KICK does not read such a source before it is marked.
func (s Scope) Searches(source deps.Source) bool {
	return s.any(func(p Policy) bool {
		return slices.ContainsFunc(p.asks, func(a ask) bool { return a.Fires(source, true) && !a.Fires(source, false) })
	})
}

// FollowsCSI reports whether any policy restarts the workload for rotations by the Secrets Store CSI driver.
func (s Scope) FollowsCSI() bool {
	return s.followsCSI(func(a ask) bool { return a.Triggers[v1alpha1.SecretProviderClass].Asked() })
}

// FollowsClass is FollowsCSI for the volumes of one SecretProviderClass.
func (s Scope) FollowsClass(name string) bool {
	return s.followsCSI(func(a ask) bool { return a.Fires(deps.Source{Kind: v1alpha1.SecretProviderClass, Name: name}, false) })
}

func (s Scope) followsCSI(asked func(ask) bool) bool {
	return s.any(func(p Policy) bool { return p.FollowsCSI && (!p.Honors() || slices.ContainsFunc(p.asks, asked)) })
}

// Misread says which annotations of a workload do not have the effect that their writer wants, under these policies.
func Misread(policies []Policy, workload Workload) []string {
	said := deps.Typos(workload.Annotations, workload.PodAnnotations)
	for _, tool := range []v1alpha1.Tool{v1alpha1.Reloader, v1alpha1.Wave} {
		honoring := Scope{Policies: policies}.Where(func(p Policy) bool { return slices.Contains(p.honor, tool) && p.Covers(workload) })
		if honoring.Managed() {
			csi := honoring.any(func(p Policy) bool { return p.FollowsCSI })
			said = append(said, foreign.Unhonoured(tool, workload.Annotated(), csi)...)
		}
	}
	return said
}
