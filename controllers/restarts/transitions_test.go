package restarts

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestEachRestartIsReportedOnce(t *testing.T) {
	decided := &v1alpha1.Rollout{Stamp: "1"}
	issued := &v1alpha1.Rollout{Stamp: "1", Issued: true}
	next := &v1alpha1.Rollout{Stamp: "2"}
	nextIssued := &v1alpha1.Rollout{Stamp: "2", Issued: true}
	for name, tc := range map[string]struct {
		before, after *v1alpha1.Rollout
		written       string
		want          *v1alpha1.Rollout
	}{
		"nothing to restart":              {},
		"decided":                         {after: decided},
		"written, and not reconciled yet": {before: decided, after: decided, written: "1"},
		"started":                         {decided, issued, "1", issued},
		"started, and written by another process": {decided, issued, "", issued},
		"followed":             {before: issued, after: issued, written: "1"},
		"the next is decided":  {before: issued, after: next, written: "1"},
		"the next has started": {next, nextIssued, "2", nextIssued},
		"the next is on record only when started":        {issued, nextIssued, "2", nextIssued},
		"the first is on record only when started":       {nil, issued, "1", issued},
		"replaced by the next before a reconcile saw it": {decided, next, "1", decided},
		"decided again, and never written":               {before: decided, after: next},
		"ended before a reconcile saw it":                {decided, nil, "1", decided},
	} {
		t.Run(name, func(t *testing.T) {
			old := &v1alpha1.KickRequest{}
			stored := &v1alpha1.KickRequest{}
			old.Status.CurrentRollout = tc.before
			stored.Status.CurrentRollout = tc.after
			var reported *v1alpha1.Rollout
			if restarted := startedRestart(old, stored, tc.written); restarted != nil {
				reported = restarted.Status.CurrentRollout
			}
			if reported != tc.want {
				t.Errorf("reported: %+v, want %+v", reported, tc.want)
			}
		})
	}
}
