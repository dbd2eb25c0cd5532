package owner

import (
	"reflect"
	"slices"
)

// outdated reports whether the spec of an Application differs from status.sync.comparedTo. A comparison is then due, and a
// sync may follow.
func outdated(application map[string]any) bool {
	spec, _ := at(application, "spec").(map[string]any)
	for field, present := range comparison(spec) {
		if !equal(present, at(application, "status", "sync", "comparedTo", field)) {
			return true
		}
	}
	return hydrates(spec, at(application, "status", "sourceHydrator", "currentOperation"))
}

// comparison is what Argo CD compares for a spec, by the fields of comparedTo (argoproj/argo-cd,
// pkg/apis/application/v1alpha1/types.go, BuildComparedToStatus).
func comparison(spec map[string]any) map[string]any {
	compared := map[string]any{"destination": spec["destination"], "ignoreDifferences": spec["ignoreDifferences"]}
	sources, _ := spec["sources"].([]any)
	switch {
	case spec["sourceHydrator"] != nil:
		compared["source"] = syncSource(spec["sourceHydrator"])
	case len(sources) > 0:
		compared["sources"] = sources
	default:
		compared["source"] = spec["source"]
	}
	return compared
}

// syncSource returns the source from which Argo CD syncs hydrated manifests.
func syncSource(hydrator any) map[string]any {
	repository := at(hydrator, "syncSource", "repoURL")
	if repository == nil || repository == "" {
		repository = at(hydrator, "drySource", "repoURL")
	}
	return map[string]any{
		"repoURL":        repository,
		"path":           at(hydrator, "syncSource", "path"),
		"targetRevision": at(hydrator, "syncSource", "targetBranch"),
	}
}

// hydrates reports whether the hydrator is rendering, or about to render, manifests that Argo CD syncs next. Manifests for a
// staging branch do not count, because they wait for a merge.
func hydrates(spec map[string]any, operation any) bool {
	hydrator := spec["sourceHydrator"]
	if hydrator == nil || operation == nil || at(hydrator, "hydrateTo") != nil {
		return false
	}
	return at(operation, "phase") == "Hydrating" || !equal(hydrator, at(operation, "sourceHydrator"))
}

// attempt returns the final phase of the last operation if it synced the compared revision, and is empty otherwise. Argo CD
// does not repeat such a sync by itself.
func attempt(application map[string]any) string {
	compared, state := at(application, "status", "sync"), at(application, "status", "operationState")
	result := at(state, "syncResult")
	if result == nil || at(application, "operation") != nil {
		return ""
	}
	for _, field := range []string{"revision", "revisions"} {
		if !equal(at(compared, field), at(result, field)) {
			return ""
		}
	}
	for _, field := range []string{"source", "sources"} {
		if !equal(at(compared, "comparedTo", field), at(result, field)) {
			return ""
		}
	}
	phase, _ := at(state, "phase").(string)
	return phase
}

// rolledBack reports whether the last sync went back, and left the compared revision behind. The history then shows that the compared
// revision was deployed before, or that the last one was deployed again after another. A commit that only awaits its sync shows neither.
func rolledBack(application map[string]any) bool {
	history, _ := at(application, "status", "history").([]any)
	if len(history) < 2 {
		return false
	}
	sync := at(application, "status", "sync")
	compared := deployed(sync, at(sync, "comparedTo"))
	var steps []any
	for _, entry := range history {
		steps = append(steps, deployed(entry, entry))
	}
	steps = slices.CompactFunc(steps, equal)
	last, before := steps[len(steps)-1], steps[:len(steps)-1]
	return !equal(last, compared) && slices.ContainsFunc(before, func(step any) bool { return equal(step, compared) || equal(step, last) })
}

// deployed identifies what a sync deploys, by its revisions and its sources.
func deployed(revisions, sources any) any {
	return map[string]any{
		"revision": at(revisions, "revision"), "revisions": at(revisions, "revisions"),
		"source": at(sources, "source"), "sources": at(sources, "sources"),
	}
}

// at returns a field of a decoded object, nil if there is none.
func at(value any, path ...string) any {
	for _, name := range path {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	return value
}

// equal reports whether two values mean the same to Argo CD.
func equal(a, b any) bool { return reflect.DeepEqual(significant(a, false), significant(b, false)) }

// verbatim lists the free-form fields of a source, in which zero values matter.
var verbatim = map[string]bool{
	"valuesObject": true, "commonLabels": true, "commonAnnotations": true, "options": true, "map": true,
}

// significant drops the parts of a value that Argo CD omits from the status: null, empty objects, and zero values of its own fields.
func significant(value any, own bool) any {
	switch v := value.(type) {
	case nil:
		return nil
	case map[string]any:
		kept := map[string]any{}
		for name, field := range v {
			if field = significant(field, own || verbatim[name]); field != nil {
				kept[name] = field
			}
		}
		if len(kept) == 0 {
			return nil
		}
		return kept
	case []any:
		if len(v) == 0 && !own {
			return nil
		}
		kept := make([]any, len(v))
		for i := range v {
			kept[i] = significant(v[i], own)
		}
		return kept
	default:
		if !own && reflect.ValueOf(v).IsZero() {
			return nil
		}
		return v
	}
}
