package webhooks

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// freezeUntil is a cluster policy without discovery whose Deny window ends in a year.
func freezeUntil(year string, scheduleOnly bool) policy.Policy {
	freeze := &v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{Guard: v1alpha1.GuardEnforce, ScheduleOnly: scheduleOnly}}
	freeze.Name = "ice"
	freeze.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, Until: year + "-01-01"}}
	parsed, _ := policy.Parse(freeze)
	return parsed
}

func TestNoKickPolicyLetsADirectRestartBypassAFreeze(t *testing.T) {
	for _, guard := range []v1alpha1.GuardMode{v1alpha1.GuardOff, v1alpha1.GuardWarn, v1alpha1.GuardRedirect, v1alpha1.GuardEnforce} {
		for _, spec := range []v1alpha1.KickPolicySpec{{}, {DryRun: true}, {Suspend: true}, {DryRun: true, Suspend: true}} {
			spec.Guard = guard
			own := parse(t, &v1alpha1.KickPolicy{Spec: spec})
			allowed := func(policies ...policy.Policy) bool { // as when the redirector has failed
				guards := policy.GuardPolicies(policies, deploymentWith(nil), deploymentWith(nil), noon)
				return toResponse(checkUpdate(workloadUpdate{updated: new("now"), stampIsNow: true, guards: guards}), admission.Request{}).Allowed
			}
			plain := freezeUntil("2999", true)
			full := freezeUntil("2999", false)
			if allowed(own, plain) || allowed(own, full) {
				t.Errorf("a direct restart bypasses the freeze beside %+v", spec)
			}
			if ended := freezeUntil("2000", true); allowed(own, ended) != allowed(own) {
				t.Errorf("a plain freeze that is over changes the guard of %+v", spec)
			}
		}
	}
}

func TestAFreezeWithOverrideRightClusterHoldsAgainstWhatAnEditorControls(t *testing.T) {
	for name, edit := range map[string]func(*workloadUpdate){
		"an exempt service account of the namespace": func(w *workloadUpdate) {
			w.exempt = true
			w.byLocalAccount = true
		},
		"an unmanaged Rollout that references the Deployment": func(w *workloadUpdate) { w.templateUser = &templateUser{} },
	} {
		for _, frozen := range []bool{false, true} {
			update := directRestart(edit)
			update.frozenForNamespace = frozen
			if got := checkUpdate(update); (got.action == deny) != frozen {
				t.Errorf("%s, frozen %t: %+v", name, frozen, got)
			}
		}
	}
}

func TestARestartThatWasNotRedirectedIsDeniedDuringAFreeze(t *testing.T) {
	frozen := managingPolicy()
	frozen.Spec.Guard = v1alpha1.GuardRedirect
	frozen.Spec.Suspend = true
	if response := newGuard(t, interceptor.Funcs{}, frozen).Handle(t.Context(), restart(t)); response.Allowed {
		t.Errorf("allowed, with the warnings %q", response.Warnings)
	}
}
