package gitops_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

func TestManifestConflictsWithTheRestartAnnotation(t *testing.T) {
	const stamped = `"annotations":{"` + v1alpha1.RestartedAtAnnotation + `":"old"}`
	argoCD := gitops.Writer{Manager: "argocd-controller"}
	kubectl := gitops.Writer{Manager: "kubectl-client-side-apply"}
	for name, tc := range map[string]struct {
		metadata string
		writer   gitops.Writer
		want     string
	}{
		"no annotations":                 {``, argoCD, ""},
		"another annotation":             {`"annotations":{"a":"b"}`, argoCD, ""},
		"null":                           {`"annotations":null`, argoCD, "(null)"},
		"null by kubectl":                {`"annotations":null`, kubectl, "(null)"},
		"null, by now server-side":       {`"annotations":null`, gitops.Writer{Manager: "argocd-controller", ServerSideApply: true}, ""},
		"an empty map":                   {`"annotations":{}`, argoCD, "{}"},
		"an empty map by kubectl":        {`"annotations":{}`, kubectl, ""},
		"restartedAt in the last apply":  {stamped, argoCD, "contains"},
		"restartedAt that Flux applies":  {``, gitops.Writer{Manager: "kustomize-controller", ServerSideApply: true, OwnsStamp: true}, "contains"},
		"restartedAt that Helm 3 writes": {``, gitops.Writer{Manager: "helm", OwnsStamp: true}, "contains"},
		"a manual restart":               {``, gitops.Writer{Manager: "kubectl-rollout", OwnsStamp: true}, ""},
	} {
		got := gitops.Manifest{
			Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: `{"spec":{"template":{"metadata":{` + tc.metadata + `}}}}`},
			Writers:     []gitops.Writer{tc.writer},
		}.Conflict().String()
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: %q, want %q in it", name, got, tc.want)
		}
	}
}

func TestOnlyAnApplyWithoutForceMayConflict(t *testing.T) {
	record := map[string]string{restartannotation.OverwrittenKey: "{}"}
	for name, tc := range map[string]struct {
		writer      gitops.Writer
		annotations map[string]string
		want        bool
	}{
		"Helm 4":                           {gitops.Writer{Manager: "helm", ServerSideApply: true}, nil, true},
		"Helm 3":                           {gitops.Writer{Manager: "helm"}, nil, false},
		"Helm 3 with its own restartedAt":  {gitops.Writer{Manager: "helm"}, record, true},
		"Flux":                             {gitops.Writer{Manager: "kustomize-controller", ServerSideApply: true}, nil, false},
		"Argo CD with its own restartedAt": {gitops.Writer{Manager: "argocd-controller"}, record, false},
	} {
		if got := (gitops.Manifest{Annotations: tc.annotations, Writers: []gitops.Writer{tc.writer}}).MayConflictOnApply(); got != tc.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestARollbackIsNotAdvisedToSync(t *testing.T) {
	facts := argo(application(func(a *gitops.Application) {
		a.AutoSync = false
		a.OutOfSyncCount = 1
		a.Sync = gitops.Sync{Status: "OutOfSync", RolledBack: true}
	}))
	checkSync(t, &facts, v1alpha1.ProviderArgoCD, "", v1alpha1.ReasonOutOfSync, "a sync would undo that")
}
