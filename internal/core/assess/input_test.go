package assess

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var (
	changedAt = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	db        = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
)

// restarted is a workload whose template has KICK's restart for the last change of db.
type restarted struct {
	status v1alpha1.KickRequestStatus
	facts  Facts
}

func newRestarted(phase v1alpha1.Phase, spec v1alpha1.KickPolicySpec) *restarted {
	const stamp = "2026-08-06T12:00:05.1Z"
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: spec})
	r := &restarted{facts: Facts{Policy: policy.Effective{Policies: []policy.Policy{parsed}}, Stamp: stamp}}
	r.facts.Changes = freshness.Changes{db: changedAt}
	r.status.Phase = phase
	r.status.CurrentRollout = &v1alpha1.Rollout{
		Stamp: stamp, Issued: true, Covers: []v1alpha1.SourceChange{{Kind: db.Kind, Name: db.Name, ChangedAt: metav1.NewMicroTime(changedAt)}},
	}
	return r
}

func (r *restarted) input() *input { return newInput(&r.status, &r.facts, changedAt.Add(time.Hour)) }

func TestOnlyAnEndedRequestWithoutANewChangeIsAboutItsRestart(t *testing.T) {
	for name, tc := range map[string]struct {
		phase                       v1alpha1.Phase
		changedAgain                bool
		checked, concerns, confirms bool
	}{
		"it has succeeded":    {phase: v1alpha1.PhaseSucceeded, checked: true, concerns: true, confirms: true},
		"a change has come":   {phase: v1alpha1.PhaseSucceeded, changedAgain: true, confirms: true},
		"it has failed":       {phase: v1alpha1.PhaseFailed, checked: true, concerns: true},
		"it waits for a gate": {phase: v1alpha1.PhaseWaitingForGate},
	} {
		r := newRestarted(tc.phase, v1alpha1.KickPolicySpec{})
		if tc.changedAgain {
			r.facts.Changes[db] = changedAt.Add(time.Minute)
		}
		in := r.input()
		evidence := in.evidence()
		got := []bool{evidence.AcceptsSameSecond, in.concernsOwnRestart(), len(evidence.CoveredByEnd.Changes) > 0}
		if want := []bool{tc.checked, tc.concerns, tc.confirms}; !slices.Equal(got, want) {
			t.Errorf("%s: checked, about its restart, confirmed: %v, want %v", name, got, want)
		}
	}
}

func TestAUserWhoMayNotReadNodesGetsThoseOfTheEndedRequest(t *testing.T) {
	for name, tc := range map[string]struct {
		forbidden string
		missing   int32
		want      []string
	}{
		"as many nodes as missing Pods": {"forbidden", 1, []string{"node-1"}},
		"more missing Pods":             {"forbidden", 2, nil},
		"the nodes can be read":         {"", 1, nil},
	} {
		r := newRestarted(v1alpha1.PhaseSucceeded, v1alpha1.KickPolicySpec{})
		r.status.CurrentRollout.SilentNodes = []string{"node-1"}
		r.facts.Rollout.Missing = tc.missing
		r.facts.Nodes.Forbidden = tc.forbidden
		r.facts.Revision = &rollout.Revision{Name: "web-2"}
		r.facts.Pods = []freshness.Pod{{Name: "a", Origin: rollout.PodOrigin{Controller: "web-2"}}, {Name: "b", Node: "node-1", NotReady: true}}
		if got := r.input().NotReadyNodes; !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}

func TestARestartIsCompleteAfterAFailureOnlyIfItsOwnRecordHasOne(t *testing.T) {
	for name, tc := range map[string]struct {
		phase   v1alpha1.Phase
		failure string
		draft   *v1alpha1.RestartRecord
		want    Completion
	}{
		"no failure":               {v1alpha1.PhaseExecuting, "", nil, RestartComplete},
		"the request has failed":   {v1alpha1.PhaseFailed, "", nil, CompleteAfterFailure},
		"its record has a failure": {v1alpha1.PhaseExecuting, v1alpha1.ReasonRolloutFailed, nil, CompleteAfterFailure},
		"an earlier restart's has": {v1alpha1.PhaseExecuting, v1alpha1.ReasonRolloutFailed, &v1alpha1.RestartRecord{}, RestartComplete},
	} {
		r := newRestarted(tc.phase, v1alpha1.KickPolicySpec{})
		r.status.History = []v1alpha1.RestartRecord{{Failure: tc.failure}}
		r.status.CurrentRollout.Draft = tc.draft
		if got := ownCompletion(r.input()); got != tc.want {
			t.Errorf("%s: completion %d, want %d", name, got, tc.want)
		}
	}
}

func TestAdoptionTrustsNoChangeThatARestartDelivers(t *testing.T) {
	for stamped, wantTrusted := range map[bool]int{true: 0, false: 1} {
		r := newRestarted(v1alpha1.PhaseSucceeded, v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust})
		r.facts.FirstReadChanges = r.facts.Changes
		if !stamped {
			r.status.CurrentRollout.Stamp = ""
		}
		if got := r.input().Adoption.Trusted; len(got) != wantTrusted {
			t.Errorf("restarted %t: trusts %v", stamped, got)
		}
	}
}

func TestAManualRestartNeedsAPolicy(t *testing.T) {
	facts := &Facts{Manual: &v1alpha1.ManualRestart{RequestedBy: "jane", RequestedAt: metav1.NewMicroTime(changedAt)}}
	if got := requiredChanges(facts, Adoption{}); len(got) > 0 {
		t.Errorf("requires %v", got)
	}
}

func TestTheUnreadMessageNamesANewerVersionFirst(t *testing.T) {
	for want, observed := range map[string]Observed{
		"":                                   {},
		"KICK has not read the Secret a yet": {NeverRead: []string{"the Secret a"}},
		"KICK has not yet read the latest version of the Secret b": {NeverRead: []string{"the Secret a"}, NewerVersionUnread: []string{"the Secret b"}},
	} {
		if got := observed.UnreadMessage(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestAChangeFromBeforeTheLeaderIsNotCheckedIfItsOpenRequestWasDeleted(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		facts := newRestarted("", v1alpha1.KickPolicySpec{}).facts
		facts.LeaderSince = changedAt.Add(time.Minute)
		facts.HadOpenRequest = deleted
		if checked := newInput(nil, &facts, changedAt.Add(time.Hour)).evidence().AcceptsSameSecond; checked == deleted {
			t.Errorf("request deleted %t: checked %t", deleted, checked)
		}
	}
}

// If the ledger is lost later, the change has a timestamp of whole seconds.
func TestAnAdoptionComesBeforeTheSecondOfAChangeThatTheRequestWaitsFor(t *testing.T) {
	r := newRestarted(v1alpha1.PhaseWaitingForGate, v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust})
	second := changedAt.Add(time.Minute)
	r.facts.Changes[db] = second.Add(time.Second / 2)
	if at := r.input().Adoption.At; !at.Before(second) {
		t.Errorf("adopted at %s", at)
	}
}

func TestAFailedRequestKeepsAnObsoleteCheckOnlyWhileItStaysFailed(t *testing.T) {
	mail := sourceref.Source{Kind: v1alpha1.Secret, Name: "mail"}
	for name, tc := range map[string]struct {
		event func(*Facts)
		kept  bool
	}{
		"nothing happens":        {func(*Facts) {}, true},
		"another source changes": {func(f *Facts) { f.Changes[mail] = changedAt.Add(time.Minute) }, false},
		"the rollout completes":  {func(f *Facts) { f.Rollout.Complete = true }, false},
	} {
		r := newRestarted(v1alpha1.PhaseFailed, v1alpha1.KickPolicySpec{})
		r.status.CurrentRollout.CheckedScopes = []v1alpha1.CheckedScope{{Kind: db.Kind, Name: db.Name, Scope: v1alpha1.ScopeKeys}}
		r.facts.Scopes = freshness.Scopes{db: v1alpha1.ScopeTemplate}
		r.facts.Diagnosis.Checked = true
		tc.event(&r.facts)
		a := Of(&r.status, &r.facts, changedAt.Add(time.Hour))
		if kept := a.UncoveredChanges[db].IsZero(); kept != tc.kept {
			t.Errorf("%s: the check still counts: %t", name, kept)
		}
	}
}
