package histories

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// withFailedCanaryInTeam1 lets the canary in team1 fail, while the scenario's workload in team2 waits.
func withFailedCanaryInTeam1(t *testing.T) *scenario {
	s, first := withCanaryNamespace(t, "team1")
	s.copyTo("2"+string(crashes), "2", first, s.w)
	s.c.advance(time.Hour)
	return s
}

func TestTheFailureInADeletedNamespaceGoesWithItsLastFollower(t *testing.T) {
	for name, tc := range map[string]struct {
		end  func(*scenario)
		left []string
	}{
		"its namespace is deleted": {end: func(s *scenario) { s.c.deleteNamespace("team2") }},
		"its namespace is deleted without a leader": {end: func(s *scenario) {
			s.c.managers[0].stop()
			s.c.deleteNamespace("team2")
			s.startLeader()
		}},
		"it is deleted": {end: func(s *scenario) { s.c.deleteWorkload(s.w) }, left: []string{"team2"}},
		"it gets a fix": {end: func(s *scenario) { s.copyTo("4", "4", s.w) }, left: []string{"team2"}},
		"the policy stops sharing": {left: []string{"team2"}, end: func(s *scenario) {
			s.c.setClusterPolicy("copies", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := withFailedCanaryInTeam1(t)
			s.c.deleteNamespace("team1")
			s.c.advance(time.Hour)
			s.c.expectLedgers("team1", "team2")
			tc.end(s)
			s.c.advance(time.Minute)
			s.c.expectLedgers(tc.left...)
		})
	}
}

func TestTheFailureInADeletedNamespaceStaysAfterAProceedUntilEachFollowerHasRestarted(t *testing.T) {
	s, first := withCanaryNamespace(t, "team1")
	paused := s.c.create(v1alpha1.Deployment, qualified("late", "team2"), workloadSpec{replicas: 1}, fastTiming)
	s.c.advance(time.Minute)
	paused.updateSpec(func(spec *workloadSpec) { spec.paused = true })
	first.timing.stuck = true
	s.copyTo("2", "2", first, s.w)
	s.c.advance(time.Hour)
	s.c.deleteNamespace("team1")
	s.c.advance(time.Minute)
	s.w.proceedAsFollower()
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.c.expectLedgers("team1", "team2")

	paused.updateSpec(func(spec *workloadSpec) { spec.paused = false })
	s.c.advance(5 * time.Minute)
	s.expectRestarts(3)
	s.c.expectLedgers("team2")
}

func TestTheFailureInADeletedNamespaceStaysWhileItsFollowerIsOutOfSight(t *testing.T) {
	for name, interrupt := range map[string]func(*scenario){
		"the policy is deleted, and returns under another name": func(s *scenario) {
			old := address{"ClusterKickPolicy", "copies"}
			spec := s.c.objects[old].(*v1alpha1.ClusterKickPolicy).Spec
			s.c.deleteObject(old)
			s.c.advance(time.Hour)
			s.c.setClusterPolicy("renamed", spec)
		},
		"the policy does not select the follower's namespace for a while": func(s *scenario) {
			spec := s.c.objects[address{"ClusterKickPolicy", "copies"}].(*v1alpha1.ClusterKickPolicy).Spec
			mistyped := spec
			mistyped.NamespaceSelector = metav1.LabelSelector{MatchLabels: map[string]string{"typo": "yes"}}
			s.c.setClusterPolicy("copies", mistyped)
			s.c.advance(time.Hour)
			s.c.setClusterPolicy("copies", spec)
		},
		"the copy is created again": func(s *scenario) {
			s.c.remove(s.w.localSource(db))
			s.c.advance(time.Hour)
			s.copyTo("2"+string(crashes), "2", s.w)
		},
		"the follower's ledger is lost without a leader": func(s *scenario) {
			s.c.managers[0].stop()
			s.c.deleteObject(address{"KickLedger", "team2"})
			s.startLeader()
		},
		"KICK does not follow Secrets": func(s *scenario) {
			s.c.followSecrets(false)
			s.c.advance(time.Hour)
			s.c.followSecrets(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withFailedCanaryInTeam1(t)
			s.c.deleteNamespace("team1")
			s.c.advance(time.Minute)
			interrupt(s)
			s.c.advance(time.Hour)
			s.expectCanaryFailed(s.w)
		})
	}
}

func TestAFailureThatNoOtherNamespaceReliesOnGoesDespiteEqualContent(t *testing.T) {
	for _, beforeAnUpgrade := range []bool{false, true} {
		s, first := withCopies(t, 1, defaultQuiet)
		unshared := v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: v1alpha1.Restart{Canary: 1}}
		s.c.setClusterPolicy("copies", unshared)
		s.c.advance(time.Minute)
		s.copyTo("2"+string(crashes), "2", first, s.w)
		s.c.advance(time.Hour)
		if len(s.storedTrials("team1")) == 0 {
			t.Fatal("team1 has no trial")
		}
		s.c.managers[0].stop()
		if beforeAnUpgrade {
			s.storeInFirstTrialFormat()
		}
		s.c.deleteNamespace("team1")
		s.startLeader()
		s.c.advance(time.Minute)
		s.c.expectLedgers("team2")
	}
}

func TestANewLeaderDeletesWhatOlderReleasesHaveLeft(t *testing.T) {
	s, _ := withCopies(t, 1, defaultQuiet)
	s.c.managers[0].stop()
	rotation := v1alpha1.SourceChange{Kind: v1alpha1.SecretProviderClass, Name: "vault"}
	for name, trials := range map[string][]v1alpha1.Trial{
		"gone": nil, "gone.1": nil, "gone.canaries": nil, "csi.canaries": {{Kind: v1alpha1.Deployment, Name: "web", Change: rotation}},
	} {
		in, _ := split(name)
		metadata := metav1.ObjectMeta{Namespace: kickNamespace, Name: name}
		s.c.put(&v1alpha1.KickLedger{ObjectMeta: metadata, SourceNamespace: in, Trials: trials})
	}
	s.startLeader()
	s.c.advance(time.Minute)
	s.c.expectLedgers("team1", "team2")
}

func TestTheRecordsOfSecretsThatKICKNoLongerFollowsGoWithTheirNamespace(t *testing.T) {
	s, _ := withCopies(t, 1, defaultQuiet)
	s.c.followSecrets(false)
	s.c.advance(time.Minute)
	s.c.deleteNamespace("team1")
	s.c.advance(time.Minute)
	s.c.expectLedgers("team2")
}

func TestARecordThatOnlyOldPodsKeepGoesWithTheirWorkload(t *testing.T) {
	s, first := withCopies(t, 1, defaultQuiet)
	first.timing.stuck = true
	first.updateSpec(func(spec *workloadSpec) { spec.id.layout = 8 })
	s.c.advance(time.Minute)
	s.c.remove(first.localSource(db))
	s.c.advance(time.Minute)
	if s.c.records().Get(sourceKey(first.localSource(db))) == nil {
		t.Fatal("the old Pod has not kept the record")
	}
	s.c.deleteNamespace("team1")
	s.c.advance(time.Minute)
	s.c.expectLedgers("team2")
}
