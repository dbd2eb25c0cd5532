package wait

import (
	"io"
	"strings"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestWhatEndsAWaitForASource(t *testing.T) {
	const waits, fails, qualified, succeeds = "waits", "fails", "some Pods could not be verified", "has an old value"
	written := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		state           scan.State
		written         time.Time
		warnings        []string
		lenient, strict string
	}{
		"up to date":           {scan.UpToDate, written, nil, succeeds, succeeds},
		"old":                  {scan.Old, written, nil, waits, waits},
		"perhaps old":          {scan.PossiblyOld, written, nil, waits, waits},
		"not read by KICK yet": {scan.Unknown, written, nil, waits, waits},
		"no timestamp":         {scan.Unknown, time.Time{}, nil, fails, fails},
		"assumed":              {scan.Assumed, written, nil, qualified, fails},
		"a typo":               {scan.UpToDate, written, []string{"a typo"}, qualified, fails},
	} {
		result := scan.Result{State: tc.state}
		report := &scan.Report{Namespace: "shop", Warnings: tc.warnings, Sources: []scan.Source{{
			Kind: v1alpha1.Secret, Name: "db", WrittenAt: tc.written, Consumers: []scan.Consumer{{Result: result, Pods: []scan.Pod{{Result: result}}}},
		}}}
		for strict, want := range map[bool]string{false: tc.lenient, true: tc.strict} {
			streams, _, out, _ := genericiooptions.NewTestIOStreams()
			progress := progressOf(report, scan.Query{}, strict)
			got := waits
			if progress.done() {
				got = fails
				if progress.printSummary(session.Console{IOStreams: streams}, report, scan.Query{}, strict) == nil {
					got = out.String()
				}
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s, strict %t: got %q, want %q", name, strict, got, want)
			}
		}
	}
}

func reportOf(rotation scan.Rotation) *scan.Report {
	return &scan.Report{Sources: []scan.Source{{Namespace: "shop", Kind: v1alpha1.Secret, Name: "db", Rotation: rotation}}}
}

func TestAFurtherWriteFailsAWaitUnlessKickComparesTheContents(t *testing.T) {
	written := func(version string) scan.Rotation { return scan.Rotation{Version: version} }
	compared := func(version string) scan.Rotation { return scan.Rotation{Version: version, Compared: true} }
	lagging := scan.Rotation{Version: "1", RotationResult: sourcerecord.RotationResult{State: sourcerecord.NotReplaced}}
	for name, tc := range map[string]struct {
		scans []scan.Rotation
		fails bool
	}{
		"no write":                           {[]scan.Rotation{written("1"), written("1")}, false},
		"a further write":                    {[]scan.Rotation{written("1"), written("2")}, true},
		"the awaited write":                  {[]scan.Rotation{lagging, written("2")}, false},
		"a write after the awaited one":      {[]scan.Rotation{lagging, written("2"), written("3")}, true},
		"a source that is deleted and back":  {[]scan.Rotation{written("1"), {}, written("3")}, true},
		"a write that KICK compares":         {[]scan.Rotation{compared("1"), compared("2")}, false},
		"a write after KICK has stopped":     {[]scan.Rotation{compared("1"), written("2")}, true},
		"a version that KICK has never read": {[]scan.Rotation{written("1"), compared("2")}, true},
		"KICK comes back before the write":   {[]scan.Rotation{written("1"), compared("1"), compared("2")}, false},
	} {
		w := &sourceWait{query: scan.Query{Source: sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}}, rotated: map[string]scan.Rotation{}}
		var failures []string
		for _, rotation := range tc.scans {
			failures = append(failures, w.unverifiedWrites(reportOf(rotation))...)
		}
		if fails := len(failures) > 0; fails != tc.fails {
			t.Errorf("%s: failures %q", name, failures)
		}
	}
}

// The write that makes the Pods look up to date may be a revert that KICK has yet to read.
func TestAWriteDuringTheWaitForPodsCountsAndALaterOneDoesNot(t *testing.T) {
	now := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	w := &sourceWait{Session: plugintest.NewSession(nil, now, io.Discard, io.Discard)}
	for i, step := range []struct {
		version                string
		nothingPending, repeat bool
	}{{"1", false, false}, {"2", false, false}, {"3", true, true}, {"4", true, false}} {
		if repeat := w.includeLastWrites(reportOf(scan.Rotation{Version: step.version}), step.nothingPending); repeat != step.repeat {
			t.Errorf("scan %d: repeat %t", i, repeat)
		}
	}
	if !w.query.WrittenBy.Equal(now) {
		t.Errorf("the writes up to %s count", w.query.WrittenBy)
	}
}

func TestAWriteToTheContentProlongsTheWaitForKICKButNotForEver(t *testing.T) {
	now := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	w := &sourceWait{Session: plugintest.NewSession(nil, now, io.Discard, io.Discard)}
	w.includeLastWrites(reportOf(scan.Rotation{Version: "1"}), true)
	for i := range maxExtensions + 1 {
		written := scan.Rotation{Version: "2", LastWrite: now.Add(time.Second)}
		if repeat := w.includeLastWrites(reportOf(written), true); repeat != (i < maxExtensions) {
			t.Errorf("write %d: repeat %t", i, repeat)
		}
	}
}
