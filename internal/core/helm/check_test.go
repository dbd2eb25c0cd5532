package helm

import (
	"strconv"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var (
	web = Object{"shop", "Deployment", "web"}
	// Every revision writes the ConfigMap in a hook and has the Secret db among its manifests. The Secret tls is not in the chart.
	hookSource   = sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}
	applied      = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	unrelated    = sourceref.Source{Kind: v1alpha1.Secret, Name: "tls"}
	manualSource = sourceref.Source{Kind: v1alpha1.Manual, Name: "vera"}
)

func second(n int) time.Time { return time.Unix(int64(n), 0) }

// revision n begins in the second 100*n, and is last written 10 seconds later.
func revision(n int, status string, progress Progress, template uint64) Revision {
	return Revision{Number: n, Status: status, CreatedAt: second(100 * n), WrittenAt: second(100*n + 10), Record: &Record{
		Progress: progress, Templates: map[Object]uint64{web: template},
		Sources: []Object{{"shop", "Secret", "db"}}, HookSources: []Object{{"shop", "ConfigMap", "settings"}},
	}}
}

func with(r Revision, edit func(*Record)) Revision {
	edit(r.Record)
	return r
}

func rollback(n int, status string) Revision {
	return with(revision(n, status, Applying, 1), func(r *Record) {
		r.Rollback = true
		r.HookSources = nil
	})
}

type testCase struct {
	// revisions follow a first one that succeeded with template 1.
	revisions []Revision
	// changes, workload, others and now are seconds. now defaults to shortly after the last write of a record.
	changes               map[sourceref.Source]int
	workload, others, now int
	want                  string
}

func check(t *testing.T, cases map[string]testCase) {
	t.Helper()
	for name, s := range cases {
		release := Release{Workload: web, WorkloadAppliedAt: second(max(s.workload, 101)), OthersAppliedAt: second(s.others), RecordsLoaded: true}
		for _, r := range append(s.revisions, revision(1, "deployed", Applying, 1)) {
			release.Add(map[string]string{"version": strconv.Itoa(r.Number), "status": r.Status}, r)
		}
		input := Input{ChangesToDeliver: freshness.Changes{}, Deadline: 10 * time.Minute, Now: release.Newest().WrittenAt.Add(5 * time.Second)}
		if s.now != 0 {
			input.Now = second(s.now)
		}
		for source, at := range s.changes {
			input.ChangesToDeliver[source] = second(at)
		}
		got := ""
		if block := release.Check(input); block != nil {
			got = block.Reason
			if got == v1alpha1.ReasonHelmInProgress && !block.RecheckAt.After(input.Now) {
				t.Errorf("%s: the wait has no end", name)
			}
		}
		if got != s.want {
			t.Errorf("%s: %q, want %q", name, got, s.want)
		}
	}
}

func TestARestartWaitsUntilHelmHasAppliedTheManifests(t *testing.T) {
	const waits = v1alpha1.ReasonHelmInProgress
	upgrade := func(progress Progress, template uint64) []Revision {
		return []Revision{revision(2, "pending-upgrade", progress, template)}
	}
	hookWaits := with(revision(2, "pending-upgrade", MaybeApplying, 2), func(r *Record) { r.HookWaitsForRestart = true })
	sameSecond := revision(2, "pending-upgrade", MaybeApplying, 1)
	sameSecond.CreatedAt = second(110)
	check(t, map[string]testCase{
		"Helm is done":                        {},
		"a hook is to come":                   {revisions: upgrade(BeforeManifests, 1), others: 205, want: waits},
		"the last hook may still run":         {revisions: upgrade(MaybeApplying, 1), want: waits},
		"Helm has written another object":     {revisions: upgrade(MaybeApplying, 1), others: 212},
		"that may have been the last upgrade": {revisions: []Revision{sameSecond}, others: 110, want: waits},
		"the template stays":                  {revisions: upgrade(Applying, 1)},
		"a new template is to come":           {revisions: upgrade(Applying, 2), others: 212, want: waits},
		"the new template is there":           {revisions: upgrade(Applying, 2), workload: 212},
		"a hook after the manifests runs":     {revisions: upgrade(Applied, 2)},
		"a hook waits for the restart":        {revisions: []Revision{hookWaits}, changes: map[sourceref.Source]int{hookSource: 201}},
		"Helm was killed":                     {revisions: upgrade(MaybeApplying, 2), changes: map[sourceref.Source]int{unrelated: 205}, now: 810},
		"an older revision hangs":             {revisions: append(upgrade(MaybeApplying, 2), revision(3, "deployed", Applying, 2))},
		"an uninstall":                        {revisions: []Revision{revision(2, "uninstalling", BeforeManifests, 1)}, want: waits},
		"a retry of what was applied": {
			revisions: []Revision{revision(2, "failed", Applying, 2), revision(3, "pending-upgrade", Applying, 2)}, workload: 205,
		},
		"a retry of what was not applied": {
			revisions: []Revision{revision(2, "failed", BeforeManifests, 2), revision(3, "pending-upgrade", Applying, 2)}, want: waits,
		},
		"a rollback has yet to restore the template": {
			revisions: []Revision{revision(2, "failed", Applying, 2), rollback(3, "pending-rollback")}, workload: 205, want: waits,
		},
	})
}

func TestAChangeFromAFailedRevisionIsBlocked(t *testing.T) {
	const stays = v1alpha1.ReasonReleaseFailed
	type changes = map[sourceref.Source]int
	migration := func(later ...Revision) []Revision { return append(later, revision(2, "failed", BeforeManifests, 2)) }
	timeout := func(later ...Revision) []Revision { return append(later, revision(2, "failed", Applying, 2)) }
	killed := []Revision{revision(2, "pending-upgrade", MaybeApplying, 2)}
	byHook := changes{hookSource: 201}
	check(t, map[string]testCase{
		"the migration has failed":         {revisions: migration(), changes: byHook, want: stays},
		"a day later":                      {revisions: migration(), changes: byHook, now: 86400, want: stays},
		"Helm rolls back":                  {revisions: migration(rollback(3, "pending-rollback")), changes: byHook, want: stays},
		"Helm has rolled back":             {revisions: migration(rollback(3, "deployed")), changes: byHook, want: stays},
		"it fails again":                   {revisions: migration(revision(3, "failed", BeforeManifests, 2)), changes: byHook, want: stays},
		"another source changes":           {revisions: migration(), changes: changes{hookSource: 201, unrelated: 250}, want: stays},
		"the next upgrade":                 {revisions: migration(revision(3, "deployed", Applying, 1)), changes: byHook},
		"the next upgrade is applied":      {revisions: migration(revision(3, "pending-upgrade", Applying, 1)), changes: byHook},
		"that upgrade is rolled back":      {revisions: migration(revision(3, "superseded", Applying, 1), rollback(4, "deployed")), changes: byHook},
		"a new change":                     {revisions: migration(), changes: changes{hookSource: 250}},
		"a manual restart":                 {revisions: migration(), changes: changes{hookSource: 201, manualSource: 250}},
		"a manual restart from before":     {revisions: migration(), changes: changes{hookSource: 201, manualSource: 205}, want: stays},
		"an older change":                  {revisions: migration(), changes: changes{hookSource: 150}},
		"a rotation during the migration":  {revisions: migration(), changes: changes{unrelated: 205, applied: 205}},
		"the workload was not applied":     {revisions: timeout(), changes: changes{applied: 205}, want: stays},
		"the manifests were applied":       {revisions: timeout(), changes: changes{hookSource: 201, applied: 205}, workload: 205},
		"and rolled back, without hooks":   {revisions: timeout(rollback(3, "deployed")), changes: byHook, workload: 301, want: stays},
		"the rollback restores a manifest": {revisions: timeout(rollback(3, "deployed")), changes: changes{applied: 211}, workload: 301},
		"Helm was killed in the migration": {revisions: killed, changes: byHook, now: 810, want: stays},
		"a new change after the kill":      {revisions: killed, changes: changes{hookSource: 250}, now: 810},
		"the first failure is pruned": {
			revisions: []Revision{revision(4, "failed", BeforeManifests, 2), rollback(5, "deployed")}, changes: byHook, want: stays,
		},
		"a success followed the pruned revision": {
			revisions: []Revision{revision(3, "deployed", Applying, 1), revision(4, "failed", BeforeManifests, 2)}, changes: byHook,
		},
	})
}

func TestOnlyARevisionThatWritesTheSourceOrTheTemplateEndsTheWait(t *testing.T) {
	const stays = v1alpha1.ReasonReleaseFailed
	afterManifest := func(later Revision) []Revision { return []Revision{revision(2, "failed", Applying, 2), later} }
	afterHook := func(later Revision) []Revision { return []Revision{revision(2, "failed", BeforeManifests, 2), later} }
	noHooks := func(template uint64) Revision {
		return with(revision(3, "deployed", MaybeApplying, template), func(r *Record) { r.HookSources = nil })
	}
	byManifest := map[sourceref.Source]int{applied: 205}
	byHook := map[sourceref.Source]int{hookSource: 201}
	check(t, map[string]testCase{
		"a rollback has yet to restore the source": {revisions: afterManifest(rollback(3, "pending-rollback")), changes: byManifest, want: stays},
		"so has an upgrade to the old values": {
			revisions: afterManifest(revision(3, "pending-upgrade", Applying, 1)), changes: byManifest, want: stays,
		},
		"it has written the workload": {
			revisions: afterManifest(revision(3, "pending-upgrade", Applying, 1)), changes: byManifest, workload: 302,
		},
		"a later hook runs":              {revisions: afterManifest(revision(3, "pending-upgrade", Applied, 1)), changes: byManifest},
		"it has ended":                   {revisions: afterManifest(revision(3, "deployed", Applying, 1)), changes: byManifest},
		"no hooks, and the old template": {revisions: afterHook(noHooks(1)), changes: byHook, want: stays},
		"no hooks, and the new template": {revisions: afterHook(noHooks(2)), changes: byHook, workload: 302},
	})
}

func TestARecordThatCannotBeReadBlocksBriefly(t *testing.T) {
	unreadable := func(status string) []Revision {
		return []Revision{with(revision(2, status, 0, 0), func(r *Record) { *r = Record{ReadError: "garbage", ReadErrorSince: second(212)} })}
	}
	byHook := map[sourceref.Source]int{hookSource: 201}
	check(t, map[string]testCase{
		"pending, at first":       {revisions: unreadable("pending-upgrade"), want: v1alpha1.ReasonHelmInProgress},
		"pending, later":          {revisions: unreadable("pending-upgrade"), now: 242},
		"failed, at first":        {revisions: unreadable("failed"), changes: byHook, want: v1alpha1.ReasonHelmInProgress},
		"failed, later":           {revisions: unreadable("failed"), changes: byHook, now: 242},
		"failed, and not needed":  {revisions: unreadable("failed"), changes: map[sourceref.Source]int{hookSource: 214}},
		"deployed, so not needed": {revisions: unreadable("deployed"), changes: byHook},
	})
}

// A rollback that fails while it applies manifests supersedes the revision before it, whatever the status of that revision was.
func TestARevisionThatAFailedRollbackSupersedesStaysFailed(t *testing.T) {
	const stays = v1alpha1.ReasonReleaseFailed
	describesFailure := func(r *Record) { r.DescribesFailure = true }
	migration := func(later ...Revision) []Revision {
		return append(later, with(revision(2, "superseded", BeforeManifests, 2), describesFailure))
	}
	byHook := map[sourceref.Source]int{hookSource: 201}
	check(t, map[string]testCase{
		"the rollback has failed":    {revisions: migration(rollback(3, "failed")), changes: byHook, want: stays},
		"the rollback was killed":    {revisions: migration(rollback(3, "pending-rollback")), changes: byHook, now: 2000, want: stays},
		"a second rollback succeeds": {revisions: migration(rollback(3, "failed"), rollback(4, "deployed")), changes: byHook, want: stays},
		"a second rollback fails too": {
			revisions: migration(with(rollback(3, "superseded"), describesFailure), rollback(4, "failed")), changes: byHook, want: stays,
		},
		"the next upgrade":           {revisions: migration(rollback(3, "failed"), revision(4, "deployed", Applying, 2)), changes: byHook},
		"the revision had succeeded": {revisions: []Revision{revision(2, "superseded", Applying, 2), rollback(3, "failed")}, changes: byHook},
	})
}
