package gitopsreader

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/gitops"
)

func TestAChangeThatArgoCDHasNotComparedIsSeen(t *testing.T) {
	const hydrator = `{drySource: {repoURL: r, path: dry, targetRevision: main}, syncSource: {targetBranch: live, path: web}}`
	for name, tc := range map[string]struct {
		spec, comparedTo string
		outdated         bool
	}{
		"the same source":             {`source: {repoURL: r, path: a}`, `source: {repoURL: r, path: a}`, false},
		"another path":                {`source: {repoURL: r, path: b}`, `source: {repoURL: r, path: a}`, true},
		"another image for Kustomize": {`source: {repoURL: r, kustomize: {images: [web=web:2]}}`, `source: {repoURL: r, kustomize: {images: [web=web:1]}}`, true},
		"a further parameter for Helm": {
			`source: {repoURL: r, helm: {parameters: [{name: a, value: "1"}, {name: b, value: "2"}]}}`,
			`source: {repoURL: r, helm: {parameters: [{name: a, value: "1"}]}}`, true,
		},
		"another value for Helm": {
			`source: {repoURL: r, helm: {valuesObject: {web: {replicas: 2}}}}`, `source: {repoURL: r, helm: {valuesObject: {web: {replicas: 3}}}}`, true,
		},
		"a value for Helm that switches something off": {
			`source: {repoURL: r, helm: {valuesObject: {cache: {enabled: false}}}}`, `source: {repoURL: r, helm: {valuesObject: {cache: {}}}}`, true,
		},
		"an environment for a plugin": {`source: {repoURL: r, plugin: {env: [{name: A, value: b}]}}`, `source: {repoURL: r, plugin: {}}`, true},
		"zero values that Argo CD does not note": {
			`source: {repoURL: r, path: "", directory: {recurse: false, jsonnet: {}}, kustomize: {images: []}, helm: null}`, `source: {repoURL: r}`, false,
		},
		"null among values, which Argo CD cannot note": {
			`source: {repoURL: r, helm: {valuesObject: {a: 1, b: null, c: {d: null}}}}`, `source: {repoURL: r, helm: {valuesObject: {a: 1, c: {}}}}`, false,
		},
		"the same sources": {
			`sources: [{repoURL: a, ref: values}, {repoURL: b}]`, `{source: {repoURL: ""}, sources: [{repoURL: a, ref: values}, {repoURL: b}]}`, false,
		},
		"sources in another order":        {`sources: [{repoURL: b}, {repoURL: a}]`, `sources: [{repoURL: a}, {repoURL: b}]`, true},
		"one source more":                 {`sources: [{repoURL: a}, {repoURL: b}]`, `sources: [{repoURL: a}]`, true},
		"sources, which go before source": {`{source: {repoURL: x}, sources: [{repoURL: a}]}`, `sources: [{repoURL: a}]`, false},
		"another destination": {
			`{source: {repoURL: r}, destination: {name: in-cluster, namespace: new}}`, `{source: {repoURL: r}, destination: {name: in-cluster, namespace: old}}`, true,
		},
		"another difference that is ignored": {
			`{source: {repoURL: r}, ignoreDifferences: [{kind: Deployment, jsonPointers: [/spec/replicas]}]}`, `source: {repoURL: r}`, true,
		},
		"hydrated manifests": {`sourceHydrator: ` + hydrator, `source: {repoURL: r, path: web, targetRevision: live}`, false},
		"hydrated manifests of another branch": {
			`sourceHydrator: ` + hydrator, `source: {repoURL: r, path: web, targetRevision: old}`, true,
		},
		"hydrated manifests, to another destination": {
			`{sourceHydrator: ` + hydrator + `, destination: {name: in-cluster}}`, `source: {repoURL: r, path: web, targetRevision: live}`, true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkSpecChanged(t, "spec: {"+trimBraces(tc.spec)+"}\nstatus: {sync: {comparedTo: {"+trimBraces(tc.comparedTo)+"}}}\n", tc.outdated)
		})
	}
}

// trimBraces strips the braces of a flow mapping, where it has any.
func trimBraces(text string) string {
	if text[0] == '{' {
		return text[1 : len(text)-1]
	}
	return text
}

func checkSpecChanged(t *testing.T, text string, want bool) {
	t.Helper()
	a, ok := parseApplication(Options{}, read(t, applicationKind, text)).(*gitops.Application)
	if !ok || a.Sync.SpecChanged != want {
		t.Errorf("outdated: %t, want %t", a.Sync.SpecChanged, want)
	}
}

func TestManifestsThatAreBeingHydratedAreNotComparedYet(t *testing.T) {
	const dry, sync = `drySource: {repoURL: r, kustomize: {images: [web=web:1]}}`, `syncSource: {targetBranch: live}`
	for name, tc := range map[string]struct {
		hydrator, operation string
		outdated            bool
	}{
		"never hydrated":     {dry, `null`, false},
		"hydrated":           {dry, `{phase: Hydrated, sourceHydrator: {` + dry + `, ` + sync + `}}`, false},
		"hydrated in vain":   {dry, `{phase: Failed, sourceHydrator: {` + dry + `, ` + sync + `}}`, false},
		"hydrating":          {dry, `{phase: Hydrating, sourceHydrator: {` + dry + `, ` + sync + `}}`, true},
		"another dry source": {dry, `{phase: Hydrated, sourceHydrator: {drySource: {repoURL: r}, ` + sync + `}}`, true},
		"hydrating a branch of its own": {
			dry + `, hydrateTo: {targetBranch: next}`, `{phase: Hydrating, sourceHydrator: {` + dry + `, ` + sync + `}}`, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkSpecChanged(t, "spec: {sourceHydrator: {"+tc.hydrator+", "+sync+"}}\nstatus: {sync: {comparedTo: {source: {repoURL: r, targetRevision: live}}}, "+
				"sourceHydrator: {currentOperation: "+tc.operation+"}}\n", tc.outdated)
		})
	}
}

func TestTheLastSyncCountsOnlyForTheComparedRevision(t *testing.T) {
	const compared = `status: Synced, revision: c1, comparedTo: {source: {repoURL: r, path: a}}`
	for name, tc := range map[string]struct{ sync, state, want string }{
		"the same revision":       {compared, `phase: Succeeded, syncResult: {revision: c1, source: {repoURL: r, path: a}}`, "Succeeded"},
		"the same, and it failed": {compared, `phase: Failed, syncResult: {revision: c1, source: {repoURL: r, path: a}}`, "Failed"},
		"a revision before":       {compared, `phase: Succeeded, syncResult: {revision: c0, source: {repoURL: r, path: a}}`, ""},
		"another source":          {compared, `phase: Succeeded, syncResult: {revision: c1, source: {repoURL: r, path: b}}`, ""},
		"it has no result":        {compared, `phase: Error`, ""},
		"revisions of many sources": {
			`revisions: [c1, c2], comparedTo: {source: {repoURL: ""}, sources: [{repoURL: a}, {repoURL: b}]}`,
			`phase: Succeeded, syncResult: {revision: "", revisions: [c1, c2], source: {repoURL: ""}, sources: [{repoURL: a}, {repoURL: b}]}`, "Succeeded",
		},
	} {
		t.Run(name, func(t *testing.T) {
			text := "status: {sync: {" + tc.sync + "}, operationState: {" + tc.state + "}}\n"
			a, ok := parseApplication(Options{}, read(t, applicationKind, text)).(*gitops.Application)
			if !ok || a.Sync.LastSyncPhase != tc.want {
				t.Errorf("%q, want %q", a.Sync.LastSyncPhase, tc.want)
			}
		})
	}
}

func TestARollbackIsDistinguishedFromAnUnsyncedCommit(t *testing.T) {
	// Each letter is a revision in the history, and the last one is the compared revision.
	for revisions, want := range map[string]bool{
		"b": false, "ab": false, "abc": false, "aab": false, "abb": false, "abaa": false, "abab": true, "abac": true, "bab": true,
	} {
		var history []any
		for _, revision := range revisions[:len(revisions)-1] {
			history = append(history, map[string]any{"revision": string(revision), "source": map[string]any{"path": "shop"}})
		}
		sync := map[string]any{"revision": revisions[len(revisions)-1:], "comparedTo": map[string]any{"source": map[string]any{"path": "shop"}}}
		if got := rolledBack(map[string]any{"status": map[string]any{"history": history, "sync": sync}}); got != want {
			t.Errorf("%s: rolled back is %v", revisions, got)
		}
	}
}
