package policy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// IgnoreLabel (Label): with the value `"true"`, makes every policy ignore the changes of this source.
// On: Secret, ConfigMap.
// Set by: You.
const IgnoreLabel = "kick.dev/ignore"

// SecretsNotFollowed is how every message names the mode without Secrets.
const SecretsNotFollowed = "KICK does not follow Secrets (the chart value followSecrets is false)"

// toolTriggers says which sources restart a workload, according to its annotations for one honored tool.
type toolTriggers struct {
	// reloader is nil for Wave.
	reloader *toolannotation.ReloaderAnnotations
	toolannotation.Triggers
}

// HonorsAnnotations reports whether the policy follows the annotations of Reloader or Wave.
func (p Policy) HonorsAnnotations() bool { return len(p.honoredTools) > 0 }

// RenamesAnnotations reports whether the policy reads annotations of Reloader under other names.
func (p Policy) RenamesAnnotations() bool { return p.renamesAnnotations }

func (p *Policy) parseReloader(given *v1alpha1.ReloaderSettings, path *field.Path) (errs field.ErrorList) {
	if slices.Contains(p.honoredTools, v1alpha1.Reloader) {
		settings := ptr.Deref(given, v1alpha1.ReloaderSettings{})
		p.autoReloadAll = settings.AutoReloadAll
		p.renamesAnnotations = len(settings.Annotations) > 0
		p.reloader, errs = toolannotation.RenamedReloaderAnnotations(settings.Annotations, path.Child("annotations"))
	} else if given != nil {
		errs = append(errs, field.Forbidden(path, "has no effect without Reloader in spec.discovery.honor; add it there"))
	}
	return errs
}

// For returns the policy as it applies to one workload. Only such a policy can tell which sources count.
func (p Policy) For(workload Workload) Policy {
	p.triggers = nil
	p.owners = workload.Owners
	if p.reloader != nil {
		triggers := p.reloader.Triggers(workload.Annotated(), p.autoReloadAll)
		classes := p.FollowsCSI && triggers[v1alpha1.SecretProviderClass].AutoReloadAll
		reloadsAll := triggers[v1alpha1.Secret].AutoReloadAll || triggers[v1alpha1.ConfigMap].AutoReloadAll || classes
		if triggers.Enabled() || reloadsAll {
			p.triggers = append(p.triggers, toolTriggers{p.reloader, triggers})
		}
	}
	if slices.Contains(p.honoredTools, v1alpha1.Wave) {
		if triggers := toolannotation.TriggersOf(v1alpha1.Wave, workload.Annotated()); triggers.Enabled() {
			p.triggers = append(p.triggers, toolTriggers{Triggers: triggers})
		}
	}
	return p
}

// Exclusion says why a policy leaves a source out.
type Exclusion int

// The exclusions, in order. The later the exclusion, the closer the source is to being included.
const (
	// KindNotFollowed: the policy follows no sources of this kind.
	KindNotFollowed Exclusion = iota
	// NotSelected: the policy's dependencySelector does not select the source.
	NotSelected
	// IgnoredByLabel: the source has the IgnoreLabel.
	IgnoredByLabel
	// NotRequested: the honored annotations of the workload do not enable restarts for the source.
	NotRequested
	// ExcludedByAnnotation: an annotation of Reloader leaves the source out.
	ExcludedByAnnotation
	// GeneratedByOwner: an owner of the workload controls the source.
	GeneratedByOwner
	// Included means that the source is not excluded: its changes count.
	Included
)

// IncludesSource reports whether changes of a source count for a policy that For has returned.
func (p Policy) IncludesSource(source Source) bool { return p.exclusion(source) == Included }

// IncludesSourceKind reports whether the policy's sourceKinds include a kind.
func (p Policy) IncludesSourceKind(kind v1alpha1.SourceKind) bool {
	return len(p.sourceKinds) == 0 || slices.Contains(p.sourceKinds, kind)
}

// IncludesSourceKind reports whether the sourceKinds of a policy that manages the workload include a kind.
func (e Effective) IncludesSourceKind(kind v1alpha1.SourceKind) bool {
	return e.any(func(p Policy) bool { return !p.RestrictOnly && p.IncludesSourceKind(kind) })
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

// KindForbidden reports whether KICK has no permission to read the sources of a kind, and so does not even know whether they exist.
func (e Effective) KindForbidden(kind v1alpha1.SourceKind) bool {
	return kind == v1alpha1.Secret && e.any(func(p Policy) bool { return p.WithoutSecrets })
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
	for _, triggers := range p.triggers {
		exclusion = max(exclusion, triggers.exclusion(source))
	}
	if exclusion == Included && p.ignoresGenerated && GeneratingOwner(p.owners, source) != nil {
		return GeneratedByOwner
	}
	return exclusion
}

// exclusion treats a source that the workload declares to KICK as if the tool's annotations named it.
func (t toolTriggers) exclusion(source Source) Exclusion {
	marked := t.reloader != nil && toolannotation.CanBeMark(source.Annotations[t.reloader.Match])
	switch {
	case t.Excludes(source.Source), t.reloader != nil && toolannotation.CanBeMark(source.Annotations[t.reloader.Ignore]):
		return ExcludedByAnnotation
	case source.Origin == sourceref.Declared,
		source.Origin == sourceref.Template && t.RestartsOn(source.Source, marked),
		t.Lists(source.Source):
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

// Exclusion says why a source does not count, according to the policy that comes closest to including the source.
func (e Effective) Exclusion(source Source) (closest Exclusion) {
	for _, p := range e.Policies {
		closest = max(closest, p.exclusion(source))
	}
	return closest
}

// NamedSources returns the sources that the honored annotations name in full, and the kinds of which they may match more sources.
func (e Effective) NamedSources() (named []sourceref.Source, openKinds []v1alpha1.SourceKind) {
	for _, p := range e.Policies {
		for _, triggers := range p.triggers {
			sources, kinds := triggers.Listed()
			named = append(named, sources...)
			openKinds = append(openKinds, kinds...)
		}
	}
	slices.Sort(openKinds)
	return named, slices.Compact(openKinds)
}

// NamesSource reports whether an honored annotation names a source, in full or by a pattern.
func (e Effective) NamesSource(source sourceref.Source) bool {
	return e.any(func(p Policy) bool {
		return slices.ContainsFunc(p.triggers, func(t toolTriggers) bool { return t.Lists(source) })
	})
}

// FollowsCSI reports whether any policy restarts the workload for rotations by the Secrets Store CSI driver.
func (e Effective) FollowsCSI() bool {
	return e.followsCSI(func(t toolTriggers) bool {
		classes := t.Triggers[v1alpha1.SecretProviderClass]
		return classes.Enabled() || classes.AutoReloadAll
	})
}

// FollowsClass is FollowsCSI for the volumes of one SecretProviderClass.
func (e Effective) FollowsClass(name string) bool {
	return e.followsCSI(func(t toolTriggers) bool {
		return t.RestartsOn(sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: name}, false)
	})
}

func (e Effective) followsCSI(enabled func(toolTriggers) bool) bool {
	return e.any(func(p Policy) bool {
		if !p.FollowsCSI {
			return false
		}
		return !p.HonorsAnnotations() || slices.ContainsFunc(p.triggers, enabled)
	})
}

// AnnotationWarnings lists the annotations of a workload that do not have the intended effect under these policies.
func AnnotationWarnings(policies []Policy, workload Workload) []string {
	warnings := sourceref.DeclarationProblems(workload.Annotations, workload.PodAnnotations)
	var reloaders []*toolannotation.ReloaderAnnotations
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
		warnings = append(warnings, toolannotation.WaveWarnings(workload.Annotated())...)
	}
	return warnings
}
