package wait

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func waitAt(now time.Time) *workloadsWait {
	return &workloadsWait{Session: plugintest.NewSession(nil, now, io.Discard, io.Discard), pace: &pace{}}
}

func TestWaitDoesNotVerifyUncheckedSources(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	db := sourceref.Reference{Kind: v1alpha1.Secret, Name: "db", Readers: []sourceref.Reader{{Container: "app"}}}
	trusting, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust}})
	const claim = "the Pods have every change made before 2026-08-06T12:00:00Z"
	for name, tc := range map[string]struct {
		changes       freshness.Changes
		status        explain.SourceStatus
		typos         []string
		says          string
		claims, fails bool
	}{
		"a trusted write before the Pod": {changes: freshness.Changes{db.Source: noon.Add(-2 * time.Hour)}, says: claim + "\n", claims: true},
		"a trusted write after the Pod": {
			changes: freshness.Changes{db.Source: noon.Add(-time.Minute)}, says: "assumes without checking that the Pods have the last write of secret/db", fails: true,
		},
		"a source that is left out": {status: explain.NotCovered, says: "except in the sources that KICK does not follow: secret/db", claims: true},
		"a typo":                    {typos: []string{`"licence" has no kind`}, says: `warning: "licence" has no kind`, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := &waiter{
				workloadsWait:   waitAt(noon),
				requiredChanges: &assess.Observed{Changes: tc.changes, FirstReadChanges: tc.changes},
			}
			pod := freshness.Pod{Name: "web-1-a", ScheduledAt: noon.Add(-time.Hour), SourceRefs: []sourceref.Reference{db}}
			result, err := w.evaluate(explain.Input{
				Request: &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
					Phase: v1alpha1.PhaseNoLongerRequired, AdoptedAt: &metav1.MicroTime{Time: noon},
				}},
				Facts: assess.Facts{
					Policy: policy.Effective{Policies: []policy.Policy{trusting}}, References: []sourceref.Reference{db},
					Rollout: rollout.State{Complete: true}, Snapshot: freshness.Snapshot{Pods: []freshness.Pod{pod}},
				},
				SourceStates: map[sourceref.Source]explain.SourceState{db.Source: {Status: tc.status}}, Warnings: tc.typos,
			})
			if err != nil || !result.done {
				t.Fatalf("the wait is not done: %+v, %v", result, err)
			}
			result.typos = tc.typos
			var out bytes.Buffer
			s := plugintest.NewSession(nil, noon, &out, &out)
			key := "deployment/web"
			err = result.printSummary(s, key, noon, false)
			if message := out.String(); err != nil || !strings.Contains(message, tc.says) || strings.Contains(message, claim) != tc.claims {
				t.Errorf("it says\n%s%v", message, err)
			}
			if err := result.printSummary(s, key, noon, true); (err != nil) != tc.fails {
				t.Errorf("without --strict=false: %v", err)
			}
		})
	}
}

func TestAFinishedWaitHasASecondLineOnlyForARemark(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	const claim = "deployment/web: the Pods have every change made before 2026-08-06T12:00:00Z\n"
	for name, tc := range map[string]struct {
		pods []freshness.Pod
		want string
	}{
		"an up-to-date Pod": {[]freshness.Pod{{ScheduledAt: noon}}, claim},
		"no Pod":            {nil, claim + "deployment/web: the workload has no Pods, and its next Pods will read the current content\n"},
	} {
		w := &waiter{workloadsWait: waitAt(noon), requiredChanges: &assess.Observed{}}
		result, err := w.evaluate(explain.Input{Facts: assess.Facts{
			Policy: policy.Effective{Policies: []policy.Policy{{}}}, Rollout: rollout.State{Complete: true},
			Snapshot: freshness.Snapshot{Pods: tc.pods, Revision: &rollout.Revision{}},
		}})
		if err != nil || !result.done {
			t.Fatalf("%s: the wait is not done: %+v, %v", name, result, err)
		}
		var out bytes.Buffer
		if err := result.printSummary(plugintest.NewSession(nil, noon, &out, &out), "deployment/web", noon, true); err != nil || out.String() != tc.want {
			t.Errorf("%s: it says\n%s%v", name, &out, err)
		}
	}
}

func TestATimeoutHasTheWholeMessageOfAShortenedStep(t *testing.T) {
	result := checkResult{line: "the whole message", step: "restarting"}
	result.crashes.Crashing = []string{"web-1"}
	if result.progress() != "restarting; Pod web-1 is crashing" || result.state() != "the whole message; Pod web-1 is crashing" {
		t.Errorf("the progress is %q, and the state %q", result.progress(), result.state())
	}
}

func TestWaitCannotVerifyPodThatReadsOtherKeysThanItsTemplate(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	for name, tc := range map[string]struct {
		key        string
		readState  facts.SourceReadState
		unverified bool
	}{
		"another key":                     {"a", facts.SourceReadState{Source: db, LastChange: noon.Add(time.Hour)}, true},
		"the template's key":              {"b", facts.SourceReadState{Source: db, LastChange: noon.Add(time.Hour)}, false},
		"a change before the Pod":         {"a", facts.SourceReadState{Source: db, LastChange: noon.Add(-time.Hour)}, false},
		"a change that KICK has examined": {"a", facts.SourceReadState{Source: db, LastChange: noon.Add(time.Hour), ChangedAt: noon.Add(time.Hour)}, false},
	} {
		pod := freshness.Pod{ScheduledAt: noon, SourceRefs: []sourceref.Reference{{Source: db, Keys: []string{tc.key}}}}
		w := &waiter{
			workloadsWait:   waitAt(noon),
			requiredChanges: &assess.Observed{}, readStates: []facts.SourceReadState{tc.readState},
		}
		result, err := w.evaluate(explain.Input{Facts: assess.Facts{
			Policy: policy.Effective{Policies: []policy.Policy{{}}}, References: []sourceref.Reference{{Source: db, Keys: []string{"b"}}},
			Snapshot: freshness.Snapshot{Pods: []freshness.Pod{pod}},
		}})
		if err != nil || !result.done || strings.Contains(result.unverifiedMessage(), "wait secret/db") != tc.unverified {
			t.Errorf("%s: %+v, %v", name, result, err)
		}
	}
}

func TestOnlyTheRecordedVersionProvesThatKICKHasReadAWrite(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	w := &waiter{writtenVersions: map[sourceref.Source]string{{}: "30"}}
	for recorded, want := range map[string]bool{"20": false, "30": true, "35": true} {
		if got := w.versionRead(facts.SourceReadState{CurrentVersion: "40", ReadVersion: recorded, WrittenAt: noon, ReadAt: noon}); got != want {
			t.Errorf("with a record of version %s: %t", recorded, got)
		}
	}
}

// KICK never reads the last version of a source that was deleted right after a write.
func TestWaitDoesNotAwaitTheReadOfADeletedSource(t *testing.T) {
	db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	w := &waiter{writtenVersions: map[sourceref.Source]string{db: "9"}}
	for _, deleted := range []bool{false, true} {
		state := facts.SourceReadState{Source: db, Deleted: deleted, CurrentVersion: "7", ReadVersion: "7"}
		if read := w.versionRead(state); read != deleted {
			t.Errorf("with Deleted %t, the version counts as read: %t", deleted, read)
		}
	}
}
