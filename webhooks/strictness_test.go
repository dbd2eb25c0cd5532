package webhooks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/core/policy"
)

// allUpdates combines the changes of both annotations with the facts that the modes treat differently.
func allUpdates(t *testing.T) (updates []workloadUpdate) {
	t.Helper()
	decoded := func(annotations map[string]string) partialWorkload {
		w := deploymentWithStamp(nil)
		w.Spec.Template.Annotations = annotations
		partial, err := decodePartialWorkload(encode(t, w), "Deployment")
		if err != nil {
			t.Fatal(err)
		}
		return partial
	}
	const own, rancher = v1alpha1.RestartedAtAnnotation, registration.RancherAnnotation
	old := decoded(map[string]string{own: "1", rancher: "1"})
	for _, annotations := range []map[string]string{{own: "2", rancher: "1"}, {own: "1", rancher: "2"}, {own: "2", rancher: "2"}, {rancher: "2"}} {
		updated := decoded(annotations)
		in := changedStampField(old, updated)
		for bits := range 1 << 4 {
			bit := func(n int) bool { return bits>>n&1 == 1 }
			w := workloadUpdate{field: in, old: old.stamp(in), updated: updated.stamp(in), historyRead: true, templateChanged: bit(0), fromManifest: bit(1)}
			if bit(2) {
				w.revisionStamps = []string{"2"}
			}
			if bit(3) {
				w.overwrittenBy = "1"
				w.reappliesManifest = true
			}
			updates = append(updates, w)
		}
	}
	return updates
}

func TestAStricterSetOfPoliciesNeverLetsMoreThrough(t *testing.T) {
	modes := []v1alpha1.GuardMode{v1alpha1.GuardOff, v1alpha1.GuardWarn, v1alpha1.GuardRedirect, v1alpha1.GuardEnforce}
	team := parse(t, policyOf(*selector))
	updates := allUpdates(t)
	plain := freezeUntil("2999", true)
	full := freezeUntil("2999", false)
	ended := freezeUntil("2000", false)
	// allowed says for each update whether its stamp is stored: normally, and when the redirector has failed.
	allowed := func(policies []policy.Policy, after policy.Workload) (stored []bool) {
		guards := policy.GuardPolicies(policies, deploymentWith(selector.MatchLabels), after, noon)
		for _, w := range updates {
			w.guards = guards
			result := checkUpdate(w)
			stored = append(stored, result.action == allow || result.action == warn, toResponse(result, admission.Request{}).Allowed)
		}
		return stored
	}
	compare := func(lenient, strict []policy.Policy, name string) {
		for _, after := range []policy.Workload{deploymentWith(selector.MatchLabels), deploymentWith(nil)} {
			before := allowed(lenient, after)
			for i, stored := range allowed(strict, after) {
				if stored && !before[i] {
					t.Fatalf("%s lets more through (redirector failed: %t, labels %v): %+v", name, i%2 == 1, after.Labels, updates[i/2])
				}
			}
		}
	}
	for i, first := range []policy.Policy{team, with(team, dry), with(team, suspended)} {
		for j, second := range []policy.Policy{plain, full, ended, with(ended, suspended), with(first, func(p *policy.Policy) { p.Name = "b" })} {
			for a := range modes {
				for b := range modes {
					name := fmt.Sprintf("policy %d with %s beside policy %d with %s", i, modes[a], j, modes[b])
					pair := []policy.Policy{with(first, mode(modes[a])), with(second, mode(modes[b]))}
					compare(pair[:1], pair, name+": adding the second")
					for k, level := range []int{a, b} {
						stricter := slices.Clone(pair)
						stricter[k].Guard = modes[min(level+1, len(modes)-1)]
						compare(pair, stricter, fmt.Sprintf("%s: a stricter guard in place %d", name, k))
					}
				}
			}
		}
	}
}

func TestEnforceRefusesRanchersRedeployAndAllowsItsEdits(t *testing.T) {
	for templateChanged, want := range map[bool]action{false: deny, true: allow} {
		if got := checkUpdate(directRestart(func(w *workloadUpdate) {
			w.field = registration.RancherAnnotation
			w.templateChanged = templateChanged
		})); got.action != want {
			t.Errorf("with a new template %t: %+v", templateChanged, got)
		}
	}
}

func TestAManifestWithRanchersAnnotationIsNotSentToRedirect(t *testing.T) {
	for _, guard := range []v1alpha1.GuardMode{v1alpha1.GuardEnforce, v1alpha1.GuardRedirect} {
		result := checkUpdate(directRestart(func(w *workloadUpdate) {
			w.field = registration.RancherAnnotation
			w.fromManifest = true
			w.guards = []policy.Policy{with(parse(t, managingPolicy()), mode(guard))}
		}))
		if got := denialMessage(result); !strings.Contains(got, "cattle.io/timestamp. Remove that annotation from the manifest") {
			t.Errorf("%s: %s", guard, got)
		}
	}
}
