package health_test

import (
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
)

func TestALeaderThatPublishesNothingIsAFailure(t *testing.T) {
	const never = time.Duration(0)
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	ago := func(d time.Duration) *metav1.MicroTime { return new(metav1.NewMicroTime(now.Add(-d))) }
	for name, tc := range map[string]struct {
		acquired, renewed, published time.Duration
		want                         bool
	}{
		"it has published":           {time.Hour, time.Second, time.Minute, false},
		"it has stopped publishing":  {time.Hour, time.Second, 2 * time.Minute, true},
		"it has never published":     {time.Hour, time.Second, never, true},
		"it has only just started":   {time.Minute, time.Second, time.Hour, false},
		"it is no longer the leader": {time.Hour, 5 * time.Minute, 5 * time.Minute, false},
	} {
		c := fake.NewClientBuilder().WithObjects(&coordinationv1.Lease{
			Namespace: "kick-system", Name: v1alpha1.LeaderLease,
			Spec: coordinationv1.LeaseSpec{AcquireTime: ago(tc.acquired), RenewTime: ago(tc.renewed)},
		}).Build()
		if tc.published != never {
			if err := health.Publish(t.Context(), c, "kick-system", health.Summary{}, now.Add(-tc.published)); err != nil {
				t.Fatal(err)
			}
		}
		summary, err := health.ReadFailures(t.Context(), c, "kick-system", now)
		silent := summary.Count() == 1 && strings.Contains(summary.Failures[0].Message, "cannot write the Lease")
		if err != nil || silent != tc.want {
			t.Errorf("%s: %+v, %v", name, summary, err)
		}
	}
}
