package health_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

var since = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func web(namespace string, n int) workload.Key {
	return workload.Key{Namespace: namespace, Kind: v1alpha1.Deployment, Name: fmt.Sprint("web", n)}
}

func TestANamespaceWithManyFailuresHidesNoOther(t *testing.T) {
	failures := []health.Failure{health.NewFailure(web("shop", 0), since.Add(time.Hour), "restart", errors.New("denied"))}
	for n := range 5000 {
		failures = append(failures, health.NewFailure(web("big", n), since, "restart", errors.New("quota")))
	}
	summary := health.Summarize(health.InTurns(failures))
	if failure, _ := summary.Of(web("shop", 0)); !strings.HasSuffix(failure.Message, "denied") || summary.Count() != len(failures) {
		t.Errorf("%d failures, and that of the shop is %q", summary.Count(), failure.Message)
	}
	if !summary.MayConcern("big") || summary.MayConcern("shop") {
		t.Errorf("omitted: %v", summary.Omitted)
	}
	if text, _ := (health.Answer{Summary: summary.In("shop")}).Message(); strings.Contains(text, "big") {
		t.Errorf("the shop is told %s", text)
	}
}

func TestASummaryFitsIntoAnAnnotation(t *testing.T) {
	var failures []health.Failure
	for n := range 20000 {
		key := workload.Key{Namespace: fmt.Sprintf("%063d", n), Kind: v1alpha1.StatefulSet, Name: strings.Repeat("n", 253)}
		failures = append(failures, health.NewFailure(key, since, "restart", errors.New(strings.Repeat(`"`, 2000))))
	}
	summary := health.Summarize(health.InTurns(failures))
	if text, _ := json.Marshal(summary); len(text) > 256<<10 || summary.Count() != len(failures) {
		t.Errorf("%d bytes for %d failures", len(text), summary.Count())
	}
}

func TestUsersLearnOfAFailureOfAllNamespacesButNotItsError(t *testing.T) {
	summary := health.Summarize([]health.Failure{health.NewFailure(workload.Key{}, since, "write its ledger", errors.New("bank: denied"))})
	message, _ := health.Answer{Summary: summary.ForUsersOf("shop")}.Message()
	answer, _ := health.AnswerIn("admission webhook denied the request: " + message)
	if !answer.MayConcern("shop") || strings.Contains(message, "bank") || !strings.Contains(summary.Failures[0].Message, "bank") {
		t.Errorf("the shop is told %s, and the summary is %+v", message, summary)
	}
}

func TestAFailureOfAllNamespacesCountsOnceInAUnion(t *testing.T) {
	everywhere := health.NewFailure(workload.Key{}, since, "write its ledger", errors.New("refused"))
	inShop := health.Summary{Failures: []health.Failure{everywhere, health.NewFailure(web("shop", 1), since, "restart", nil)}}
	inBank := health.Summary{Failures: []health.Failure{everywhere}, Omitted: map[string]int{"bank": 3}}
	if union := inShop.Union(inBank); len(union.Failures) != 2 || union.Count() != 5 {
		t.Errorf("%+v", union)
	}
}
