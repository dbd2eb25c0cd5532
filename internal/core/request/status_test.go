package request_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestStatusIsBounded(t *testing.T) {
	f := newFixture(t)
	for i := range 300 {
		name := strings.Repeat("n", 200) + string(rune('a'+i%26)) + strings.Repeat("x", i/26)
		f.facts.Changes[sourceref.Source{Kind: v1alpha1.Secret, Name: name}] = at(60 + float64(i)/1000)
		f.references = append(f.references, sourceref.Reference{
			Kind: v1alpha1.Secret, Name: name, Readers: []sourceref.Reader{{Container: "app"}},
		})
	}
	f.kick()
	if got := len(f.status.Causes); got != 16 || f.status.CausesOmitted != 285 {
		t.Errorf("%d causes, %d omitted, want 16 and 285", got, f.status.CausesOmitted)
	}
	if got := len(f.status.CurrentRollout.Covers); got != 256 {
		t.Errorf("%d covers, want 256", got)
	}
	f.advance(10)
	f.complete()
	f.decide()
	f.decide()
	f.expect("Executing/Stamping", "Succeeded/Succeeded", "Succeeded/Succeeded")
}

func TestMoreSourcesThanTheListHoldsAreCovered(t *testing.T) {
	f := newFixture(t)
	for i := range 400 {
		source := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: fmt.Sprint("cfg-", i)}
		f.facts.Changes[source] = at(60)
		f.references = append(f.references, sourceref.Reference{Source: source, Readers: []sourceref.Reader{{Container: "app"}}})
	}
	f.facts.Rollout.Partitioned = true
	f.kick()
	f.facts.Rollout = rollout.State{Complete: true, Partitioned: true} // the Pod below the partition is still the old one
	f.decide()
	if open := requeststatus.Uncovered(&f.status, f.facts.Changes); len(open) > 0 {
		t.Errorf("%d changes are not covered", len(open))
	}
	before := f.status.CompletedAt
	f.advance(10)
	f.decide()
	if !f.status.CompletedAt.Equal(before) {
		t.Error("the request was opened and ended again")
	}
	f.expect("Executing/Stamping", "Succeeded/Succeeded", "Succeeded/Succeeded")
}

func TestConditionsAreAlwaysPresentAndOneOfTheTrioIsTrue(t *testing.T) {
	f := newFixture(t)
	check := func() {
		t.Helper()
		var truths []string
		for _, kind := range []string{v1alpha1.ConditionReady, v1alpha1.ConditionReconciling, v1alpha1.ConditionStalled} {
			condition := meta.FindStatusCondition(f.status.Conditions, kind)
			if condition == nil {
				t.Fatalf("%s: no condition %s", f.status.Phase, kind)
			}
			if condition.Status == metav1.ConditionTrue {
				truths = append(truths, kind)
			}
		}
		if len(truths) != 1 || meta.FindStatusCondition(f.status.Conditions, v1alpha1.ConditionRestarted) == nil {
			t.Errorf("%s: true conditions %v", f.status.Phase, truths)
		}
	}
	f.manage(true)
	f.decide()
	check()
	f.manage(false)
	f.kick()
	check()
	f.complete()
	f.decide()
	check()
}
