package ledger

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func fullShard() map[sourceref.Source]sourcerecord.Record {
	at := time.Date(2026, 8, 6, 12, 0, 0, 123456000, time.UTC)
	records := map[sourceref.Source]sourcerecord.Record{}
	for i := range maxRecords {
		records[sourceref.Source{Kind: v1alpha1.Secret, Name: fmt.Sprintf("secret-%d", i)}] = sourcerecord.Record{
			ResourceVersion: "1234567", ChangedAt: at, LastWrite: at, Fingerprint: make([]byte, 32), KeyID: "0123456789abcdef", Encoding: 2,
			Keys: sourcerecord.Keys{{Name: "value", Digest: make([]byte, 8), ChangedAt: at}},
		}
	}
	return records
}

func marshal(t testing.TB, earlier encodedRecords, records map[sourceref.Source]sourcerecord.Record) []byte {
	list, err := earlier.update(records)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := json.Marshal(list)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestAWriteAfterAnotherHasTheBytesOfAFirstWrite(t *testing.T) {
	records := fullShard()
	earlier := encodedRecords{}
	before := marshal(t, earlier, records)
	name := sourceref.Source{Kind: v1alpha1.Secret, Name: "secret-7"}
	changed := records[name]
	changed.Keys = sourcerecord.Keys{{Name: "value", Digest: []byte("8 others"), ChangedAt: changed.ChangedAt}}
	records[name] = changed
	delete(records, sourceref.Source{Kind: v1alpha1.Secret, Name: "secret-8"})
	after := marshal(t, earlier, records)
	if bytes.Equal(after, before) || !bytes.Equal(after, marshal(t, encodedRecords{}, records)) {
		t.Error("the second write has outdated records")
	}
}

// A full shard: what a first write encodes, to the bytes that go out.
func BenchmarkEncodeAFullShard(b *testing.B) {
	records := fullShard()
	for b.Loop() {
		encoded := marshal(b, encodedRecords{}, records)
		b.SetBytes(int64(len(encoded)))
	}
}
