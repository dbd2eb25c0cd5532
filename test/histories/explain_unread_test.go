package histories

import (
	"io"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// explainAs runs kubectl kick explain with the permissions of a user.
func (s *scenario) explainAs(user runner.Role) explain.Report {
	cluster := s.c.PluginSessionAs(user, io.Discard).Cluster
	target := must.Value(cluster.Workload(runner.QuietContext, runner.QueueKey(s.w.Key)))
	return must.Value(must.Value(inspect.New(runner.QuietContext, cluster, simulator.Namespace)).Report(runner.QuietContext, target))
}

var (
	roleEdit        = runner.Role{Editor: true}
	roleKickRestart = runner.Role{Editor: true, WithoutSecrets: true}
)

// withSecretsAtRest has a workload that is up to date. It requires the Secret db, and the Secret mail is optional.
func withSecretsAtRest(t *testing.T) *scenario {
	const readsDBAndOptionalMail = 5
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = readsDBAndOptionalMail })
	s.startLeader()
	s.c.Advance(time.Hour)
	s.rotate("2")
	s.c.Advance(time.Hour)
	return s
}

func (s *scenario) writeMail(value string) {
	s.c.Write(simulator.Mail, map[string]string{"b": simulator.ContentMark + "-" + value})
}

func TestExplainShowsAnUnreadSecretToAUserWhoMayNotReadSecrets(t *testing.T) {
	for name, change := range map[string]func(*scenario){
		"a new version": func(s *scenario) { s.rotate("3") },
		"a new Secret":  func(s *scenario) { s.writeMail("1") },
		"two new versions": func(s *scenario) {
			s.c.DeniesLedger = false
			s.writeMail("1")
			s.c.Advance(time.Hour)
			s.c.DeniesLedger = true
			s.writeMail("2")
			s.rotate("3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withSecretsAtRest(t)
			if result := s.explainAs(roleKickRestart).Result; result.Outcome != explain.Fresh {
				t.Fatalf("before the change, the result is %+v", result)
			}
			s.c.DeniesLedger = true
			change(s)
			s.c.Advance(time.Second)
			want := s.explainAs(runner.Role{})
			for _, user := range slices.Repeat([]runner.Role{roleEdit, roleKickRestart}, 10) { // The order of a map varies.
				got := s.explainAs(user)
				if got.Result.Outcome != explain.Undecided || got.Result != want.Result || !reflect.DeepEqual(got.Answer, want.Answer) {
					t.Fatalf("the user reads %+v %+v, and an administrator %+v %+v", got.Result, got.Answer, want.Result, want.Answer)
				}
				if !maps.Equal(unreadSources(got), unreadSources(want)) {
					t.Fatalf("the sources are %+v, and for an administrator %+v", got.Sources, want.Sources)
				}
			}
		})
	}
}

func TestAdoptionTrustDoesNotCoverAnUnreadVersion(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.Annotate(simulator.DB, true) // The Secret is newer than the Pods.
	s.c.Advance(time.Hour)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Adoption = v1alpha1.AdoptionTrust })
	s.startLeader()
	s.c.Advance(time.Hour)
	s.c.DeniesLedger = true
	s.rotate("3")
	s.c.Advance(time.Second)
	for _, user := range []runner.Role{{}, roleKickRestart} {
		if result := s.explainAs(user).Result; result.Outcome != explain.Undecided {
			t.Errorf("the result is %+v", result)
		}
	}
}

func TestExplainAwaitsNoReadOfASecretThatKICKCannotRead(t *testing.T) {
	for name, change := range map[string]func(*scenario){
		"a missing Secret": func(s *scenario) { s.c.Remove(simulator.DB) },
		"a deleted optional Secret": func(s *scenario) {
			s.writeMail("1")
			s.c.Advance(time.Hour)
			s.c.Remove(simulator.Mail)
		},
		"followSecrets is false": func(s *scenario) {
			s.c.FollowSecrets(false)
			s.rotate("3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withSecretsAtRest(t)
			change(s)
			s.c.Advance(time.Minute)
			if got := s.explainAs(roleKickRestart); len(unreadSources(got)) > 0 || got.Decision.Action == explain.ActionWait {
				t.Errorf("the sources are %+v, and the decision is %+v", got.Sources, got.Decision)
			}
		})
	}
}

func unreadSources(report explain.Report) map[string]explain.SourceStatus {
	unread := map[string]explain.SourceStatus{}
	for _, source := range report.Sources {
		if source.Status == explain.NeverRead || source.Status == explain.NewerVersionUnread {
			unread[source.Name] = source.Status
		}
	}
	return unread
}
