package assess

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestStalePodUsesCertificateFromBeforeRenewal(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	tls := sourceref.Reference{Kind: v1alpha1.Secret, Name: "tls", Readers: []sourceref.Reader{{Container: "app"}}}
	all, _ := policy.Parse(&v1alpha1.KickPolicy{})
	const late = 700 * time.Millisecond
	certificates := []sourcerecord.Certificate{
		{Since: noon.Add(-2 * time.Hour), ExpiresAt: noon.AddDate(0, 0, 1)},
		{Since: noon.Add(-time.Hour + late), ExpiresAt: noon.AddDate(0, 0, 2)},
		{Since: noon.Add(late), ExpiresAt: noon.AddDate(0, 0, 3)},
	}
	for name, tc := range map[string]struct {
		scheduled, changed time.Time
		uses               int
	}{
		"before both renewals":                   {noon.Add(-time.Hour - time.Second), certificates[2].Since, 0},
		"in the second of an earlier renewal":    {noon.Add(-time.Hour), certificates[2].Since, 1},
		"in the second before the last renewal":  {noon.Add(-time.Second), certificates[2].Since, 1},
		"in the second of the last renewal":      {noon, certificates[2].Since, 1},
		"between it and a change of another key": {noon.Add(time.Second), noon.Add(time.Minute), 2},
	} {
		facts := Facts{
			Policy: policy.Effective{Policies: []policy.Policy{all}}, References: []sourceref.Reference{tls},
			Rollout: rollout.State{Complete: true, Replicas: 1},
			Pods:    []freshness.Pod{{Name: "web-1", ScheduledAt: tc.scheduled, SourceRefs: []sourceref.Reference{tls}}},

			Changes:  freshness.Changes{tls.Source: tc.changed},
			Renewals: map[sourceref.Source][]sourcerecord.Certificate{tls.Source: certificates}}
		got := Of(&v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}, &facts, noon.Add(time.Hour))
		want := certificates[tc.uses].ExpiresAt
		renews := tc.uses < len(certificates)-1
		if got.Certificate == nil || !got.Certificate.EndsAt.Time.Equal(want) || got.RenewsCertificate != renews {
			t.Errorf("a Pod from %s: uses %+v, renews %t; want the expiry %s, renews %t", name, got.Certificate, got.RenewsCertificate, want, renews)
		}
	}
}
