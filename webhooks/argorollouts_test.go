package webhooks

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// argoRolloutAt is a Rollout shop/web without a template. An empty text stands for no field.
func argoRolloutAt(restartAt, restartedAt string) *unstructured.Unstructured {
	r := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "spec": map[string]any{}}}
	r.SetNamespace("shop")
	r.SetName("web")
	r.SetLabels(map[string]string{"app": "web"})
	if restartAt != "" {
		r.Object["spec"] = map[string]any{"restartAt": restartAt}
	}
	if restartedAt != "" {
		r.Object["status"] = map[string]any{"restartedAt": restartedAt}
	}
	return r
}

func argoRolloutPolicy(mode v1alpha1.GuardMode) *v1alpha1.KickPolicy {
	policy := managingPolicy()
	policy.Spec.Guard = mode
	policy.Spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout}
	return policy
}

func TestTheGuardChecksTheRestartAtOfAnArgoRollout(t *testing.T) {
	at := func(offset time.Duration) string { return noon.Add(offset).UTC().Format(time.RFC3339) }
	now := at(0)
	past := at(-time.Hour)
	tonight := at(8 * time.Hour)
	elsewhere := noon.Add(900 * time.Millisecond).In(time.FixedZone("", 7200)).Format(time.RFC3339Nano)
	for name, tc := range map[string]struct {
		mode               v1alpha1.GuardMode
		old, done, updated string
		allowed            bool
		rule               rule
	}{
		"a first restart":                       {v1alpha1.GuardEnforce, "", "", now, false, ruleForeignRestart},
		"a further restart":                     {v1alpha1.GuardEnforce, past, past, now, false, ruleForeignRestart},
		"under Warn":                            {v1alpha1.GuardWarn, past, past, now, true, ruleForeignRestart},
		"the controller rewrites the text":      {v1alpha1.GuardEnforce, elsewhere, "", now, true, ruleUnchanged},
		"the field is removed":                  {v1alpha1.GuardEnforce, now, "", "", true, ruleRemoved},
		"a manifest puts back an old timestamp": {v1alpha1.GuardEnforce, now, "", past, true, ruleEarlier},
		"it does so after a removal":            {v1alpha1.GuardEnforce, "", now, past, true, ruleEarlier},
		"an old timestamp that was never due":   {v1alpha1.GuardEnforce, "", "", past, false, ruleForeignRestart},
		"a restart is brought forward":          {v1alpha1.GuardEnforce, tonight, past, now, false, ruleForeignRestart},
		"a later restart under Redirect":        {v1alpha1.GuardRedirect, "", "", tonight, false, ruleScheduled},
	} {
		g := newGuard(t, interceptor.Funcs{}, argoRolloutPolicy(tc.mode))
		got := g.Handle(t.Context(), update(t, argoRolloutAt(tc.old, tc.done), argoRolloutAt(tc.updated, tc.done)))
		if got.Allowed != tc.allowed || got.AuditAnnotations[auditRule] != string(tc.rule) {
			t.Errorf("%s: allowed %t by %v: %+v", name, got.Allowed, got.AuditAnnotations, got.Result)
		}
		if !got.Allowed && !strings.HasSuffix(got.Result.Message, "kubectl kick restart rollout/web -n shop") {
			t.Errorf("%s: %s", name, got.Result.Message)
		}
	}
}

// One annotation under spec.template can cost a Rollout with a workloadRef all its Pods.
func TestARedirectRestoresOnlyTheRestartAt(t *testing.T) {
	r := &redirector{guard: newGuard(t, interceptor.Funcs{}, argoRolloutPolicy(v1alpha1.GuardRedirect))}
	for _, previous := range []string{"", "2020-01-01T02:00:00+02:00"} {
		old := argoRolloutAt(previous, "")
		request := update(t, old, argoRolloutAt(noon.Format(time.RFC3339), ""))
		request.DryRun = new(true)
		patch, err := jsonpatch.DecodePatch(encode(t, r.Handle(t.Context(), request).Patches).Raw)
		if err != nil {
			t.Fatal(err)
		}
		text, err := patch.Apply(request.Object.Raw)
		if err != nil {
			t.Fatal(err)
		}
		var stored map[string]any
		if err := json.Unmarshal(text, &stored); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(old.Object, stored); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func primaryOfWeb(id string, stamp *string) *appsv1.Deployment {
	primary := deploymentWithStamp(stamp)
	primary.Name = "web-primary"
	primary.UID = "u-2"
	primary.OwnerReferences = []metav1.OwnerReference{{APIVersion: "flagger.app/v1beta1", Kind: "Canary", Name: "web", Controller: new(true)}}
	metav1.SetMetaDataAnnotation(&primary.Spec.Template.ObjectMeta, string(flaggerID), id)
	return primary
}

func TestOnlyAPromotionMayBringAStampToAPrimary(t *testing.T) {
	g := newGuard(t, interceptor.Funcs{}, managingPolicy())
	orphan := primaryOfWeb("1", nil)
	orphan.OwnerReferences = nil
	for name, tc := range map[string]struct {
		old, updated *appsv1.Deployment
		rule         rule
	}{
		"a promotion":        {primaryOfWeb("1", nil), primaryOfWeb("2", new("copied")), rulePromoted},
		"a restart":          {primaryOfWeb("1", nil), primaryOfWeb("1", new("now")), ruleForeignRestart},
		"no Canary owned it": {orphan, primaryOfWeb("2", new("now")), ruleForeignRestart},
	} {
		if got := g.Handle(t.Context(), update(t, tc.old, tc.updated)); got.AuditAnnotations[auditRule] != string(tc.rule) {
			t.Errorf("%s: %v", name, got.AuditAnnotations)
		}
	}
}

func TestAReferencedDeploymentIsGuardedByThePolicyOfItsArgoRollout(t *testing.T) {
	const command = "kubectl kick restart deployment/web-primary -n shop"
	for mode, want := range map[v1alpha1.GuardMode]struct {
		allowed bool
		ends    string
	}{
		v1alpha1.GuardEnforce:  {false, command},
		v1alpha1.GuardRedirect: {false, command},
		v1alpha1.GuardWarn:     {true, command},
		v1alpha1.GuardOff:      {true, "no policy blocks direct restarts of that workload"},
	} {
		primary := primaryOfWeb("1", nil)
		primary.Labels = map[string]string{"app": "web-primary"}
		ofPrimary := policySelecting("primary", metav1.LabelSelector{MatchLabels: primary.Labels})
		ofTarget := managingPolicy()
		ofPrimary.Namespace = "shop"
		ofPrimary.Spec.Guard = mode
		ofTarget.Spec.Guard = v1alpha1.GuardRedirect
		g := newGuard(t, interceptor.Funcs{}, primary, ofPrimary, ofTarget)
		if redirected := (&redirector{guard: g}).Handle(t.Context(), restart(t)); !redirected.Allowed || len(redirected.Patches) > 0 {
			t.Errorf("%s: redirected: %+v", mode, redirected)
		}
		got := g.Handle(t.Context(), restart(t))
		message := strings.Join(got.Warnings, "") + got.Result.Message
		if got.Allowed != want.allowed || !strings.HasPrefix(message, "deployment/web-primary uses") || !strings.HasSuffix(message, want.ends) {
			t.Errorf("%s: allowed %t: %s", mode, got.Allowed, message)
		}
	}
}

func TestAMissingArgoRolloutKindIsCached(t *testing.T) {
	lists := 0
	clock := testingclock.NewFakePassiveClock(noon)
	reader := &noMatchCachingReader{clock: clock, Reader: fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
			lists++
			return &meta.NoKindMatchError{}
		},
	}).Build()}
	for _, after := range []time.Duration{0, time.Second, noMatchTTL} {
		clock.SetTime(noon.Add(after))
		_ = reader.List(t.Context(), &workload.RolloutList{})
	}
	if lists != 2 {
		t.Errorf("asked %d times, want twice", lists)
	}
}

func TestAPrimaryWhoseTargetOptsOutIsNotGuarded(t *testing.T) {
	all := managingPolicy()
	all.Spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
	all.Spec.Discovery.Reloader = &v1alpha1.ReloaderSettings{AutoReloadAll: true}
	for auto, want := range map[string]rule{"false": ruleNotGuarded, "": ruleForeignRestart} {
		target := deploymentWithStamp(nil)
		target.Annotations = map[string]string{"reloader.stakater.com/auto": auto}
		g := newGuard(t, interceptor.Funcs{}, all.DeepCopy(), target, primaryOfWeb("1", nil))
		request := update(t, primaryOfWeb("1", nil), primaryOfWeb("1", new("now")))
		request.Name = "web-primary"
		if got := g.Handle(t.Context(), request); got.AuditAnnotations[auditRule] != string(want) {
			t.Errorf("auto is %q: %v, want %s", auto, got.AuditAnnotations, want)
		}
	}
}
