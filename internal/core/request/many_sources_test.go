package request_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// A record lists 256 sources, and sums up the changes of the others by a time.
func TestTheSumOfUnlistedSourcesCoversAnAddedSourceOnlyUpToTheRestart(t *testing.T) {
	for changedAt, restarts := range map[float64]bool{30: false, 200: true} {
		f := newFixture(t)
		f.kick()
		f.decide()
		f.complete()
		f.expectAfter(1, v1alpha1.ReasonSucceeded)
		f.advance(600)
		f.status.CurrentRollout.CoversThrough = new(metav1.NewMicroTime(at(300)))
		added := sourceref.Source{Kind: v1alpha1.Secret, Name: "added"}
		f.references = append(f.references, sourceref.Reference{Source: added, Readers: f.references[0].Readers})
		f.facts.Changes[added] = at(changedAt)
		if step := f.decide(); (step.Stamp != "") != restarts {
			t.Errorf("for a change at %v: %v", changedAt, f.steps)
		}
	}
}
