package scan

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestAMessageSaysThatTheUsersOwnRolloutIsInProgress(t *testing.T) {
	rolling := func(f *fixture) { f.web.Status.UpdatedReplicas = 0 }
	paused := func(f *fixture) { f.web.Spec.Paused = true }
	for name, tc := range map[string]struct {
		edits      []edit
		inProgress bool
	}{
		"no rollout":        {nil, false},
		"a rollout":         {[]edit{rolling}, true},
		"a paused rollout":  {[]edit{rolling, paused}, false},
		"an ignored Secret": {[]edit{managed, ignored, rolling}, true},
	} {
		t.Run(name, func(t *testing.T) {
			consumer := newFixture(tc.edits...).check().Sources[0].Consumers[0]
			message := consumer.Message()
			if strings.Contains(message, "its rollout is in progress") != tc.inProgress || !strings.Contains(message, inJSON(consumer.Restart.Remedy)) {
				t.Errorf("it says: %s", message)
			}
		})
	}
}

func TestTheRemedyWorksAndBringsNoOldValueBack(t *testing.T) {
	paused := func(f *fixture) { f.web.Spec.Paused = true }
	dryRun := func(f *fixture) { f.policy.Spec.DryRun = true }
	switched := func(f *fixture) { f.template = func(spec *corev1.PodSpec) { spec.Containers[0].EnvFrom = nil } }
	const restart = "kubectl rollout restart deployment/web -n shop"
	for name, tc := range map[string]struct {
		edits []edit
		want  string
	}{
		"a Job's Secret is deleted":             {[]edit{deleted, ownedBy("batch/v1", "Job", "export")}, "let job/export finish, or delete it"},
		"a Deployment's is":                     {[]edit{deleted}, "create secret/db with the values that are valid now; " + requeststatus.DropReference},
		"its template has moved on":             {[]edit{deleted, switched, paused}, "finish the rollout of deployment/web"},
		"kubectl restarts no paused Deployment": {[]edit{paused}, "kubectl rollout resume deployment/web -n shop && " + restart},
		"KICK restarts nothing in a dry run":    {[]edit{managed, ignored, dryRun}, "somebody has to restart the workload" + checkFirst},
	} {
		if got := inJSON(newFixture(tc.edits...).check().Sources[0].Consumers[0].Restart.Remedy); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestTheTextDoesNotCreditKICKWithAnotherToolsRollout(t *testing.T) {
	rolling := func(f *fixture) { f.web.Status.UpdatedReplicas = 0 }
	shows := func(phase v1alpha1.Phase, reason string) edit {
		return func(f *fixture) {
			f.request = &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: phase, Conditions: requeststatus.Conditions(phase, reason, 0)}}
		}
	}
	for name, tc := range map[string]struct {
		edits      []edit
		text, json string
	}{
		"no rollout":         {nil, "KICK", "KICK"},
		"no available Pod":   {[]edit{func(f *fixture) { f.web.Status.AvailableReplicas = 0 }}, "KICK", "KICK"},
		"a deploy":           {[]edit{rolling}, "its current rollout", "KICK"},
		"an awaited deploy":  {[]edit{rolling, shows(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress)}, "its current rollout", "KICK (RolloutInProgress)"},
		"KICK's own rollout": {[]edit{rolling, shows(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut)}, "KICK (RollingOut)", "KICK (RollingOut)"},
		"a wait at the gate": {[]edit{rolling, shows(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval)}, "KICK (MinInterval)", "KICK (MinInterval)"},
	} {
		c := newFixture(append(tc.edits, managed)...).check().Sources[0].Consumers[0]
		if c.Restart.short() != tc.text || !strings.Contains(c.Message(), "waiting for "+tc.text) || c.Restart.Summary != tc.json {
			t.Errorf("%s: the table has %q, JSON has %q, and the message is %q", name, c.Restart.short(), c.Restart.Summary, c.Message())
		}
	}
}

func TestAnotherToolsRolloutDoesNotHideAFreeze(t *testing.T) {
	c := newFixture(managed, func(f *fixture) {
		f.web.Status.UpdatedReplicas = 0
		f.policy.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, From: "2020-01-01"}}
	}).check().Sources[0].Consumers[0]
	if want := "its current rollout; if old Pods remain, KICK's restart waits, because " + c.Restart.Freeze; !strings.HasSuffix(c.Message(), want) {
		t.Errorf("got %q, want %q", c.Message(), want)
	}
}
