package source_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// recordServer has one version of a record under every name.
type recordServer struct {
	client.Reader
	content, version string
	err              error
	reads            int
}

func (s *recordServer) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	switch o := object.(type) {
	case *corev1.Secret:
		o.Data = map[string][]byte{"release": []byte(s.content)}
	case *corev1.ConfigMap:
		o.Data = map[string]string{"release": s.content}
	}
	s.reads++
	object.SetResourceVersion(s.version)
	return s.err
}

func (s *recordServer) records() *source.ReleaseRecords {
	return &source.ReleaseRecords{Sources: &source.Reader{Live: s}}
}

func storedIn(kind v1alpha1.SourceKind, version string) helm.Revision {
	return helm.Revision{Object: sourceref.Source{Kind: kind, Name: "sh.helm.release.v1.shop.v2"}, Version: version}
}

func packed(text string) string {
	var zipped bytes.Buffer
	writer := gzip.NewWriter(&zipped)
	_, _ = writer.Write([]byte(text))
	_ = writer.Close()
	return base64.StdEncoding.EncodeToString(zipped.Bytes())
}

type fields = map[string]any

func recordOf(t *testing.T, kind v1alpha1.SourceKind, release fields) *helm.Record {
	t.Helper()
	text, err := json.Marshal(release)
	if err != nil {
		t.Fatal(err)
	}
	server := &recordServer{content: packed(string(text)), version: "1"}
	return server.records().Get(t.Context(), "flux", storedIn(kind, "1"), time.Now())
}

func hookOf(events, phase, manifest string) fields {
	return fields{
		"events": strings.Split(events, ","), "manifest": manifest, "last_run": fields{"phase": phase, "started_at": "2030-01-01T10:00:00Z"},
	}
}

func TestParsingAHelmRecord(t *testing.T) {
	large := "kind: ConfigMap\ndata:\n  page: |\n" + strings.Repeat("    text\n\n", 40000) + "metadata: {name: large}"
	for _, kind := range source.Kinds() {
		got := recordOf(t, kind, fields{
			"namespace": "shop", "version": 2, "info": fields{"status": "pending-upgrade"},
			"manifest": "---\n# Source: db.yaml\nkind: Secret\nmetadata: {name: db, namespace: other}\nstringData: {password: hunter2}\n" +
				"---\n{not yaml\n---\n" + large,
			"hooks": []fields{
				hookOf("pre-upgrade", "Succeeded", "{kind: ExternalSecret, metadata: {name: vault}}"),
				hookOf("pre-upgrade", "Running", "{kind: Pod, spec: {containers: [{command: [kubectl, kick], args: [wait, deploy/web]}]}}"),
				hookOf("post-upgrade", "", "{kind: ConfigMap, metadata: {name: later}}"),
			},
		})
		want := &helm.Record{
			Progress: helm.MaybeApplying, HookWaitsForRestart: true, Templates: map[helm.Object]uint64{},
			Sources:     []helm.Object{{Namespace: "other", Kind: "Secret", Name: "db"}, {Namespace: "shop", Kind: "ConfigMap", Name: "large"}},
			HookSources: []helm.Object{{Namespace: "shop", Kind: "Secret", Name: "vault"}},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("in a %s: %s", kind, diff)
		}
	}
}

func TestRevisionsOfAWorkloadDifferOnlyByThePodTemplate(t *testing.T) {
	templateOf := func(replicas int, image string) uint64 {
		manifest := fmt.Sprintf("{kind: Deployment, metadata: {name: web}, spec: {replicas: %d, template: {image: %s}}}", replicas, image)
		return recordOf(t, v1alpha1.Secret, fields{"manifest": manifest}).Templates[helm.Object{Namespace: "flux", Kind: "Deployment", Name: "web"}]
	}
	if first := templateOf(1, "one"); first != templateOf(2, "one") || first == templateOf(1, "two") {
		t.Error("the replicas count, or the image does not")
	}
}

func TestARollbackHasNotRunTheHooksThatItCopied(t *testing.T) {
	for _, info := range []fields{
		{"status": "pending-rollback"}, {"description": "Rollback to 1"}, {"rollback_revision": 1},
		{"status": "failed", "description": "Release unlocked from stale 'pending-rollback' state"},
	} {
		info["last_deployed"] = "2030-01-01T11:00:00Z"
		got := recordOf(t, v1alpha1.Secret, fields{"version": 3, "info": info, "hooks": []fields{
			hookOf("post-upgrade,post-rollback", "Succeeded", "{kind: ConfigMap, metadata: {name: settings}}"),
		}})
		if !got.Rollback || got.Progress != helm.Applying || len(got.HookSources) > 0 {
			t.Errorf("%v: %+v", info, got)
		}
	}
}

func TestARecordThatCannotBeReadSaysWhyAndQuotesNothing(t *testing.T) {
	const value = "hunter2"
	for name, tc := range map[string]struct {
		server recordServer
		want   string
	}{
		"no base64":        {recordServer{content: value + "!"}, "not in Helm's format"},
		"no key":           {recordServer{}, "not in Helm's format"},
		"cut off":          {recordServer{content: packed(`{"manifest":"` + value + `"}`)[:40]}, "not in Helm's format"},
		"no JSON":          {recordServer{content: packed(value)}, "not in Helm's format"},
		"other types":      {recordServer{content: packed(`{"version":"` + value + `"}`)}, "not in Helm's format"},
		"a gzip bomb":      {recordServer{content: packed(`{"manifest":"` + strings.Repeat("0", 17<<20) + `"}`)}, "exceeds"},
		"too many hooks":   {recordServer{content: packed(`{"hooks":[` + strings.Repeat("{},", 5000) + `{}]}`)}, "exceeds"},
		"too many objects": {recordServer{content: packed(`{"manifest":"` + strings.Repeat(`\n---`, 6000) + `"}`)}, "exceeds"},
		"a denied read":    {recordServer{err: apierrors.NewForbidden(schema.GroupResource{}, "", errors.New(value))}, "no permission"},
		"a failed read":    {recordServer{err: errors.New(value)}, "did not return it"},
	} {
		got := tc.server.records().Get(t.Context(), "shop", storedIn(v1alpha1.Secret, "1"), time.Now())
		if !strings.Contains(got.ReadError, tc.want) || strings.Contains(fmt.Sprintf("%+v", got), value) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestEachVersionOfARecordIsReadOnce(t *testing.T) {
	server := &recordServer{content: packed("{}")}
	start := time.Unix(1000, 0)
	records := server.records()
	down := errors.New("down")
	for _, step := range []struct {
		name, cached, served string
		err                  error
		after                time.Duration
		reads                int
	}{
		{"the first workload asks", "1", "1", nil, 0, 1},
		{"another asks", "1", "1", nil, time.Hour, 1},
		{"Helm has written twice", "2", "3", nil, time.Hour, 2},
		{"the watch catches up", "3", "3", nil, time.Hour, 2},
		{"a read fails", "4", "4", down, 2 * time.Hour, 3},
		{"another asks at once", "4", "4", down, 2 * time.Hour, 3},
		{"it fails again", "4", "4", down, 2*time.Hour + helm.RetryAfter, 4},
		{"the error is gone", "4", "4", nil, 3 * time.Hour, 5},
	} {
		server.version = step.served
		server.err = step.err
		got := records.Get(t.Context(), "shop", storedIn(v1alpha1.Secret, step.cached), start.Add(step.after))
		if failing := got.ReadErrorSince.Equal(start.Add(2 * time.Hour)); server.reads != step.reads || failing != (step.err != nil) {
			t.Errorf("%s: %d reads, %+v", step.name, server.reads, got)
		}
	}
}

// slowNamespace answers the reads of one namespace only when it is released.
type slowNamespace struct {
	client.Reader
	reading, released chan struct{}
}

func (s slowNamespace) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	if key.Namespace == "slow" {
		s.reading <- struct{}{}
		<-s.released
	}
	if secret, isSecret := object.(*corev1.Secret); isSecret {
		secret.Data = map[string][]byte{"release": []byte(packed("{}"))}
	}
	object.SetResourceVersion("1")
	return nil
}

func TestTheRecordsOfOneNamespaceDoNotDelayAnother(t *testing.T) {
	server := slowNamespace{reading: make(chan struct{}, 8), released: make(chan struct{})}
	records := &source.ReleaseRecords{Sources: &source.Reader{Live: server}}
	var readers sync.WaitGroup
	for range cap(server.reading) {
		readers.Go(func() { records.Get(t.Context(), "slow", storedIn(v1alpha1.Secret, "1"), time.Now()) })
	}
	<-server.reading
	if got := records.Get(t.Context(), "shop", storedIn(v1alpha1.Secret, "1"), time.Now()); got.ReadError != "" {
		t.Error(got.ReadError)
	}
	close(server.released)
	readers.Wait()
}

func TestTheDescriptionShowsThatASupersededRevisionHadFailed(t *testing.T) {
	for description, failed := range map[string]bool{
		`Upgrade "shop" failed: pre-upgrade hooks failed`: true, `Rollback "shop" failed: no such object`: true, "Preparing upgrade": true,
		"Release unlocked from stale 'pending-upgrade' state": true, "Release unlocked from stale 'pending-rollback' state": true,
		"Upgrade complete": false, "Rollback to 1": false, "Fixes the upgrade that failed": false,
	} {
		got := recordOf(t, v1alpha1.Secret, fields{"version": 2, "info": fields{"status": "superseded", "description": description}})
		if got.DescribesFailure != failed {
			t.Errorf("%q: want a failure: %t", description, failed)
		}
	}
}

func TestAFailingAPIServerNeverEndsTheWaitForHelm(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
	for err, waits := range map[error]bool{errors.New("down"): true, forbidden: false} {
		start := time.Unix(1000, 0)
		revision := storedIn(v1alpha1.Secret, "1")
		revision.Status = "pending-upgrade"
		revision.WrittenAt = start
		revision.Record = (&recordServer{err: err}).records().Get(t.Context(), "shop", revision, start)
		release := helm.Release{Revisions: []helm.Revision{revision}, RecordsLoaded: true}
		if block := release.Check(helm.Input{Deadline: time.Hour, Now: start.Add(time.Minute)}); (block != nil) != waits {
			t.Errorf("%v: got %+v", err, block)
		}
	}
}
