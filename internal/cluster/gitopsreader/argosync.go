package gitopsreader

import (
	"reflect"
	"slices"
)

// specChanged reports whether the spec of an Application differs from status.sync.comparedTo. A comparison is then due, and a
// sync may follow.
func specChanged(application map[string]any) bool {
	spec, _ := nestedField(application, "spec").(map[string]any)
	for field, expected := range expectedComparedTo(spec) {
		if !equal(expected, nestedField(application, "status", "sync", "comparedTo", field)) {
			return true
		}
	}
	return hydrationPending(spec, nestedField(application, "status", "sourceHydrator", "currentOperation"))
}

// expectedComparedTo is what Argo CD compares for a spec, by the fields of comparedTo (argoproj/argo-cd,
// pkg/apis/application/v1alpha1/types.go, BuildComparedToStatus).
func expectedComparedTo(spec map[string]any) map[string]any {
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
	repository := nestedField(hydrator, "syncSource", "repoURL")
	if repository == nil || repository == "" {
		repository = nestedField(hydrator, "drySource", "repoURL")
	}
	return map[string]any{
		"repoURL":        repository,
		"path":           nestedField(hydrator, "syncSource", "path"),
		"targetRevision": nestedField(hydrator, "syncSource", "targetBranch"),
	}
}

// hydrationPending reports whether the hydrator is rendering, or about to render, manifests that Argo CD syncs next. Manifests for a
// staging branch do not count, because they wait for a merge.
func hydrationPending(spec map[string]any, operation any) bool {
	hydrator := spec["sourceHydrator"]
	if hydrator == nil || operation == nil || nestedField(hydrator, "hydrateTo") != nil {
		return false
	}
	return nestedField(operation, "phase") == "Hydrating" || !equal(hydrator, nestedField(operation, "sourceHydrator"))
}

// lastSyncPhase returns the final phase of the last operation if it synced the compared revision, and is empty otherwise. Argo CD
// does not repeat such a sync by itself.
func lastSyncPhase(application map[string]any) string {
	compared := nestedField(application, "status", "sync")
	state := nestedField(application, "status", "operationState")
	result := nestedField(state, "syncResult")
	if result == nil || nestedField(application, "operation") != nil {
		return ""
	}
	for _, field := range []string{"revision", "revisions"} {
		if !equal(nestedField(compared, field), nestedField(result, field)) {
			return ""
		}
	}
	for _, field := range []string{"source", "sources"} {
		if !equal(nestedField(compared, "comparedTo", field), nestedField(result, field)) {
			return ""
		}
	}
	phase, _ := nestedField(state, "phase").(string)
	return phase
}

// rolledBack reports whether the last sync went back, and left the compared revision behind. The history then shows that the compared
// revision was deployed before, or that the last revision was deployed again after another. A commit that only awaits its sync shows
// neither.
func rolledBack(application map[string]any) bool {
	history, _ := nestedField(application, "status", "history").([]any)
	if len(history) < 2 {
		return false
	}
	sync := nestedField(application, "status", "sync")
	compared := syncIdentity(sync, nestedField(sync, "comparedTo"))
	var steps []any
	for _, entry := range history {
		steps = append(steps, syncIdentity(entry, entry))
	}
	steps = slices.CompactFunc(steps, equal)
	last := steps[len(steps)-1]
	before := steps[:len(steps)-1]
	return !equal(last, compared) && slices.ContainsFunc(before, func(step any) bool { return equal(step, compared) || equal(step, last) })
}

// syncIdentity identifies what a sync deploys, by its revisions and its sources.
func syncIdentity(revisions, sources any) any {
	return map[string]any{
		"revision": nestedField(revisions, "revision"), "revisions": nestedField(revisions, "revisions"),
		"source": nestedField(sources, "source"), "sources": nestedField(sources, "sources"),
	}
}

// nestedField returns a field of a decoded object, nil if there is none.
func nestedField(value any, path ...string) any {
	for _, name := range path {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	return value
}

// equal reports whether two values mean the same to Argo CD.
func equal(a, b any) bool { return reflect.DeepEqual(normalize(a, false), normalize(b, false)) }

// freeFormFields lists the free-form fields of a source, in which zero values matter.
var freeFormFields = map[string]bool{
	"valuesObject": true, "commonLabels": true, "commonAnnotations": true, "options": true, "map": true,
}

// normalize drops the parts of a value that Argo CD omits from the status: null, empty objects, and zero values of its own fields.
func normalize(value any, freeForm bool) any {
	switch v := value.(type) {
	case nil:
		return nil
	case map[string]any:
		kept := map[string]any{}
		for name, field := range v {
			if field = normalize(field, freeForm || freeFormFields[name]); field != nil {
				kept[name] = field
			}
		}
		if len(kept) == 0 {
			return nil
		}
		return kept
	case []any:
		if len(v) == 0 && !freeForm {
			return nil
		}
		kept := make([]any, len(v))
		for i := range v {
			kept[i] = normalize(v[i], freeForm)
		}
		return kept
	default:
		if !freeForm && reflect.ValueOf(v).IsZero() {
			return nil
		}
		return v
	}
}
