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

func TestAFailureOfAllNamespacesConcernsEveryWorkload(t *testing.T) {
	summary := health.Summarize([]health.Failure{health.NewFailure(workload.Key{}, since, "see changes", errors.New("forbidden"))})
	message, _ := health.Answer{Summary: summary.In("shop")}.Message()
	answer, _ := health.AnswerIn(errors.New("admission webhook denied the request: " + message))
	if failure, _ := answer.Of(web("shop", 0)); failure.Message != "KICK cannot see changes: forbidden" {
		t.Errorf("the failure is %q", failure.Message)
	}
}
