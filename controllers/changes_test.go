package controllers

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// write updates the Secret in the name of a field manager.
func (s *fixture) write(manager string, change func(*corev1.Secret)) {
	s.t.Helper()
	secret := get(s, "db", &corev1.Secret{})
	change(secret)
	s.must(s.client.Update(s.t.Context(), secret, client.FieldOwner(manager)))
}

func content(value string) func(*corev1.Secret) {
	return func(secret *corev1.Secret) { secret.Data = map[string][]byte{"k": []byte(value)} }
}

func heartbeat(secret *corev1.Secret) {
	secret.Annotations = map[string]string{"beat": secret.ResourceVersion}
}

func TestTheConsumersOfASettledSourceAreNotListed(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*sourcerecord.Record)
		settled bool
	}{
		"at the version on record":        {func(*sourcerecord.Record) {}, true},
		"at another version":              {func(r *sourcerecord.Record) { r.ResourceVersion += "1" }, false},
		"with an undelivered change":      {func(r *sourcerecord.Record) { r.Pending = true }, false},
		"recorded under another key":      {func(r *sourcerecord.Record) { r.KeyID = "another" }, false},
		"recorded in an earlier encoding": {func(r *sourcerecord.Record) { r.Encoding-- }, false},
	} {
		s := newFixture(t, 0, "web")
		s.must(s.observe(db))
		record := *s.Ledger.Get(db)
		tc.change(&record)
		clear(s.calls)
		s.must(s.Ledger.Put(t.Context(), db, s.Ledger.Get(db), record), s.observe(db))
		if listed := s.calls[toListWorkloads] > 0; listed == tc.settled {
			t.Errorf("%s: consumers were listed: %t", name, listed)
		}
	}
}

// A chart that holds the policy and the Secret is reinstalled. Without the record, the same content would restart all consumers.
func TestTheRecordOfADeletedSourceOutlivesThePolicy(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	for _, deleted := range []client.Object{get(s, "db", &corev1.Secret{}), get(s, "all", &v1alpha1.KickPolicy{}), s.deployment("web")} {
		s.must(s.client.Delete(t.Context(), deleted), s.observe(db))
		if kept := s.Ledger.Get(db) != nil; kept != (deleted.GetName() != "web") {
			t.Errorf("after %s was deleted the record is kept: %t", deleted.GetName(), kept)
		}
	}
}

// KICK may not read the Secrets of one namespace. If each retry read all of them, the changes of other namespaces would wait.
func TestAnUnreadableSourceCostsOneRead(t *testing.T) {
	s := newFixture(t, 0, "web")
	web := s.deployment("web")
	web.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "v", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "other"}}}}
	web.Spec.Template.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "v"}}
	s.must(s.client.Update(t.Context(), web), s.client.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "other"}}))
	s.failBefore = failEach(toRead, errForbidden)
	if err := s.observe(db); !apierrors.IsForbidden(err) || s.calls[toRead] != 1 {
		t.Errorf("%d reads, error %v", s.calls[toRead], err)
	}
	s.failBefore = noError
	if s.must(s.observe(db)); s.Ledger.Get(secretKey("other")) == nil {
		t.Error("the other source did not get its first record in the same pass")
	}
}

// formerLeaderWrites has another replica change the record of the Secret. This replica notices at its next write of the ledger.
func (s *fixture) formerLeaderWrites(change func(*sourcerecord.Record)) {
	s.t.Helper()
	former := ledger.NewStore(s.client, s.client, "kick-system")
	s.must(former.Load(s.t.Context()))
	record := *former.Get(db)
	change(&record)
	s.must(former.Put(s.t.Context(), db, former.Get(db), record))
	if err := s.Ledger.Put(s.t.Context(), secretKey("other"), nil, record); !apierrors.IsConflict(err) {
		s.t.Fatalf("got %v, want a conflict", err)
	}
}

// No consumer is restarted while the version on record is not the present one.
func TestTheVersionOfASourceIsNotedBesideAFormerLeader(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.must(s.observe(db))
	s.becomeLeader(0) // The change is still pending in the ledger.
	s.must(s.observe(secretKey("other")))
	s.write("elector", heartbeat)
	again := queueOf(s, s.Changes)
	s.failBefore = func(call, _ string) error {
		if call == toRead {
			s.formerLeaderWrites(func(r *sourcerecord.Record) { r.Pending = false })
		}
		return nil
	}
	s.must(s.observe(db))
	if noted := s.Ledger.Get(db).ResourceVersion; noted != get(s, "db", &corev1.Secret{}).ResourceVersion && again.Len() == 0 {
		t.Errorf("the old version %s is on record, and the source is not queued", noted)
	}
}

// The former leader marks a change as delivered and dies before the restart.
func TestTheConsumersOfAChangeThatAFormerLeaderRecordedAreQueued(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	woken := queueOf(s, s.Restarts)
	s.formerLeaderWrites(func(r *sourcerecord.Record) {
		r.ResourceVersion = "2000"
		r.ChangedAt = r.ChangedAt.Add(time.Minute)
	})
	if woken.Len() != 1 {
		t.Errorf("%d workloads are queued, want the consumer", woken.Len())
	}
}

func TestAFloodOfMetadataCostsAboutAReadASecond(t *testing.T) {
	const every = 20 * time.Millisecond
	// Helm owns the content, so managedFields cannot tell its heartbeats from a change.
	for manager, patience := range map[string]time.Duration{"elector": every, "helm": time.Second + every} {
		synctest.Test(t, func(t *testing.T) {
			s := newFixture(t, 0, "web")
			pass := func(d time.Duration) { // The fake client dates managedFields by the virtual clock of the test.
				s.clock.SetTime(<-time.After(d))
			}
			pass(time.Until(s.clock.Now()))
			s.write("helm", content("1"))
			s.must(s.observe(db))
			pass(time.Minute)
			clear(s.calls)
			first := s.Ledger.Get(db).ChangedAt
			unnoticed := time.Duration(0)
			for i := range 200 {
				if i == 110 {
					s.write("helm", content("2"))
				}
				s.write(manager, heartbeat)
				s.must(s.observe(db))
				if pass(every); i >= 110 && s.Ledger.Get(db).ChangedAt.Equal(first) {
					unnoticed += every
				}
			}
			if unnoticed > patience || s.calls[toRead] > 8 {
				t.Errorf("%s: %d reads in four seconds, and the change was read after %s", manager, s.calls[toRead], unnoticed)
			}
			result, err := s.Changes.Reconciler.Reconcile(t.Context(), db)
			pass(result.RequeueAfter)
			if s.must(err, s.observe(db)); s.Ledger.Get(db).ResourceVersion != get(s, "db", &corev1.Secret{}).ResourceVersion {
				t.Errorf("%s: the last version was never read", manager)
			}
		})
	}
}

func TestAChangeIsPendingOnlyWhileAConsumerLacksItsRequest(t *testing.T) {
	s := newFixture(t, 0, "web")
	stored := func() bool {
		s.becomeLeader(0)
		s.must(s.Ledger.Load(t.Context()))
		return s.Ledger.Get(db).Pending
	}
	rewrite := func(value string) {
		s.advance(time.Minute)
		s.write("person", content(value))
		s.must(s.observe(db))
	}
	if rewrite("1"); !stored() {
		t.Error("without a request the change has to be on record as pending")
	}
	s.must(s.observe(db), s.Ledger.Flush(t.Context()))
	woken := queueOf(s, s.Restarts)
	if rewrite("2"); woken.Len() != 1 || stored() {
		t.Errorf("with a request: %d workloads are queued, pending is %t", woken.Len(), stored())
	}
}
