package disruption_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestABudgetMaySelectPodsUnlessTheWorkloadsSelectorRulesThatOut(t *testing.T) {
	ofWorkload := &metav1.LabelSelector{MatchLabels: map[string]string{"app": "db"}}
	for text, want := range map[string]bool{"role=primary": true, "app=db,role=primary": true, "app=web,role=primary": false, "!app": false} {
		selector, err := labels.Parse(text)
		if got := (disruption.Budget{Selector: selector}).MaySelect(ofWorkload); err != nil || got != want {
			t.Errorf("%s: %t, %v", text, got, err)
		}
	}
	if (disruption.Budget{Selector: labels.Nothing()}).MaySelect(ofWorkload) {
		t.Error("a budget without a selector may select Pods")
	}
}

func TestABudgetOfOneMemberBlocksTheRolloutOfAllMembers(t *testing.T) {
	primaries := disruption.Budget{
		Name: "primaries", ByAddedLabel: true, Expected: 2, Healthy: 1, Desired: 1,
		Pods: []disruption.Pod{{Name: "a-0", OfWorkload: true, Ready: true}, {Name: "b-0"}},
	}
	state := rollout.State{Available: true, Replicas: 3, MinAvailable: 2}
	if disruption.Check([]disruption.Budget{primaries}, state, nil) == "" {
		t.Error("the restart may stop the last primary")
	}
}
