package webhooks

import (
	"encoding/json"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/internal/report"
)

func TestRedirectTakesOnlyPlainRestarts(t *testing.T) {
	redirecting := with(enforcingPolicy("web"), mode(v1alpha1.GuardRedirect))
	beside := func(other v1alpha1.GuardMode) func(*workloadUpdate) {
		return func(w *workloadUpdate) { w.guards = append(w.guards, with(enforcingPolicy("all"), mode(other))) }
	}
	for name, tc := range map[string]struct {
		edit   func(*workloadUpdate)
		action action
		rule   rule
	}{
		"a restart":      {func(*workloadUpdate) {}, redirect, ruleForeignRestart},
		"a rollback":     {func(w *workloadUpdate) { w.updated = new("0") }, allow, ruleKnownRevision},
		"an exempt user": {func(w *workloadUpdate) { w.exempt = true }, allow, ruleExempt},
		"a new image":    {func(w *workloadUpdate) { w.templateChanged = true }, allow, ruleNewTemplate},
		"a manifest":     {func(w *workloadUpdate) { w.fromManifest = true }, deny, ruleDeclared},
		"a manifest with a new image": {func(w *workloadUpdate) {
			w.fromManifest = true
			w.templateChanged = true
		}, allow, ruleNewTemplate},
		"a suspended policy": {func(w *workloadUpdate) { suspended(&w.guards[0]) }, redirect, ruleForeignRestart},
		"a dry policy":       {func(w *workloadUpdate) { dry(&w.guards[0]) }, warn, ruleForeignRestart},
		"beside Enforce":     {beside(v1alpha1.GuardEnforce), deny, ruleForeignRestart},
		"beside Warn":        {beside(v1alpha1.GuardWarn), redirect, ruleForeignRestart},
		"beside Off":         {beside(v1alpha1.GuardOff), redirect, ruleForeignRestart},
	} {
		w := directRestart(func(w *workloadUpdate) { w.guards = []policy.Policy{redirecting} })
		tc.edit(&w)
		if got := checkUpdate(w); got.action != tc.action || got.rule != tc.rule {
			t.Errorf("%s: %+v, want action %d by %s", name, got, tc.action, tc.rule)
		}
	}
}

func newRedirector(t *testing.T, objects ...client.Object) *redirector {
	t.Helper()
	policy := managingPolicy()
	policy.Spec.Guard = v1alpha1.GuardRedirect
	g := newGuard(t, interceptor.Funcs{}, append(objects, policy)...)
	return &redirector{guard: g}
}

func TestARedirectedWriteKeepsItsOtherChangesAndPassesASecondCall(t *testing.T) {
	const stamp = `"f:template":{"f:metadata":{"f:annotations":{"f:kubectl.kubernetes.io/restartedAt":{}}}}`
	owner := func(name, fields string) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: name, Operation: "Update", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{` + fields + `}}`)}
	}
	key := make([]byte, fingerprint.KeySize)
	r := newRedirector(t, &corev1.Secret{Namespace: "kick-system", Name: ledger.KeySecret, Data: map[string][]byte{"key": key}})
	old := deploymentWithStamp(new("KICK's"))
	updated := deploymentWithStamp(new("now"))
	want := deploymentWithStamp(new("KICK's"))
	updated.Spec.Replicas = new(int32(3))
	want.Spec.Replicas = new(int32(3))
	old.ManagedFields = []metav1.ManagedFieldsEntry{owner("kick", stamp), owner("helm", `"f:replicas":{}`)}
	updated.ManagedFields = []metav1.ManagedFieldsEntry{owner("kubectl", `"f:replicas":{},`+stamp)}
	want.ManagedFields = []metav1.ManagedFieldsEntry{owner("kick", stamp), owner("kubectl", `"f:replicas":{}`)}

	request := update(t, old, updated)
	patch, err := jsonpatch.DecodePatch(encode(t, r.Handle(t.Context(), request).Patches).Raw)
	if err != nil {
		t.Fatal(err)
	}
	if request.Object.Raw, err = patch.Apply(request.Object.Raw); err != nil {
		t.Fatal(err)
	}
	got := &appsv1.Deployment{}
	if err := json.Unmarshal(request.Object.Raw, got); err != nil {
		t.Fatal(err)
	}
	if redirected := restartannotation.RedirectFrom(got.Annotations); redirected.By != "alice" || !redirected.Verify(key, old.UID) {
		t.Errorf("the redirect is %+v", redirected)
	}
	got.Annotations = nil
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("stored (-want +got):\n%s", diff)
	}
	if again := r.Handle(t.Context(), request); admissionResultOf(again) != report.AdmissionAllowed || len(again.Patches) > 0 {
		t.Errorf("a second call answers %+v", again)
	}
}

func TestARestartThatCannotBeSignedPassesWithAWarning(t *testing.T) {
	r := newRedirector(t)
	first := admissionResultOf(r.Handle(t.Context(), restart(t)))
	second := admissionResultOf(r.guard.Handle(t.Context(), restart(t)))
	if first != report.AdmissionFailed || second != report.AdmissionWarned {
		t.Errorf("the redirector has %s, and the validating webhook has %s", first, second)
	}
}

func TestARepeatedValueIsNotPromisedARestart(t *testing.T) {
	accepted, err := restartannotation.NewRedirect("alice", "now", noon).Sign(nil, "u-1")
	if err != nil {
		t.Fatal(err)
	}
	r := newRedirector(t, &v1alpha1.KickRequest{
		Namespace: "shop", Name: "deployment-web", Annotations: map[string]string{restartannotation.RedirectKey: accepted},
		Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{UID: "u-1"}},
	})
	want := []string{"this value of " + v1alpha1.RestartedAtAnnotation + " has already requested a restart, so KICK does not restart the workload again"}
	if diff := cmp.Diff(want, r.Handle(t.Context(), restart(t)).Warnings); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}

func TestAnUnchangedManifestKeepsTheStampOfKICK(t *testing.T) {
	const own = "2026-08-06T11:00:00.5Z"
	const fields = `{"f:spec":{"f:template":{"f:metadata":{"f:annotations":{"f:kubectl.kubernetes.io/restartedAt":{}}}}}}`
	key := make([]byte, fingerprint.KeySize)
	r := newRedirector(t, replicaSet("web-1", "u-1", "git"),
		&corev1.Secret{Namespace: "kick-system", Name: ledger.KeySecret, Data: map[string][]byte{"key": key}})
	record, err := restartannotation.Overwritten{}.With("git").Sign(key, "shop/Deployment/web", own)
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		manager         string
		operation       metav1.ManagedFieldsOperationType
		complete, keeps bool
	}{
		"Helm 3":                             {"helm", "Update", false, true},
		"Helm 4":                             {"helm", "Apply", false, true},
		"kubectl apply --server-side":        {"kubectl", "Apply", false, true},
		"kubectl replace":                    {"kubectl-replace", "Update", false, true},
		"an unknown tool":                    {"tool", "Update", true, true},
		"an unknown tool during the rollout": {"tool", "Update", false, false},
		"kubectl rollout undo":               {"kubectl", "Update", true, false},
		"Argo CD, which would see drift":     {"argocd-controller", "Apply", true, false},
	} {
		old := deploymentWithStamp(new(own))
		updated := deploymentWithStamp(new("git"))
		old.Annotations = map[string]string{restartannotation.OverwrittenKey: record}
		old.Spec.Replicas = new(int32(1))
		updated.Spec.Replicas = new(int32(1))
		if tc.complete {
			old.Status = appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1}
		}
		updated.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: tc.manager, Operation: tc.operation, FieldsV1: metav1.NewFieldsV1(fields)}}
		response := r.Handle(t.Context(), update(t, old, updated))
		patches := string(encode(t, response.Patches).Raw)
		if kept := strings.Contains(patches, `"value":"`+own); kept != tc.keeps || strings.Contains(patches, restartannotation.OverwrittenKey) != tc.keeps {
			t.Errorf("%s: %v, %s", name, response.Result, patches)
		}
	}
}
