package restart

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func waitForWeb(ctx context.Context, s *session.Session) error {
	return waitForRestarts(ctx, s, []requestedRestart{{name: "deployment/web", request: plugintest.Request("web", "")}}, 0)
}

func TestTheWaitSurvivesAnOutageAndEndsAtItsTimeout(t *testing.T) {
	plugintest.CheckOutages(t, waitForWeb, func() []client.Object { return nil })
}

func TestARestartEndsIfItsRequestIsDeletedDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s := plugintest.NewSession(plugintest.ExpiringWatchClient(true, func(client.Client) error { return nil }), time.Unix(0, 0), io.Discard, io.Discard)
		if err := waitForWeb(ctx, s); err == nil || !strings.Contains(err.Error(), "was deleted") {
			t.Errorf("it ends with %v", err)
		}
	})
}

// While the windows are closed, several users may request a restart, and the request keeps only the last manual restart.
func TestTheWaitEndsWithALaterManualRestart(t *testing.T) {
	requestedAt := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	manual := &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(requestedAt), RequestedBy: "alice"}
	for name, c := range map[string]struct {
		by   string
		at   time.Time
		want bool
	}{
		"her own":               {"alice", requestedAt, true},
		"somebody else's later": {"bob", requestedAt.Add(time.Minute), true},
		"somebody else's first": {"bob", requestedAt.Add(-time.Minute), false},
	} {
		t.Run(name, func(t *testing.T) {
			restarted := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
				ObservedGeneration: 2, Phase: v1alpha1.PhaseSucceeded,
				CurrentRollout: &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{
					{Kind: v1alpha1.Manual, Name: c.by, ChangedAt: metav1.NewMicroTime(c.at)},
				}},
			}}
			if done, err := manualRestartResult(restarted, 1, manual); done != c.want || err != nil {
				t.Errorf("done %v, %v, want %v", done, err, c.want)
			}
		})
	}
}
