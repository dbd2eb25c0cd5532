package policy

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// policyFromWords makes a policy from words such as "suspended cluster". A freeze is a cluster policy without discovery.
func policyFromWords(words string) Policy {
	has := func(word string) bool { return strings.Contains(words, word) }
	spec := v1alpha1.ClusterKickPolicySpec{Suspend: has("suspended"), DryRun: has("dry")}
	if !has("freeze") {
		spec.Discovery = &v1alpha1.Discovery{}
	}
	cluster := &v1alpha1.ClusterKickPolicy{Spec: spec}
	parsed, _ := Parse(cluster)
	if has("own") {
		parsed, _ = Parse(&v1alpha1.KickPolicy{Spec: *cluster.Terms()})
	}
	parsed.Name = words
	return parsed
}

func TestHowBothKindsOfPolicyCombine(t *testing.T) {
	for _, tc := range []struct {
		given, apply   string
		suspended, dry bool
	}{
		{"freeze", "", false, false},
		{"cluster", "cluster", false, false},
		{"cluster,freeze", "cluster,freeze", false, false},
		{"freeze,own", "freeze,own", false, false},
		{"freeze,own dry", "freeze,own dry", false, true},
		{"freeze,own suspended", "freeze,own suspended", true, false},
		{"freeze dry,own", "own", false, false},
		{"freeze suspended,own", "freeze suspended,own", true, false},
		{"cluster,own", "cluster,own", false, false},
		{"cluster,own dry", "cluster", false, false},
		{"cluster,own suspended", "cluster", false, false},
		{"cluster dry,own", "own", false, false},
		{"cluster suspended,own", "cluster suspended,own", true, false},
	} {
		var policies []Policy
		for words := range strings.SplitSeq(tc.given, ",") {
			policies = append(policies, policyFromWords(words))
		}
		for range 2 {
			effective := EffectiveFor(policies, Workload{Kind: v1alpha1.Deployment})
			if strings.Join(effective.Names(), ",") != tc.apply || effective.Suspended() != tc.suspended || effective.DryRun() != tc.dry {
				t.Errorf("of %s apply %v (suspended: %v, dry: %v)", tc.given, effective.Names(), effective.Suspended(), effective.DryRun())
			}
			slices.Reverse(policies)
		}
	}
}

func TestAFreezeIncludesNoAdditionalSources(t *testing.T) {
	own := policyFromWords("own")
	own.ByKey = true
	own.dependencies = labels.SelectorFromSet(labels.Set{"tier": "db"})
	effective := EffectiveFor([]Policy{policyFromWords("freeze"), own}, Workload{Kind: v1alpha1.Deployment})
	if effective.IncludesSource(Source{Labels: labels.Set{}}) || !effective.ByKey(Source{Labels: labels.Set{"tier": "db"}}) {
		t.Error("the freeze widens what the policy of the namespace covers")
	}
}

func TestAScheduleOnlyFreezeLeavesRestartLimitsToOtherPolicies(t *testing.T) {
	hour := &v1alpha1.Duration{Duration: time.Hour}
	freeze, _ := Parse(&v1alpha1.ClusterKickPolicy{Spec: v1alpha1.ClusterKickPolicySpec{
		ScheduleOnly: true, Restart: v1alpha1.Restart{QuietPeriod: hour, MaxQuiet: hour, MinInterval: hour, RolloutDeadline: hour},
	}})
	own := policyFromWords("own")
	own.IgnoresBudgets = true
	own.IgnoresHelm = true
	own.TrustsExistingPods = true
	own.RolloutDeadline = time.Minute
	effective := EffectiveFor([]Policy{freeze, own}, Workload{Kind: v1alpha1.Deployment})
	quiet, most := effective.QuietPeriod()
	if len(effective.Policies) != 2 || quiet+most+effective.MinInterval() != 0 || effective.RolloutDeadline() != time.Minute || effective.RespectsBudgets() ||
		effective.WaitsForHelm() || !effective.TrustsExistingPods() {
		t.Errorf("the freeze restricts more than its schedule: %+v", freeze)
	}
}

func TestHowNumbersOfCanariesCombine(t *testing.T) {
	for _, tc := range []struct {
		own, cluster   []int
		atOnce, toPass int
	}{
		{[]int{1, 3}, nil, 1, 1},
		{[]int{1}, []int{3}, 1, 3},
		{[]int{3}, []int{1}, 1, 3},
		{[]int{0}, []int{2, 3}, 2, 3},
		{[]int{2}, []int{0}, 2, 2},
	} {
		var effective Effective
		for i, n := range slices.Concat(tc.own, tc.cluster) {
			effective.Policies = append(effective.Policies, Policy{Canaries: n, Cluster: i >= len(tc.own)})
		}
		if effective.Canaries() != tc.atOnce || effective.CanariesToPass() != tc.toPass {
			t.Errorf("%+v: %d at once, %d to pass", tc, effective.Canaries(), effective.CanariesToPass())
		}
	}
}

func TestKinds(t *testing.T) {
	asking := func(kinds ...v1alpha1.WorkloadKind) Policy {
		parsed, _ := Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Discovery: v1alpha1.Discovery{Kinds: kinds}}})
		return parsed
	}
	freeze, _ := Parse(&v1alpha1.ClusterKickPolicy{})
	for _, kind := range []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet, v1alpha1.ArgoRollout} {
		w := Workload{Kind: kind}
		rollout := kind == v1alpha1.ArgoRollout
		if asking().SelectsWorkload(w) == rollout || asking(v1alpha1.ArgoRollout).SelectsWorkload(w) != rollout {
			t.Errorf("%s: only a policy that asks for Rollouts selects them, and it selects nothing else", kind)
		}
		if effective := EffectiveFor([]Policy{freeze, asking(kind)}, w); len(effective.Policies) != 2 {
			t.Errorf("%s: the policies are %q, want the freeze among them", kind, effective.Names())
		}
	}
}
