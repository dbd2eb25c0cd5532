package canary_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

func TestTheTrialOfADeletedSourceBlocksOnlyCopiesThatMayGetItsBadContent(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2026, 8, 6, n, 0, 0, 0, time.UTC) }
	// versions returns the record of a source that has got a new content at each hour, from 0:00 on.
	versions := func(contents ...string) *sourcerecord.Record {
		last := len(contents) - 1
		record := &sourcerecord.Record{Fingerprint: []byte(contents[last]), ChangedAt: hour(last)}
		for i, content := range contents[:last] {
			span := sourcerecord.Span{Since: hour(i), Until: hour(i + 1)}
			record.Previous = append(record.Previous, sourcerecord.PreviousVersion{Span: span, Digest: []byte(content)})
		}
		return record
	}
	failed := v1alpha1.Trial{Result: v1alpha1.TrialFailed, Troubled: true, SharedBy: []string{"copies"}}
	failed.Change.ChangedAt = metav1.NewMicroTime(hour(1))
	passed := v1alpha1.Trial{Result: v1alpha1.TrialPassed}
	recovered := failed
	recovered.Result = v1alpha1.TrialPassed
	recovered.PassedAt = metav1.NewMicroTime(hour(3))
	const good, bad, fixed, own = "good....", "bad.....", "fixed...", "own....."

	for name, tc := range map[string]struct {
		trial         v1alpha1.Trial
		tried, copied *sourcerecord.Record
		delivered     bool
		want          bool
	}{
		"no trouble":                 {trial: passed, tried: versions(good, bad), copied: versions(bad)},
		"not read":                   {trial: failed, tried: versions(good, bad), want: true},
		"the bad content":            {trial: failed, tried: versions(good, bad), copied: versions(bad), want: true},
		"the bad content, delivered": {trial: failed, tried: versions(good, bad), copied: versions(bad), delivered: true},
		"the content before":         {trial: failed, tried: versions(good, bad), copied: versions(good), delivered: true, want: true},
		"older content of its own":   {trial: failed, tried: versions(good, bad), copied: versions(own), want: true},
		"a correction":               {trial: failed, tried: versions(good, bad), copied: versions(good, bad, fixed)},
		"recovered, the bad content": {trial: recovered, tried: versions(good, bad, fixed), copied: versions(bad), want: true},
		"recovered, the one before":  {trial: recovered, tried: versions(good, bad, fixed), copied: versions(good), want: true},
		"recovered, the correction":  {trial: recovered, tried: versions(good, bad, fixed), copied: versions(fixed)},
		"recovered, and delivered":   {trial: recovered, tried: versions(good, bad, fixed), copied: versions(bad), delivered: true},
		"recovered, its own content": {trial: recovered, tried: versions(good, bad, fixed), copied: versions(own)},
		"recovered, an older fix":    {trial: recovered, tried: versions(good, bad, fixed, own), copied: versions(fixed)},
		"back to the content before": {trial: failed, tried: versions(good, bad), copied: versions(good, bad, good), want: true},
		"recovered by a rollback":    {trial: recovered, tried: versions(good, bad, good), copied: versions(good)},
	} {
		follower := canary.FollowerCopy{Record: tc.copied, Delivered: tc.delivered}
		if got := (canary.Trials{tc.trial}).MayBlock(tc.tried, follower); got != tc.want {
			t.Errorf("%s: MayBlock is %t", name, got)
		}
	}
}
