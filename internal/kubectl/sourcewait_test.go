package kubectl

import (
	"strings"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

func TestWhatEndsAWaitForASource(t *testing.T) {
	const waits, fails, qualified, succeeds = "waits", "fails", "some Pods could not be verified", "has an old value"
	written := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		state       scan.State
		written     time.Time
		warnings    []string
		lax, strict string
	}{
		"up to date":           {scan.UpToDate, written, nil, succeeds, succeeds},
		"old":                  {scan.Old, written, nil, waits, waits},
		"perhaps old":          {scan.PerhapsOld, written, nil, waits, waits},
		"not read by KICK yet": {scan.Unknown, written, nil, waits, waits},
		"no timestamp":         {scan.Unknown, time.Time{}, nil, fails, fails},
		"assumed":              {scan.Assumed, written, nil, qualified, fails},
		"a typo":               {scan.UpToDate, written, []string{"a typo"}, qualified, fails},
	} {
		finding := scan.Finding{State: tc.state}
		report := &scan.Report{Namespace: "shop", Warnings: tc.warnings, Sources: []scan.Source{{
			Kind: v1alpha1.Secret, Name: "db", WrittenAt: tc.written, Consumers: []scan.Consumer{{Finding: finding, Pods: []scan.Pod{{Finding: finding}}}},
		}}}
		for strict, want := range map[bool]string{false: tc.lax, true: tc.strict} {
			streams, _, out, _ := genericiooptions.NewTestIOStreams()
			progress, got := progressOf(report, scan.Query{}, strict), waits
			if progress.over() {
				got = fails
				if progress.conclude(console{streams}, report, scan.Query{}, strict) == nil {
					got = out.String()
				}
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s, strict %t: got %q, want %q", name, strict, got, want)
			}
		}
	}
}
