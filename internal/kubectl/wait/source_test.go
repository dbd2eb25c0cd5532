package wait

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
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
		query := scan.Query{Source: sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "db"}}
		report := &scan.Report{Namespace: "shop", Warnings: tc.warnings, Sources: []scan.Source{{
			Kind: v1alpha1.Secret, Name: "db", WrittenAt: tc.written, Consumers: []scan.Consumer{{Result: result, Pods: []scan.Pod{{Result: result}}}},
		}}}
		for strict, want := range map[bool]string{false: tc.lenient, true: tc.strict} {
			streams, _, out, _ := genericiooptions.NewTestIOStreams()
			progress := progressOf(report, query, strict)
			got := waits
			if progress.done() {
				got = fails
				if progress.printSummary(session.Console{IOStreams: streams}, report, query, strict) == nil {
					got = out.String()
				}
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s, strict %t: got %q, want %q", name, strict, got, want)
			}
		}
	}
}

func reportOf(source scan.Source) *scan.Report {
	source.Namespace = "shop"
	source.Kind = v1alpha1.Secret
	source.Name = "db"
	return &scan.Report{Sources: []scan.Source{source}}
}

func TestAFurtherWriteFailsAWaitUnlessKickComparesTheContents(t *testing.T) {
	written := func(version string) scan.Source { return scan.Source{Version: version} }
	compared := func(version string) scan.Source {
		return scan.Source{Version: version, Rotation: scan.Rotation{Compared: true}}
	}
	lagging := written("1")
	lagging.Rotation.State = sourcerecord.NotReplaced
	for name, tc := range map[string]struct {
		scans []scan.Source
		fails bool
	}{
		"no write":                           {[]scan.Source{written("1"), written("1")}, false},
		"a further write":                    {[]scan.Source{written("1"), written("2")}, true},
		"the awaited write":                  {[]scan.Source{lagging, written("2")}, false},
		"a write after the awaited one":      {[]scan.Source{lagging, written("2"), written("3")}, true},
		"a source that is deleted and back":  {[]scan.Source{written("1"), {}, written("3")}, true},
		"a write that KICK compares":         {[]scan.Source{compared("1"), compared("2")}, false},
		"a write after KICK has stopped":     {[]scan.Source{compared("1"), written("2")}, true},
		"a version that KICK has never read": {[]scan.Source{written("1"), compared("2")}, true},
		"KICK comes back before the write":   {[]scan.Source{written("1"), compared("1"), compared("2")}, false},
	} {
		w := &sourceWait{query: scan.Query{Source: sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}}, rotated: map[string]scan.Source{}}
		var failures []string
		for _, source := range tc.scans {
			failures = append(failures, w.unverifiedWrites(reportOf(source))...)
		}
		if fails := len(failures) > 0; fails != tc.fails {
			t.Errorf("%s: failures %q", name, failures)
		}
	}
}

func TestAStrictWaitFailsForEveryDoubtAboutTheValue(t *testing.T) {
	at := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	recorded := func(state sourcerecord.RotationState) scan.Source {
		return scan.Source{ChangedAt: at, Rotation: scan.Rotation{Compared: true, RotationResult: sourcerecord.RotationResult{State: state}}}
	}
	for name, tc := range map[string]struct {
		source scan.Source
		want   Result
	}{
		"a change that KICK saw": {recorded(sourcerecord.Replaced), Verified},
		"a retry's rollback":     {recorded(sourcerecord.RevertedEarlier), RolledBack},
		"unread versions":        {recorded(sourcerecord.VersionsUnread), CannotVerify},
		"a short record":         {recorded(sourcerecord.HistoryIncomplete), CannotVerify},
		"a late record":          {recorded(sourcerecord.FirstReadTooLate), CannotVerify},
		"an outdated record":     {scan.Source{ChangedAt: at}, CannotVerify},
		"no record":              {scan.Source{WrittenAt: at}, CannotVerify},
		"no timestamp":           {scan.Source{}, CannotVerify},
	} {
		query := scan.Query{Source: sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}}
		progress := progressOf(reportOf(tc.source), query, true)
		err := progress.checkCaveats(query, true)
		if got := outcomeOf(err, progress.allCaveats(), nil).Result; got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
		if tc.want != Verified && !strings.Contains(fmt.Sprint(err), "--expect") {
			t.Errorf("%s: the error names no way out: %v", name, err)
		}
		if err := progress.checkCaveats(query, false); err != nil {
			t.Errorf("%s: fails without --strict: %v", name, err)
		}
	}
}

func TestAMisspeltDeclarationWeakensTheSearchForAnOldValue(t *testing.T) {
	p := sourceProgress{caveats: []string{"known"}}
	p.addOldValue(&scan.Report{Warnings: []string{"known", "deployment/web in shop: a typo"}}, sourceref.Source{})
	if len(p.caveats) != 2 {
		t.Errorf("the caveats are %q", p.caveats)
	}
}
