package scan

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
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
			if strings.Contains(message, "its rollout is in progress") != tc.inProgress || !strings.Contains(message, consumer.Restart.Remedy) {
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
		"a Deployment's is":                     {[]edit{deleted}, "create secret/db with the values that are valid now, or remove it from deployment/web"},
		"its template has moved on":             {[]edit{deleted, switched, paused}, "finish the rollout of deployment/web"},
		"kubectl restarts no paused Deployment": {[]edit{paused}, "kubectl rollout resume deployment/web -n shop && " + restart},
		"KICK restarts nothing in a dry run":    {[]edit{managed, ignored, dryRun}, restart},
	} {
		if got := newFixture(tc.edits...).check().Sources[0].Consumers[0].Restart.Remedy; got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
