package webhooks

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/policywarning"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// No policy causes a panic. Every error has a path and a message, and the core can parse every admitted policy.
func FuzzKickPolicyValidator(f *testing.F) {
	f.Add([]byte(`{"spec": {"discovery": {"workloadSelector": {"matchLabels": {"app": "web"}}}}}`))
	resolver := newGuard(f, interceptor.Funcs{}, deploymentWithStamp(nil)).resolver
	f.Fuzz(func(t *testing.T, text []byte) {
		var checked v1alpha1.KickPolicy
		if json.Unmarshal(text, &checked) != nil || len(checked.Spec.Schedule.Windows) > 32 {
			return // the API server's own business
		}
		checked.Namespace = "shop"
		errs := policy.Refusals(&checked)
		for _, fieldErr := range errs {
			if fieldErr.Field == "" || fieldErr.Error() == "" {
				t.Errorf("an error without a path or a message: %#v", fieldErr)
			}
		}
		if added := policy.AddedErrors(errs, policy.Refusals(checked.DeepCopy())); len(added) > 0 {
			t.Errorf("an update that changes nothing brings %v", added)
		}
		parsed, _ := policy.Parse(&checked)
		usable := parsed.SelectorsValid && !parsed.Schedule.Invalid()
		if len(errs) == 0 && !usable {
			t.Errorf("admitted, and not understood: %+v", parsed)
		}
		for _, line := range policywarning.InCluster(t.Context(), resolver, &checked, noon, func(workload.Key) bool { return true }) {
			if line == "" || strings.Contains(line, "\n") {
				t.Errorf("warning %q", line)
			}
		}
	})
}

// An independent statement of what the webhook denies.
func FuzzGuardJudge(f *testing.F) {
	f.Add("", "", "", uint8(0), uint8(0))
	f.Add("1", "2", "0,1", uint8(0b11), uint8(0b1000))
	f.Fuzz(func(t *testing.T, old, updated, history string, present, guards uint8) {
		w := workloadUpdate{revisionStamps: strings.Split(history, ","), historyRead: present&4 != 0, byKICK: present&8 != 0, exempt: present&16 != 0}
		if present&1 != 0 {
			w.old = &old
		}
		if present&2 != 0 {
			w.updated = &updated
		}
		w.guards = guardsFrom(guards)
		got := checkUpdate(w)

		unchanged := w.old != nil && old == updated
		set := w.updated != nil && !unchanged
		enforced := slices.ContainsFunc(w.guards, func(g policy.Policy) bool {
			return g.Guard != v1alpha1.GuardWarn && g.Guard != v1alpha1.GuardOff && !g.DryRun
		})
		known := w.historyRead && slices.Contains(w.revisionStamps, updated)
		switch {
		case !set || w.byKICK || w.exempt || len(w.guards) == 0:
			if got.action != allow {
				t.Errorf("%+v: %+v, must be allowed", w, got)
			}
		case got.action == deny:
			if !enforced || known || !w.historyRead || got.policy.Name == "" {
				t.Errorf("%+v: %+v, must not be denied", w, got)
			}
		case got.action == readHistory:
			if w.historyRead {
				t.Errorf("%+v: asks for the history again", w)
			}
		}
		if again := checkUpdate(w); !reflect.DeepEqual(again, got) {
			t.Errorf("got %+v, then %+v", got, again)
		}
	})
}

// guardsFrom makes up to two policies of six bits.
func guardsFrom(bits uint8) []policy.Policy {
	modes := []v1alpha1.GuardMode{v1alpha1.GuardEnforce, v1alpha1.GuardWarn, v1alpha1.GuardOff, ""}
	var guards []policy.Policy
	for _, name := range []string{"a", "b"} {
		if bits&8 != 0 {
			guards = append(guards, policy.Policy{Name: name, Guard: modes[bits&3], Suspended: bits&4 != 0, DryRun: bits&12 == 12})
		}
		bits >>= 4
	}
	return guards
}

// The webhook responds to any input, and never allows an object that it cannot decode.
func FuzzGuardHandler(f *testing.F) {
	f.Add([]byte(`{"spec": {}}`), []byte(`{"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "1"}}}}}`), "alice")
	for _, text := range malformed {
		f.Add([]byte(text), []byte(text), "alice")
	}
	g := newGuard(f, interceptor.Funcs{}, managingPolicy())
	f.Fuzz(func(t *testing.T, old, updated []byte, user string) {
		request := restart(t)
		request.OldObject = runtime.RawExtension{Raw: old}
		request.Object = runtime.RawExtension{Raw: updated}
		request.UserInfo.Username = user
		response := g.Handle(t.Context(), request)
		if response.Result == nil || response.Result.Code == 0 {
			t.Errorf("no code: %+v", response)
		}
		if response.Allowed && response.AuditAnnotations[auditRule] == "" {
			t.Errorf("allowed by no rule: %+v", response)
		}
	})
}
