package policy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/compat"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// IgnoreLabel on a source, with the value "true", keeps its changes from counting, whatever the policies say.
const IgnoreLabel = "kick.dev/ignore"

// SecretsNotFollowed is how every message names the mode without Secrets.
const SecretsNotFollowed = "KICK does not follow Secrets (the chart value followSecrets is false)"

// toolTriggers is what the annotations of a workload ask of one honoured tool.
type toolTriggers struct {
	// reloader is nil for Wave.
	reloader *compat.ReloaderAnnotations
	compat.Triggers
}

// HonorsAnnotations reports whether the policy goes by the annotations of other tools.
func (p Policy) HonorsAnnotations() bool { return len(p.honoredTools) > 0 }

// RenamesAnnotations reports whether the policy reads annotations of Reloader under other names.
func (p Policy) RenamesAnnotations() bool { return p.renamesAnnotations }

func (p *Policy) parseReloader(given *v1alpha1.ReloaderSettings, path *field.Path) (errs field.ErrorList) {
	if settings := ptr.Deref(given, v1alpha1.ReloaderSettings{}); slices.Contains(p.honoredTools, v1alpha1.Reloader) {
		p.autoReloadAll = settings.AutoReloadAll
		p.renamesAnnotations = len(settings.Annotations) > 0
		p.reloader, errs = compat.RenamedReloaderAnnotations(settings.Annotations, path.Child("annotations"))
	} else if given != nil {
		errs = append(errs, field.Forbidden(path, "has no effect without Reloader in spec.discovery.honor; add it there"))
	}
	return errs
}

// For returns the policy as it applies to one workload. Only such a policy can judge sources.
func (p Policy) For(workload Workload) Policy {
	p.triggers = nil
	p.owners = workload.Owners
	if p.reloader != nil {
		triggers := p.reloader.Triggers(workload.Annotated(), p.autoReloadAll)
		classes := p.FollowsCSI && triggers[v1alpha1.SecretProviderClass].AutoReloadAll
		if triggers.Enabled() || triggers[v1alpha1.Secret].AutoReloadAll || triggers[v1alpha1.ConfigMap].AutoReloadAll || classes {
			p.triggers = append(p.triggers, toolTriggers{p.reloader, triggers})
		}
	}
	if slices.Contains(p.honoredTools, v1alpha1.Wave) {
		if triggers := compat.TriggersOf(v1alpha1.Wave, workload.Annotated()); triggers.Enabled() {
			p.triggers = append(p.triggers, toolTriggers{Triggers: triggers})
		}
	}
	return p
}

// Exclusion says why a policy leaves a source out.
type Exclusion int

// The omissions. A later one is closer to counting.
const (
	// KindNotFollowed: the policy follows no sources of this kind.
	KindNotFollowed Exclusion = iota
	// NotSelected: the policy's dependencySelector does not select the source.
	NotSelected
	// IgnoredByLabel: the source has the IgnoreLabel.
	IgnoredByLabel
	// NotRequested: the honoured annotations of the workload do not ask for the source.
	NotRequested
	// ExcludedByAnnotation: an annotation of Reloader leaves the source out.
	ExcludedByAnnotation
	// GeneratedByOwner: an owner of the workload controls the source.
	GeneratedByOwner
	// Included is no omission: the source counts.
	Included
)

// IncludesSource reports whether changes of a source count for a policy that For has returned.
func (p Policy) IncludesSource(source Source) bool { return p.exclusion(source) == Included }

// IncludesSourceKind reports whether the policy's sourceKinds include a kind.
func (p Policy) IncludesSourceKind(kind v1alpha1.SourceKind) bool {
	return len(p.sourceKinds) == 0 || slices.Contains(p.sourceKinds, kind)
}

// IncludesSourceKind reports whether the sourceKinds of a policy that manages the workload include a kind.
func (s Effective) IncludesSourceKind(kind v1alpha1.SourceKind) bool {
	return s.any(func(p Policy) bool { return !p.RestrictOnly && p.IncludesSourceKind(kind) })
}

// KindNotFollowedReason says why no source of a kind counts for the policy. It is empty if such sources can count.
func (p Policy) KindNotFollowedReason(kind v1alpha1.SourceKind) string {
	switch {
	case !p.IncludesSourceKind(kind):
		return "spec.discovery.sourceKinds does not list " + string(kind)
	case kind == v1alpha1.Secret && p.WithoutSecrets:
		return SecretsNotFollowed
	default:
		return ""
	}
}

// KindForbidden reports whether KICK knows nothing of the sources of a kind, not even whether they exist.
func (s Effective) KindForbidden(kind v1alpha1.SourceKind) bool {
	return kind == v1alpha1.Secret && s.any(func(p Policy) bool { return p.WithoutSecrets })
}

func (p Policy) exclusion(source Source) Exclusion {
	switch {
	case source.Labels[IgnoreLabel] == "true":
		return IgnoredByLabel
	case p.RestrictOnly || p.KindNotFollowedReason(source.Kind) != "":
		return KindNotFollowed
	case !p.dependencies.Matches(source.Labels):
		return NotSelected
	}
	exclusion := NotRequested
	if !p.HonorsAnnotations() && source.Origin != sourceref.OtherTool {
		exclusion = Included
	}
	for _, asked := range p.triggers {
		exclusion = max(exclusion, asked.exclusion(source))
	}
	if exclusion == Included && p.ignoresGenerated && GeneratingOwner(p.owners, source) != nil {
		return GeneratedByOwner
	}
	return exclusion
}

// exclusion takes a source that the workload declares to KICK as named.
func (a toolTriggers) exclusion(source Source) Exclusion {
	marked := a.reloader != nil && compat.CanBeMark(source.Annotations[a.reloader.Match])
	switch {
	case a.Excludes(source.Source), a.reloader != nil && compat.CanBeMark(source.Annotations[a.reloader.Ignore]):
		return ExcludedByAnnotation
	case source.Origin == sourceref.Declared, source.Origin == sourceref.Template && a.RestartsOn(source.Source, marked), a.Lists(source.Source):
		return Included
	default:
		return NotRequested
	}
}

// GeneratingOwner returns the owner of a workload that controls a source, nil for none. Any owner counts, because the operators of some
// gateways do not call themselves the controller of their Deployments.
func GeneratingOwner(owners []metav1.OwnerReference, source Source) *metav1.OwnerReference {
	for i := range owners {
		if source.Controller != "" && owners[i].UID == source.Controller {
			return &owners[i]
		}
	}
	return nil
}

// Exclusion says why a source does not count, by the policy that comes closest to admitting it.
func (s Effective) Exclusion(source Source) (closest Exclusion) {
	for _, p := range s.Policies {
		closest = max(closest, p.exclusion(source))
	}
	return closest
}

// NamedSources returns the sources that the honoured annotations spell out, and the kinds of which they may match further ones.
func (s Effective) NamedSources() (named []sourceref.Source, open []v1alpha1.SourceKind) {
	for _, p := range s.Policies {
		for _, asked := range p.triggers {
			sources, kinds := asked.Listed()
			named = append(named, sources...)
			open = append(open, kinds...)
		}
	}
	slices.Sort(open)
	return named, slices.Compact(open)
}

// NamesSource reports whether an honoured annotation names a source, in full or by a pattern.
func (s Effective) NamesSource(source sourceref.Source) bool {
	return s.any(func(p Policy) bool {
		return slices.ContainsFunc(p.triggers, func(a toolTriggers) bool { return a.Lists(source) })
	})
}

// MatchesOnlyBySearch reports whether a source counts for Reloader's search alone. KICK does not read such a source before it is marked.
func (s Effective) MatchesOnlyBySearch(source sourceref.Source) bool {
	return s.any(func(p Policy) bool {
		return slices.ContainsFunc(p.triggers, func(a toolTriggers) bool { return a.RestartsOn(source, true) && !a.RestartsOn(source, false) })
	})
}

// FollowsCSI reports whether any policy restarts the workload for rotations by the Secrets Store CSI driver.
func (s Effective) FollowsCSI() bool {
	return s.followsCSI(func(a toolTriggers) bool {
		classes := a.Triggers[v1alpha1.SecretProviderClass]
		return classes.Enabled() || classes.AutoReloadAll
	})
}

// FollowsClass is FollowsCSI for the volumes of one SecretProviderClass.
func (s Effective) FollowsClass(name string) bool {
	return s.followsCSI(func(a toolTriggers) bool {
		return a.RestartsOn(sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: name}, false)
	})
}

func (s Effective) followsCSI(asked func(toolTriggers) bool) bool {
	return s.any(func(p Policy) bool {
		return p.FollowsCSI && (!p.HonorsAnnotations() || slices.ContainsFunc(p.triggers, asked))
	})
}

// AnnotationWarnings says which annotations of a workload do not have the effect that their writer wants, under these policies.
func AnnotationWarnings(policies []Policy, workload Workload) []string {
	warnings := sourceref.DeclarationProblems(workload.Annotations, workload.PodAnnotations)
	var reloaders []*compat.ReloaderAnnotations
	csi := false
	wave := false
	for _, p := range policies {
		if p.reloader != nil && p.MatchesKindAndLabels(workload) {
			reloaders = append(reloaders, p.reloader)
			csi = csi || p.FollowsCSI
		}
		if slices.Contains(p.honoredTools, v1alpha1.Wave) && p.MatchesKindAndLabels(workload) {
			wave = true
		}
	}
	for _, names := range reloaders {
		known := func(warning string) bool { return slices.Contains(warnings, warning) }
		warnings = append(warnings, slices.DeleteFunc(names.Warnings(workload.Annotated(), csi, reloaders...), known)...)
	}
	if wave {
		warnings = append(warnings, compat.WaveWarnings(workload.Annotated())...)
	}
	return warnings
}
