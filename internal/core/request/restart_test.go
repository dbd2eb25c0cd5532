package request

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func withCanary(d *decision) { d.facts.Policy.Policies[0].Canaries = 1 }

func overridden(d *decision) { d.Manual = &v1alpha1.ManualRestart{Override: true} }

func underBudget(d *decision) {
	d.facts.Budgets.Matching = []disruption.Budget{{Name: "web"}}
	d.facts.Rollout = rollout.State{Available: true, Missing: 1}
}

func TestOnlyARestartThatNothingBlocksAsksForCostlyFacts(t *testing.T) {
	forHelm := &gate.Block{Wait: requeststatus.HelmInProgress}
	for name, tc := range map[string]struct {
		d     decision
		block *gate.Block
		want  assess.Need
	}{
		"Helm's records":        {decisionWith(func(d *decision) { d.facts.Release.Revisions = []helm.Revision{{}} }), forHelm, assess.NeedHelmRecords},
		"records that are read": {decisionWith(func(d *decision) { d.facts.Release.RecordsLoaded = true }), forHelm, assess.NeedNothing},
		"a blocked restart":     {decisionWith(withCanary), &gate.Block{}, assess.NeedNothing},
		"peers":                 {decisionWith(withCanary), nil, assess.NeedPeers},
		"peers that are known":  {decisionWith(withCanary, func(d *decision) { d.facts.Peers = &canary.Peers{} }), nil, assess.NeedNothing},
		"the Pods of a budget":  {decisionWith(underBudget), nil, assess.NeedBudgetPods},
		"an overridden budget":  {decisionWith(underBudget, overridden), nil, assess.NeedNothing},
	} {
		if got := restartOf(tc.d).nextNeed(tc.block, canary.Assignment{}); got != tc.want {
			t.Errorf("%s: need %d, want %d", name, got, tc.want)
		}
	}
}

func TestWhichRestartsSoak(t *testing.T) {
	soaks := func(d *decision) { d.facts.Policy.Policies[0].CanarySoak = time.Minute }
	noSoak := func(d *decision) { d.facts.Policy.Policies[0].CanarySoak = 0 }
	knowsPeers := func(d *decision) { d.facts.Peers = &canary.Peers{} }
	onlyManual := func(d *decision) {
		d.facts.Manual = &v1alpha1.ManualRestart{RequestedBy: "jane", RequestedAt: metav1.NewMicroTime(decidedAt)}
		d.ChangesToDeliver = requeststatus.ManualAsChange(d.facts.Manual)
	}
	leads := canary.Assignment{Roles: []canary.Role{{}}}
	for name, tc := range map[string]struct {
		d          decision
		assignment canary.Assignment
		want       bool
	}{
		"a canary":                     {decisionWith(withCanary, soaks, knowsPeers), leads, true},
		"a canary without a soak time": {decisionWith(withCanary, noSoak, knowsPeers), leads, false},
		"a follower":                   {decisionWith(withCanary, soaks, knowsPeers), canary.Assignment{}, false},
		"an override":                  {decisionWith(withCanary, soaks), canary.Assignment{}, true},
		"an override without a change": {decisionWith(withCanary, soaks, onlyManual), canary.Assignment{}, false},
	} {
		if got := restartOf(tc.d).stamp(gate.Input{Canaries: tc.assignment}).Status.CurrentRollout.Soaking; got != tc.want {
			t.Errorf("%s: soaking %t", name, got)
		}
	}
}

func TestWhatTheGateLearnsOfARestart(t *testing.T) {
	fresh := restartOf(decisionWith(func(d *decision) { d.ChangesToDeliver = nil })).gateInput()
	if budgeted := restartOf(decisionWith(underBudget)).gateInput(); fresh.Stale || fresh.HasBudget || !budgeted.HasBudget {
		t.Errorf("without a change: stale %t, budget %t; under a budget: %t", fresh.Stale, fresh.HasBudget, budgeted.HasBudget)
	}
	for done, want := range map[bool]string{true: v1alpha1.ReasonSucceeded, false: ""} {
		d := decisionWith(following, func(d *decision) { d.before.History = []v1alpha1.RestartRecord{{}} })
		d.RolloutDone = done
		if got := restartOf(d).gateInput().History[0].Result; got != want {
			t.Errorf("rollout done %t: the last restart is %q", done, got)
		}
	}
}

func TestAnOverrideKeepsTheCanariesThatItDoesNotBypass(t *testing.T) {
	binding := func(d *decision) {
		d.facts.Policy.Policies = append(d.facts.Policy.Policies, policy.Policy{Canaries: 3, NeedsClusterOverride: true})
	}
	for want, d := range map[int]decision{1: decisionWith(withCanary, overridden), 3: decisionWith(withCanary, overridden, binding)} {
		if got := restartOf(d).canaryInput().Policy.Canaries(); got != want {
			t.Errorf("%d canaries, want %d", got, want)
		}
	}
}

func TestAnUrgentRestartReservesNoSlotThroughALongWait(t *testing.T) {
	r := restartOf(decisionWith(func(d *decision) { d.Urgent = true }))
	if !r.slotSpec(decidedAt.Add(time.Second)).Urgent || r.slotSpec(decidedAt.Add(time.Hour)).Urgent {
		t.Error("the slot spec does not depend on the end of the wait")
	}
}

func TestWhatABlockedRestartAdvises(t *testing.T) {
	settings := func(d *decision) {
		d.ChangesToDeliver[sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}] = decidedAt
	}
	unchecked := func(d *decision) { d.settings.OverrideUnchecked = true }
	const ignored = "override is ignored"
	for name, tc := range map[string]struct {
		d           decision
		wantTarget  string
		wantIgnored bool
	}{
		"a suspension":                  {d: decisionWith(suspended, settings), wantTarget: "deployment/web"},
		"a suspension, and an override": {d: decisionWith(suspended, overridden), wantTarget: "deployment/web"},
		"without the webhook":           {d: decisionWith(suspended, overridden, unchecked), wantIgnored: true},
	} {
		tc.d.facts.Target = "deployment/web"
		message := summaryOf(restartOf(tc.d).waitAtGate(&gate.Block{Wait: requeststatus.PolicySuspended, Overridable: true}, restartOf(tc.d).gateInput()))
		advised := strings.Contains(message, "kubectl kick restart "+tc.wantTarget)
		if advised != (tc.wantTarget != "") || strings.Contains(message, ignored) != tc.wantIgnored {
			t.Errorf("%s: %s", name, message)
		}
	}
}

func TestOnlyAKindThatSchedulesRestartsHasAScheduledRestart(t *testing.T) {
	d := decisionWith(func(d *decision) { d.facts.Stamp = "2036-08-06T12:00:00Z" })
	if got := restartOf(d).scheduledRestartAt(); got != "" {
		t.Errorf("scheduled for %s", got)
	}
}

func TestTheBackoffOfARestart(t *testing.T) {
	repeated := decisionWith(following, func(d *decision) { d.UncoveredChanges = nil })
	repeated.Restart.Streak = 3
	if level, _ := restartOf(repeated).backoffLevel(); level != 3 {
		t.Errorf("a repeated restart has the level %d", level)
	}
	const interval = 30 * time.Second
	covered := decidedAt.Add(-interval)
	for openedAt, flapping := range map[time.Time]int{decidedAt: 0, decidedAt.Add(-time.Second): 1} {
		d := decisionWith(following)
		d.facts.Policy.Policies[0].MinInterval = interval
		setCovers(d.Restart, freshness.Changes{secretDB: covered})
		d.ChangesToDeliver = freshness.Changes{secretDB: decidedAt.Add(-time.Second)}
		d.OpenSince = openedAt
		if got := restartOf(d).flappingSources(); len(got) != flapping {
			t.Errorf("opened at %s: %v keep changing", openedAt, got)
		}
	}
	if !hasGap([]time.Time{covered}, covered, decidedAt, interval) {
		t.Error("a pause of exactly the interval is no pause")
	}
}

func TestARevertWithoutAnEarlierPeriodKeepsBlocking(t *testing.T) {
	d := decisionWith(func(d *decision) {
		d.facts.Reverts = map[sourceref.Source]sourcerecord.Revert{secretDB: {Flapping: true}}
	})
	if got := restartOf(d).reverts(); len(got) != 1 {
		t.Errorf("reverts %v", got)
	}
}
