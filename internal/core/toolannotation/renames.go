package toolannotation

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// byDefaultName maps the default name of each annotation to its field.
func (n *ReloaderAnnotations) byDefaultName() map[string]*string {
	return map[string]*string{
		defaultAnnotations.Auto:             &n.Auto,
		defaultAnnotations.Search:           &n.Search,
		defaultAnnotations.Match:            &n.Match,
		defaultAnnotations.Ignore:           &n.Ignore,
		defaultAnnotations.PausePeriod:      &n.PausePeriod,
		defaultAnnotations.PausedAt:         &n.PausedAt,
		defaultAnnotations.RolloutStrategy:  &n.RolloutStrategy,
		defaultAnnotations.SecretAuto:       &n.SecretAuto,
		defaultAnnotations.SecretReload:     &n.SecretReload,
		defaultAnnotations.SecretExclude:    &n.SecretExclude,
		defaultAnnotations.ConfigMapAuto:    &n.ConfigMapAuto,
		defaultAnnotations.ConfigMapReload:  &n.ConfigMapReload,
		defaultAnnotations.ConfigMapExclude: &n.ConfigMapExclude,
		defaultAnnotations.ClassAuto:        &n.ClassAuto,
		defaultAnnotations.ClassReload:      &n.ClassReload,
		defaultAnnotations.ClassExclude:     &n.ClassExclude,
	}
}

// RenamedReloaderAnnotations returns the names of a Reloader whose flags replace some of the default names. The result is read-only.
func RenamedReloaderAnnotations(
	renames map[string]v1alpha1.AnnotationName, path *field.Path,
) (names *ReloaderAnnotations, errs field.ErrorList) {
	if len(renames) == 0 {
		return &defaultAnnotations, nil
	}
	names = new(defaultAnnotations)
	fields := names.byDefaultName()
	for _, old := range slices.Sorted(maps.Keys(renames)) {
		switch name := string(renames[old]); {
		case fields[old] == nil && fields[name] != nil:
			detail := "is not a Reloader annotation; write Reloader's default name as the key, as in " + name + ": NEW-NAME"
			errs = append(errs, field.Invalid(path, old, detail))
		case fields[old] == nil:
			closest := slices.MinFunc(slices.Sorted(maps.Keys(fields)), func(a, b string) int {
				return cmp.Compare(distance(old, a), distance(old, b))
			})
			errs = append(errs, field.Invalid(path, old, "is not a Reloader annotation; did you mean "+closest+"?"))
		case len(validation.IsQualifiedName(strings.ToLower(name))) > 0:
			errs = append(errs, field.Invalid(path.Key(old), name, "is not a valid annotation name; write a name such as "+
				"example.com/auto"))
		default:
			*fields[old] = name
		}
	}
	return names, errs
}

// distance leaves out Reloader's domain, so that "search" is closest to reloader.stakater.com/search.
func distance(typed, name string) int {
	short := strings.NewReplacer(reloaderDomain+"/", "")
	return levenshtein.ComputeDistance(short.Replace(textutil.Truncate(typed, validation.DNS1123SubdomainMaxLength)), short.Replace(name))
}
