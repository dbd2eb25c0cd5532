package foreign

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/words"
)

// byUsual maps the usual name of each annotation to its field.
func (n *Names) byUsual() map[string]*string {
	return map[string]*string{
		usual.Auto: &n.Auto, usual.Search: &n.Search, usual.Match: &n.Match, usual.Ignore: &n.Ignore,
		usual.PausePeriod: &n.PausePeriod, usual.PausedAt: &n.PausedAt, usual.RolloutStrategy: &n.RolloutStrategy,
		usual.SecretAuto: &n.SecretAuto, usual.SecretReload: &n.SecretReload, usual.SecretExclude: &n.SecretExclude,
		usual.ConfigMapAuto: &n.ConfigMapAuto, usual.ConfigMapReload: &n.ConfigMapReload, usual.ConfigMapExclude: &n.ConfigMapExclude,
		usual.ClassAuto: &n.ClassAuto, usual.ClassReload: &n.ClassReload, usual.ClassExclude: &n.ClassExclude,
	}
}

// Renamed returns the names of a Reloader whose flags replace some of the usual ones. The result is read-only.
func Renamed(renames map[string]v1alpha1.AnnotationName, path *field.Path) (names *Names, faults field.ErrorList) {
	if len(renames) == 0 {
		return &usual, nil
	}
	names = new(usual)
	fields := names.byUsual()
	for _, old := range slices.Sorted(maps.Keys(renames)) {
		switch name := string(renames[old]); {
		case fields[old] == nil && fields[name] != nil:
			detail := "is not a Reloader annotation; write Reloader's default name as the key, as in " + name + ": NEW-NAME"
			faults = append(faults, field.Invalid(path, old, detail))
		case fields[old] == nil:
			closest := slices.MinFunc(slices.Sorted(maps.Keys(fields)), func(a, b string) int {
				return cmp.Compare(distance(old, a), distance(old, b))
			})
			faults = append(faults, field.Invalid(path, old, "is not a Reloader annotation; did you mean "+closest+"?"))
		case len(validation.IsQualifiedName(strings.ToLower(name))) > 0:
			faults = append(faults, field.Invalid(path.Key(old), name, "is not a valid annotation name; write a name such as "+
				"example.com/auto"))
		default:
			*fields[old] = name
		}
	}
	return names, faults
}

// distance leaves out Reloader's domain, so that "search" is closest to reloader.stakater.com/search.
func distance(typed, name string) int {
	short := strings.NewReplacer(domain+"/", "")
	return levenshtein.ComputeDistance(short.Replace(words.Cut(typed, validation.DNS1123SubdomainMaxLength)), short.Replace(name))
}
