package ledger

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

func TestAnExportedRecordShowsARollbackAndNoDigest(t *testing.T) {
	start := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	key := source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: "db"}
	for want, digests := range map[sourcerecord.RotationState][]string{
		sourcerecord.RolledBack: {"digest-old", "digest-new", "digest-old"},
		sourcerecord.Replaced:   {"digest-old", "digest-new", "", "digest-new"},
	} {
		var record *sourcerecord.Record
		for i, digest := range digests {
			state := sourcerecord.SourceState{LastWrite: start.Add(time.Duration(i) * time.Minute), KeyID: "digest-key", Keys: map[string][]byte{}}
			state.Fingerprint = []byte(digest + ".")
			if digest != "" {
				state.Keys["password"] = []byte(digest)
			}
			next, _ := sourcerecord.Observe(record, state, state.LastWrite)
			record = &next
		}
		snapshot := newSnapshot()
		snapshot.add(&v1alpha1.KickLedger{SourceNamespace: "shop", Records: []v1alpha1.SourceRecord{encode(key.Source, *record)}})
		text, err := json.Marshal(snapshot.Export(key))
		if err != nil || strings.Contains(string(text), "digest-") || strings.Contains(string(text), base64.StdEncoding.EncodeToString([]byte("digest"))) {
			t.Fatalf("%v: %s", err, text)
		}
		var received v1alpha1.SourceRecord
		if err := json.Unmarshal(text, &received); err != nil {
			t.Fatal(err)
		}
		if got := Import(&received).CheckRotation(sourcerecord.Rotation{Since: start.Add(time.Second)}); got.State != want {
			t.Errorf("%q: got %+v, want %d", digests, got, want)
		}
	}
}
