package scan

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestTheTextTellsAWriteFromAChange(t *testing.T) {
	userWritten := func(f *fixture) {
		f.record.FirstReadAt = at(150)
		f.record.Keys = sourcerecord.KeysOf(sourcerecord.KeyRecord{Name: "user", ChangedAt: at(150)}, sourcerecord.KeyRecord{Name: "password", ChangedAt: at(200.5)})
	}
	var out strings.Builder
	for _, tc := range []struct {
		name  string
		edits []edit
	}{
		{"a write without KICK", nil},
		{"a write without a policy", []edit{managed, unselected, noLedger}},
		{"a write, and a change of another key", []edit{managed, unselected, readsKey("user"), userWritten}},
		{"a change without a policy", []edit{managed, unselected}},
		{"a change with a policy", []edit{managed}},
		{"a terminating Pod without KICK", []edit{terminating}},
		{"a deleted Secret without KICK", []edit{deleted}},
		{"a new Pod", []edit{scheduled(300)}},
		{"a new Pod of a named Secret", []edit{scheduled(300), func(f *fixture) { f.query.Source = dbInShop.Source }}},
	} {
		report := newFixture(tc.edits...).check()
		fmt.Fprintf(&out, "=== %s\n", tc.name)
		detailsErr := report.WriteDetails(&out)
		report.DropUpToDate()
		out.WriteString("---\n")
		if err := errors.Join(detailsErr, report.WriteTable(&out, false)); err != nil {
			t.Fatal(err)
		}
	}
	golden.Compare(t, "writes-and-changes", out.String())
}

func TestAPodThatOnlyMayHaveTheOldValueIsCountedApart(t *testing.T) {
	c := newFixture(managed).check().Sources[0].Consumers[0]
	c.Pods = append(c.Pods, Pod{State: PossiblyOld}, Pod{State: UpToDate})
	if want := "has the old value in 1 of 3 Pods, and may have it in 1 more;"; !strings.Contains(c.Message(), want) {
		t.Errorf("got %q, want %q", c.Message(), want)
	}
}

func TestARetriedSearchCountsThePodsOfAChangedSourceOnce(t *testing.T) {
	report := newFixture(managed).check()
	report.OldValue = []Place{{Object: "secret/uri"}}
	for reader, want := range map[revocation.ListedPod]string{
		{UID: "other", ReadsOldValue: true}: ": 1 reads the old value, and 1 more may still have it from before a change.",
		{UID: "pod", ReadsOldValue: true}:   ": 1 reads the old value.",
	} {
		report.listedPods = []revocation.ListedPod{reader}
		if got := report.summary(); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
