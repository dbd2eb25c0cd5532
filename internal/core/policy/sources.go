package policy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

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
	// reloader is nil for Wave.
	reloader *foreign.Names
	foreign.Triggers
}

// Honors reports whether the policy goes by the annotations of other tools.
func (p Policy) Honors() bool { return len(p.honor) > 0 }

// Renames reports whether the policy reads annotations of Reloader under other names.
func (p Policy) Renames() bool { return p.renames }

func (p *Policy) parseReloader(given *v1alpha1.ReloaderSettings, path *field.Path) (faults field.ErrorList) {
	if settings := ptr.Deref(given, v1alpha1.ReloaderSettings{}); slices.Contains(p.honor, v1alpha1.Reloader) {
		p.autoReloadAll, p.renames = settings.AutoReloadAll, len(settings.Annotations) > 0
		p.reloader, faults = foreign.Renamed(settings.Annotations, path.Child("annotations"))
	} else if given != nil {
		faults = append(faults, field.Forbidden(path, "has no effect without Reloader in spec.discovery.honor; add it there"))
	}
	return faults
}

// For returns the policy as it applies to one workload. Only such a policy can judge sources.
func (p Policy) For(workload Workload) Policy {
	p.asks, p.owners = nil, workload.Owners
	if p.reloader != nil {
		triggers := p.reloader.Triggers(workload.Annotated(), p.autoReloadAll)
		classes := p.FollowsCSI && triggers[v1alpha1.SecretProviderClass].Unasked
		if triggers.Asked() || triggers[v1alpha1.Secret].Unasked || triggers[v1alpha1.ConfigMap].Unasked || classes {
			p.asks = append(p.asks, ask{p.reloader, triggers})
		}
	}
	if slices.Contains(p.honor, v1alpha1.Wave) {
		if triggers := foreign.TriggersOf(v1alpha1.Wave, workload.Annotated()); triggers.Asked() {
			p.asks = append(p.asks, ask{Triggers: triggers})
		}
	}
	return p
}

// Omission says why a policy leaves a source out.
type Omission int

// The omissions. A later one is closer to counting.
const (
	// Unfollowed: the policy follows no sources of this kind.
	Unfollowed Omission = iota
	// Unselected: the policy's dependencySelector does not select the source.
	Unselected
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

// Wants reports whether the policy's sourceKinds include a kind.
func (p Policy) Wants(kind v1alpha1.SourceKind) bool {
	return len(p.sourceKinds) == 0 || slices.Contains(p.sourceKinds, kind)
}

// Wants reports whether the sourceKinds of a policy that manages the workload include a kind.
func (s Scope) Wants(kind v1alpha1.SourceKind) bool {
	return s.any(func(p Policy) bool { return !p.OnlyRestrains && p.Wants(kind) })
}

// WhyUnfollowed says why no source of a kind counts for the policy. It is empty if such sources can count.
func (p Policy) WhyUnfollowed(kind v1alpha1.SourceKind) string {
	switch {
	case !p.Wants(kind):
		return "spec.discovery.sourceKinds does not list " + string(kind)
	case kind == v1alpha1.Secret && p.WithoutSecrets:
		return SecretsNotFollowed
	default:
		return ""
	}
}

// CannotRead reports whether KICK knows nothing of the sources of a kind, not even whether they exist.
func (s Scope) CannotRead(kind v1alpha1.SourceKind) bool {
	return kind == v1alpha1.Secret && s.any(func(p Policy) bool { return p.WithoutSecrets })
}

func (p Policy) omission(source Source) Omission {
	switch {
	case source.Labels[IgnoreLabel] == "true":
		return Labelled
	case p.OnlyRestrains || p.WhyUnfollowed(source.Kind) != "":
		return Unfollowed
	case !p.dependencies.Matches(source.Labels):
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
	marked := a.reloader != nil && foreign.Mark(source.Annotations[a.reloader.Match])
	switch {
	case a.Excludes(source.Source), a.reloader != nil && foreign.Mark(source.Annotations[a.reloader.Ignore]):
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
	return s.followsCSI(func(a ask) bool {
		classes := a.Triggers[v1alpha1.SecretProviderClass]
		return classes.Asked() || classes.Unasked
	})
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
	var reloaders []*foreign.Names
	csi, wave := false, false
	for _, p := range policies {
		if p.reloader != nil && p.Covers(workload) {
			reloaders, csi = append(reloaders, p.reloader), csi || p.FollowsCSI
		}
		if slices.Contains(p.honor, v1alpha1.Wave) && p.Covers(workload) {
			wave = true
		}
	}
	for _, names := range reloaders {
		known := func(complaint string) bool { return slices.Contains(said, complaint) }
		said = append(said, slices.DeleteFunc(names.Unhonoured(workload.Annotated(), csi, reloaders...), known)...)
	}
	if wave {
		said = append(said, foreign.UnhonouredOfWave(workload.Annotated())...)
	}
	return said
}
