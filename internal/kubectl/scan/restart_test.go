package scan

import (
	"strings"
	"testing"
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
