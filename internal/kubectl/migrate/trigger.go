package migrate

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// trigger says for which sources of one kind Reloader restarts a workload.
//
// Source: ShouldReload in pkg/common/common.go of stakater/Reloader.
type trigger struct {
	// named are the sources that the annotations name, whether the Pod template refers to them or not.
	named []pattern
	// auto covers all consumed sources. search covers the consumed sources that have the match annotation.
	auto, search bool
	// unasked covers all consumed sources because of --auto-reload-all.
	unasked bool
	// excluded are left out.
	excluded []string
}

// pattern of names, which Reloader reads as a regular expression.
type pattern struct {
	text string
	*regexp.Regexp
}

// triggers of a workload, by the kind of source.
type triggers map[v1alpha1.SourceKind]trigger

func (r *Reloader) triggers(w Workload) triggers {
	found := triggers{}
	for kind, names := range r.names() {
		if r.watches(kind) {
			found[kind] = r.trigger(w, names)
		}
	}
	return found
}

// names are the annotations that concern one kind of source.
type names struct{ reload, auto, exclude string }

func (r *Reloader) names() map[v1alpha1.SourceKind]names {
	return map[v1alpha1.SourceKind]names{
		v1alpha1.Secret:     {r.SecretReload, r.SecretAuto, r.SecretExclude},
		v1alpha1.ConfigMap:  {r.ConfigMapReload, r.ConfigMapAuto, r.ConfigMapExclude},
		SecretProviderClass: {r.ClassReload, r.ClassAuto, r.ClassExclude},
	}
}

// trigger reads the annotations of the workload. If none of them switches Reloader on or off, it reads the Pod template instead.
func (r *Reloader) trigger(w Workload, names names) trigger {
	from := w.Annotations
	if !slices.ContainsFunc([]string{names.reload, names.auto, r.Auto, r.Search}, func(name string) bool { return has(from, name) }) {
		from = w.TemplateAnnotations
	}
	excluded := from[names.exclude]
	if has(w.Annotations, names.exclude) {
		excluded = w.Annotations[names.exclude]
	}
	return trigger{
		named:    patterns(from[names.reload]),
		auto:     isTrue(from[r.Auto]) || isTrue(from[names.auto]),
		search:   from[r.Search] == "true",
		unasked:  r.AutoReloadAll && from[r.Auto] == "" && from[names.auto] == "",
		excluded: split(excluded),
	}
}

func has(annotations map[string]string, name string) bool {
	_, ok := annotations[name]
	return ok
}

// isTrue reads a boolean as Reloader does.
func isTrue(value string) bool {
	parsed, err := strconv.ParseBool(value)
	return err == nil && parsed
}

// patterns parses a list of names. Like Reloader, it skips invalid regular expressions.
func patterns(list string) []pattern {
	var found []pattern
	for _, name := range split(list) {
		if expression, err := compile(name); err == nil {
			found = append(found, pattern{name, expression})
		}
	}
	return found
}

func compile(name string) (*regexp.Regexp, error) { return regexp.Compile("^" + name + "$") }

func split(list string) []string {
	var names []string
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// asked reports whether an annotation asks for restarts.
func (t triggers) asked() bool {
	for _, one := range t {
		if one.auto || one.search || len(one.named) > 0 {
			return true
		}
	}
	return false
}

// coversFutureSources reports whether Reloader also restarts for sources that the Pod template consumes in the future.
func (t triggers) coversFutureSources() bool {
	for kind, one := range t {
		if kind != SecretProviderClass && (one.auto || one.unasked) {
			return true
		}
	}
	return false
}

// fires reports whether Reloader restarts the workload when a consumed source changes. A marked source has the match annotation.
func (t triggers) fires(source deps.Source, marked bool) bool {
	one := t[source.Kind]
	switch {
	case slices.Contains(one.excluded, source.Name):
		return false
	case slices.ContainsFunc(one.named, func(p pattern) bool { return p.MatchString(source.Name) }):
		return true
	default:
		return one.auto || one.unasked || one.search && marked
	}
}
