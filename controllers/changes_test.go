package controllers

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// write updates the Secret in the name of a field manager.
func (f *fixture) write(manager string, change func(*corev1.Secret)) {
	f.t.Helper()
	secret := get(f, "db", &corev1.Secret{})
	change(secret)
	f.must(f.client.Update(f.t.Context(), secret, client.FieldOwner(manager)))
}

func content(value string) func(*corev1.Secret) {
	return func(secret *corev1.Secret) { secret.Data = map[string][]byte{"k": []byte(value)} }
}

func heartbeat(secret *corev1.Secret) {
	secret.Annotations = map[string]string{"beat": secret.ResourceVersion}
}

func TestTheConsumersOfAnUnchangedSourceAreNotListed(t *testing.T) {
	for name, tc := range map[string]struct {
		change    func(*sourcerecord.Record)
		unchanged bool
	}{
		"at the version on record":        {func(*sourcerecord.Record) {}, true},
		"at another version":              {func(r *sourcerecord.Record) { r.ResourceVersion += "1" }, false},
		"with an undelivered change":      {func(r *sourcerecord.Record) { r.Pending = true }, false},
		"recorded under another key":      {func(r *sourcerecord.Record) { r.KeyID = "another" }, false},
		"recorded in an earlier encoding": {func(r *sourcerecord.Record) { r.Encoding-- }, false},
	} {
		f := newFixture(t, 0, "web")
		f.must(f.observe(db))
		record := *f.Ledger.Get(db)
		tc.change(&record)
		clear(f.calls)
		f.must(f.Ledger.Put(t.Context(), db, f.Ledger.Get(db), record), f.observe(db))
		if listed := f.calls[toListWorkloads] > 0; listed == tc.unchanged {
			t.Errorf("%s: consumers were listed: %t", name, listed)
		}
	}
}

// A chart that holds the policy and the Secret is reinstalled. Without the record, the same content would restart all consumers.
func TestTheRecordOfADeletedSourceOutlivesThePolicy(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	for _, deleted := range []client.Object{get(f, "db", &corev1.Secret{}), get(f, "all", &v1alpha1.KickPolicy{}), f.deployment("web")} {
		f.must(f.client.Delete(t.Context(), deleted), f.observe(db))
		if kept := f.Ledger.Get(db) != nil; kept != (deleted.GetName() != "web") {
			t.Errorf("after %s was deleted the record is kept: %t", deleted.GetName(), kept)
		}
	}
}

// KICK may not read the Secrets of one namespace. If each retry read all of them, the changes of other namespaces would wait.
func TestAForbiddenSourceCostsOneRead(t *testing.T) {
	f := newFixture(t, 0, "web")
	web := f.deployment("web")
	web.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "v", Secret: &corev1.SecretVolumeSource{SecretName: "other"}}}
	web.Spec.Template.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "v"}}
	f.must(f.client.Update(t.Context(), web), f.client.Create(t.Context(), &corev1.Secret{Namespace: "shop", Name: "other"}))
	f.failBefore = failEach(toRead, errForbidden)
	if err := f.observe(db); !apierrors.IsForbidden(err) || f.calls[toRead] != 1 {
		t.Errorf("%d reads, error %v", f.calls[toRead], err)
	}
	f.failBefore = noError
	if f.must(f.observe(db)); f.Ledger.Get(secretKey("other")) == nil {
		t.Error("the other source did not get its first record in the same reconcile")
	}
}

// formerLeaderWrites has another replica change the record of the Secret. This replica notices at its next write of the ledger.
func (f *fixture) formerLeaderWrites(change func(*sourcerecord.Record)) {
	f.t.Helper()
	former := ledger.NewStore(f.client, f.client, "kick-system")
	f.must(former.Load(f.t.Context()))
	record := *former.Get(db)
	change(&record)
	f.must(former.Put(f.t.Context(), db, former.Get(db), record))
	if err := f.Ledger.Put(f.t.Context(), secretKey("other"), nil, record); !apierrors.IsConflict(err) {
		f.t.Fatalf("got %v, want a conflict", err)
	}
}

// No consumer is restarted while the version on record is not the current version.
func TestTheVersionOfASourceIsRecordedBesideAFormerLeader(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.must(f.observe(db))
	f.becomeLeader(0) // The change is still pending in the ledger.
	f.must(f.observe(secretKey("other")))
	f.write("elector", heartbeat)
	again := queueOf(f, f.Changes)
	f.failBefore = func(call, _ string) error {
		if call == toRead {
			f.formerLeaderWrites(func(r *sourcerecord.Record) { r.Pending = false })
		}
		return nil
	}
	f.must(f.observe(db))
	if recorded := f.Ledger.Get(db).ResourceVersion; recorded != get(f, "db", &corev1.Secret{}).ResourceVersion && again.Len() == 0 {
		t.Errorf("the old version %s is on record, and the source is not queued", recorded)
	}
}

// The former leader marks a change as delivered and dies before the restart.
func TestTheConsumersOfAChangeThatAFormerLeaderRecordedAreQueued(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	enqueued := queueOf(f, f.Restarts)
	f.formerLeaderWrites(func(r *sourcerecord.Record) {
		r.ResourceVersion = "2000"
		r.ChangedAt = r.ChangedAt.Add(time.Minute)
	})
	if enqueued.Len() != 1 {
		t.Errorf("%d workloads are queued, want the consumer", enqueued.Len())
	}
}

func TestAFloodOfMetadataCostsAboutAReadASecond(t *testing.T) {
	skip.IfShort(t)
	const every = 20 * time.Millisecond
	// Helm owns the content, so managedFields cannot tell its heartbeats from a change.
	for manager, maxDelay := range map[string]time.Duration{"elector": every, "helm": time.Second + every} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, 0, "web")
			sleep := func(d time.Duration) { // The fake client takes the timestamps of managedFields from the virtual clock of the test.
				f.clock.SetTime(<-time.After(d))
			}
			sleep(time.Until(f.clock.Now()))
			f.write("helm", content("1"))
			f.must(f.observe(db))
			sleep(time.Minute)
			clear(f.calls)
			first := f.Ledger.Get(db).ChangedAt
			unnoticed := time.Duration(0)
			for i := range 200 {
				if i == 110 {
					f.write("helm", content("2"))
				}
				f.write(manager, heartbeat)
				f.must(f.observe(db))
				if sleep(every); i >= 110 && f.Ledger.Get(db).ChangedAt.Equal(first) {
					unnoticed += every
				}
			}
			if unnoticed > maxDelay || f.calls[toRead] > 8 {
				t.Errorf("%s: %d reads in four seconds, and the change was read after %s", manager, f.calls[toRead], unnoticed)
			}
			result, err := f.Changes.Reconciler.Reconcile(t.Context(), db)
			sleep(result.RequeueAfter)
			if f.must(err, f.observe(db)); f.Ledger.Get(db).ResourceVersion != get(f, "db", &corev1.Secret{}).ResourceVersion {
				t.Errorf("%s: the last version was never read", manager)
			}
		})
	}
}

func TestAChangeIsPendingOnlyWhileAConsumerLacksItsRequest(t *testing.T) {
	f := newFixture(t, 0, "web")
	stored := func() bool {
		f.becomeLeader(0)
		f.must(f.Ledger.Load(t.Context()))
		return f.Ledger.Get(db).Pending
	}
	rewrite := func(value string) {
		f.advance(time.Minute)
		f.write("person", content(value))
		f.must(f.observe(db))
	}
	if rewrite("1"); !stored() {
		t.Error("without a request the change has to be on record as pending")
	}
	f.must(f.observe(db), f.Ledger.Flush(t.Context()))
	enqueued := queueOf(f, f.Restarts)
	if rewrite("2"); enqueued.Len() != 1 || stored() {
		t.Errorf("with a request: %d workloads are queued, pending is %t", enqueued.Len(), stored())
	}
}
