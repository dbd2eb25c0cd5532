package webhooks

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func enforcingPolicy(name string) policy.Policy {
	return policy.Policy{Name: name, Guard: v1alpha1.GuardEnforce}
}

func with(guard policy.Policy, edit func(*policy.Policy)) policy.Policy {
	edit(&guard)
	return guard
}

func mode(mode v1alpha1.GuardMode) func(*policy.Policy) {
	return func(g *policy.Policy) { g.Guard = mode }
}

func suspended(g *policy.Policy) { g.Suspended = true }

func dry(g *policy.Policy) { g.DryRun = true }

// directRestart is a direct restart of a managed workload; each row changes one thing about it.
func directRestart(edit func(*workloadUpdate)) workloadUpdate {
	w := workloadUpdate{
		old: new("1"), updated: new("2"), guards: []policy.Policy{enforcingPolicy("web")},
		revisionStamps: []string{"0", "1"}, historyRead: true,
	}
	edit(&w)
	return w
}

func TestIsCurrentSecond(t *testing.T) {
	now := time.Date(2026, 8, 6, 12, 0, 0, 900e6, time.UTC)
	for value, want := range map[string]bool{
		"2026-08-06T12:00:00Z":           true, // kubectl's
		"2026-08-06T14:00:00+02:00":      true,
		"2026-08-06T12:00:02Z":           true,  // a clock that is ahead
		"2026-08-06T12:00:00.123456789Z": false, // KICK's
		"2026-08-06T11:59:59Z":           true,
		"2026-08-06T11:59:58Z":           false,
		"2026-08-06T12:00:03Z":           false,
		"2026-08-06T14:00:00Z":           false,
		"now":                            false,
		"":                               false,
	} {
		if got := isCurrentSecond(&value, now); got != want {
			t.Errorf("%q is the current second: %v, want %v", value, got, want)
		}
	}
	if isCurrentSecond(nil, now) {
		t.Error("no value is the current second")
	}
}

func TestTheGuardDeniesDirectRestartsAndNothingElse(t *testing.T) {
	guards := func(guards ...policy.Policy) func(*workloadUpdate) {
		return func(w *workloadUpdate) { w.guards = guards }
	}
	for name, tc := range map[string]struct {
		edit   func(*workloadUpdate)
		action action
		rule   rule
		policy string
	}{
		"a direct restart":           {func(*workloadUpdate) {}, deny, ruleForeignRestart, "web"},
		"a first value":              {func(w *workloadUpdate) { w.old = nil }, deny, ruleForeignRestart, "web"},
		"a value from an empty one":  {func(w *workloadUpdate) { w.old = new("") }, deny, ruleForeignRestart, "web"},
		"an empty value":             {func(w *workloadUpdate) { w.updated = new("") }, deny, ruleForeignRestart, "web"},
		"a value from the year 2100": {func(w *workloadUpdate) { w.updated = new("2100-01-01T00:00:00Z") }, deny, ruleForeignRestart, "web"},
		"no time at all":             {func(w *workloadUpdate) { w.updated = new("garbage\x00") }, deny, ruleForeignRestart, "web"},
		"the same value":             {func(w *workloadUpdate) { w.updated = new("1") }, allow, ruleUnchanged, ""},
		"no value before and after": {func(w *workloadUpdate) {
			w.old = nil
			w.updated = nil
		}, allow, ruleUnchanged, ""},
		"the value removed":    {func(w *workloadUpdate) { w.updated = nil }, allow, ruleRemoved, ""},
		"an earlier value":     {func(w *workloadUpdate) { w.updated = new("0") }, allow, ruleKnownRevision, "web"},
		"history not read yet": {func(w *workloadUpdate) { w.historyRead = false }, readHistory, "", ""},
		"a value of the current second": {func(w *workloadUpdate) {
			w.historyRead = false
			w.stampIsNow = true
		}, deny, ruleForeignRestart, "web"},
		"no history":       {func(w *workloadUpdate) { w.revisionStamps = nil }, deny, ruleForeignRestart, "web"},
		"KICK":             {func(w *workloadUpdate) { w.byKICK = true }, allow, ruleOwnAccount, ""},
		"an exempt writer": {func(w *workloadUpdate) { w.exempt = true }, allow, ruleExempt, ""},
		"no policy":        {guards(), allow, ruleNotGuarded, ""},
		"no policy and no history read": {func(w *workloadUpdate) {
			w.guards = nil
			w.historyRead = false
		}, allow, ruleNotGuarded, ""},
		"a guard that is off":                       {guards(with(enforcingPolicy("web"), mode(v1alpha1.GuardOff))), allow, ruleNotGuarded, "web"},
		"a guard that warns":                        {guards(with(enforcingPolicy("web"), mode(v1alpha1.GuardWarn))), warn, ruleForeignRestart, "web"},
		"a guard without a mode":                    {guards(with(enforcingPolicy("web"), mode(""))), deny, ruleForeignRestart, "web"},
		"a guard of a mode yet to be":               {guards(with(enforcingPolicy("web"), mode("Maybe"))), deny, ruleForeignRestart, "web"},
		"a warning beside a denial":                 {guards(with(enforcingPolicy("a"), mode(v1alpha1.GuardWarn)), enforcingPolicy("b")), deny, ruleForeignRestart, "b"},
		"a warning beside a guard that is off":      {guards(with(enforcingPolicy("a"), mode(v1alpha1.GuardOff)), with(enforcingPolicy("b"), mode(v1alpha1.GuardWarn))), warn, ruleForeignRestart, "b"},
		"two denials":                               {guards(enforcingPolicy("b"), enforcingPolicy("a")), deny, ruleForeignRestart, "a"},
		"a suspended policy":                        {guards(with(enforcingPolicy("web"), suspended)), deny, ruleForeignRestart, "web"},
		"a suspended policy beside one that is off": {guards(with(enforcingPolicy("a"), suspended), with(enforcingPolicy("b"), mode(v1alpha1.GuardOff))), allow, ruleNotGuarded, "b"},
		"a dry policy":                              {guards(with(enforcingPolicy("web"), dry)), warn, ruleForeignRestart, "web"},
		"a dry policy that is off":                  {guards(with(with(enforcingPolicy("web"), dry), mode(v1alpha1.GuardOff))), allow, ruleNotGuarded, "web"},
		"a dry policy beside one in force":          {guards(with(enforcingPolicy("a"), dry), enforcingPolicy("b")), deny, ruleForeignRestart, "b"},
		"a dry policy beside a suspended one":       {guards(with(enforcingPolicy("a"), suspended), with(enforcingPolicy("b"), dry)), warn, ruleForeignRestart, "b"},
	} {
		t.Run(name, func(t *testing.T) {
			got := checkUpdate(directRestart(tc.edit))
			if got.action != tc.action || got.rule != tc.rule || got.policy.Name != tc.policy {
				t.Errorf("action %d by %q of policy %q, want %d by %q of %q", got.action, got.rule, got.policy.Name, tc.action, tc.rule, tc.policy)
			}
		})
	}
}

func TestAPolicyGuardsWhatItSelectsBeforeOrAfterTheWrite(t *testing.T) {
	web := labels.Set{"app": "web"}
	broken, _ := policy.Parse(policySelecting("broken", metav1.LabelSelector{MatchLabels: map[string]string{"app": "w e b"}}))
	policies := []policy.Policy{
		parse(t, policySelecting("web", metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}})),
		parse(t, policySelecting("db", metav1.LabelSelector{MatchLabels: map[string]string{"app": "db"}})),
		broken,
	}
	for name, tc := range map[string]struct {
		old, updated labels.Set
		want         string
	}{
		"selected before and after": {web, web, "web"},
		"the label taken away":      {web, nil, "web"},
		"the label added":           {nil, web, "web"},
		"moved between policies":    {web, labels.Set{"app": "db"}, "web db"},
		"never selected":            {nil, labels.Set{"app": "x"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := ""
			for i, guard := range policy.GuardPolicies(policies, deploymentWith(tc.old), deploymentWith(tc.updated), noon) {
				if i > 0 {
					got += " "
				}
				got += guard.Name
			}
			if got != tc.want {
				t.Errorf("guarded by %q, want %q", got, tc.want)
			}
		})
	}
}

func policySelecting(name string, selector metav1.LabelSelector) *v1alpha1.KickPolicy {
	policy := policyOf(selector)
	policy.Name = name
	return policy
}

func TestAPolicyOfTheNamespaceCannotWeakenTheGuardOfAClusterPolicy(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster v1alpha1.ClusterKickPolicySpec
		own     *v1alpha1.KickPolicySpec
		want    action
	}{
		"a freeze alone manages nothing":      {v1alpha1.ClusterKickPolicySpec{}, nil, allow},
		"a freeze":                            {v1alpha1.ClusterKickPolicySpec{}, &v1alpha1.KickPolicySpec{Guard: v1alpha1.GuardOff}, deny},
		"a freeze beside Redirect":            {v1alpha1.ClusterKickPolicySpec{Guard: v1alpha1.GuardEnforce}, &v1alpha1.KickPolicySpec{Guard: v1alpha1.GuardRedirect}, redirect},
		"a lax one beside a suspended policy": {v1alpha1.ClusterKickPolicySpec{Guard: v1alpha1.GuardOff}, &v1alpha1.KickPolicySpec{Suspend: true}, deny},
		"a suspended one":                     {v1alpha1.ClusterKickPolicySpec{Suspend: true}, &v1alpha1.KickPolicySpec{Guard: v1alpha1.GuardOff}, deny},
		"a freeze beside a dry run":           {v1alpha1.ClusterKickPolicySpec{}, &v1alpha1.KickPolicySpec{DryRun: true}, warn},
		"a managing one beside a dry run":     {v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}}, &v1alpha1.KickPolicySpec{DryRun: true}, deny},
	} {
		cluster, _ := policy.Parse(&v1alpha1.ClusterKickPolicy{Spec: tc.cluster})
		policies := []policy.Policy{cluster}
		if tc.own != nil {
			policies = append(policies, parse(t, &v1alpha1.KickPolicy{Spec: *tc.own}))
		}
		guards := policy.GuardPolicies(policies, deploymentWith(nil), deploymentWith(nil), noon)
		if got := checkUpdate(workloadUpdate{updated: new("now"), stampIsNow: true, guards: guards}); got.action != tc.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func deploymentWith(own map[string]string) policy.Workload {
	return policy.Workload{Kind: v1alpha1.Deployment, Labels: own}
}
