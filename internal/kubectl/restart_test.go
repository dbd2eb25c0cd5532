package kubectl

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// A request in a namespace that KICK does not work in would stay as it is for ever.
func TestRestartFailsInAnUnwatchedNamespace(t *testing.T) {
	web := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "web"}}
	all := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "all"}}
	cluster := interceptor.NewClient(
		fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(web, all, managerDeployment("--watch-namespaces=bank")).Build(), interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
				if _, who := object.(*authenticationv1.SelfSubjectReview); who {
					return nil
				}
				return c.Create(ctx, object, options...)
			},
		})
	var out bytes.Buffer
	s := newTestSession(cluster, time.Unix(0, 0), &out, &out)
	err := restartWorkloads(t.Context(), s, restartOptions{}, selection{
		named: []workload.Key{{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}}, namespaces: connection.SingleNamespace("shop"),
	})
	if err == nil || !strings.Contains(err.Error(), "--watch-namespaces") {
		t.Errorf("%v\n%s", err, &out)
	}
}

// Behind closed windows several people may ask for one restart, and the request keeps only the last of them.
func TestTheWaitEndsWithALaterManualRestart(t *testing.T) {
	asked := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	manual := &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(asked), RequestedBy: "alice"}
	for name, c := range map[string]struct {
		by   string
		at   time.Time
		want bool
	}{
		"her own":               {"alice", asked, true},
		"somebody else's later": {"bob", asked.Add(time.Minute), true},
		"somebody else's first": {"bob", asked.Add(-time.Minute), false},
	} {
		t.Run(name, func(t *testing.T) {
			restarted := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
				ObservedGeneration: 2, Phase: v1alpha1.PhaseSucceeded,
				CurrentRollout: &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{
					{Kind: v1alpha1.Manual, Name: c.by, ChangedAt: metav1.NewMicroTime(c.at)},
				}},
			}}
			if done, err := manualRestartResult(restarted, 1, manual); done != c.want || err != nil {
				t.Errorf("over %v, %v, want %v", done, err, c.want)
			}
		})
	}
}
