package ledger

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// The Secret got its content at second 10, and was empty from 20 to 30 and again from 40.
func TestARecordWithGapsFromAnOlderReleaseStillKnowsItsContent(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	content := sourcerecord.SourceState{ResourceVersion: "9", Fingerprint: []byte("all"), Keys: map[string][]byte{"a": []byte("one")}}
	for name, refilled := range map[string]time.Time{"filled before the upgrade": second(50), "filled after it": {}} {
		_, record, _ := decode(&v1alpha1.SourceRecord{
			Kind: v1alpha1.Secret, Name: "db", Encoding: fingerprint.Encoding, Fingerprint: content.Fingerprint,
			ChangedAt: metav1.NewMicroTime(timeutil.Latest(second(40), refilled)), ContentAt: metav1.NewMicroTime(second(10)),
			Keys: []v1alpha1.KeyRecord{{Name: "a", Digest: content.Keys["a"], ChangedAt: metav1.NewMicroTime(second(10))}},
			Gaps: []v1alpha1.RecordedSpan{span(second(20), second(30)), span(second(40), refilled)},
		})
		if record.Emptied != refilled.IsZero() {
			t.Errorf("%s: emptied %t", name, record.Emptied)
		}
		empty := sourcerecord.SourceState{ResourceVersion: "8", Fingerprint: []byte("none"), Keys: map[string][]byte{}, Empty: true}
		if _, result := sourcerecord.Observe(&record, empty, second(45)); record.Emptied && result != sourcerecord.MetaOnly {
			t.Errorf("%s: a label on the empty Secret is %s", name, result)
		}
		stored := encode(sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}, record)
		_, record, _ = decode(&stored)
		record, _ = sourcerecord.Observe(&record, content, second(50))
		want := []sourcerecord.Span{{Since: second(10), Until: second(20)}, {Since: second(30), Until: second(40)}}
		for _, reference := range []sourceref.Reference{{AllKeys: true}, {Keys: []string{"a"}}} {
			changedAt, _ := record.ChangeTimesFor(reference)
			if diff := cmp.Diff(want, record.SameContentPeriods(reference)); diff != "" || record.Emptied || !changedAt.Equal(second(50)) {
				t.Errorf("%s: changed at %s, emptied %t, spans (-want +got):\n%s", name, changedAt, record.Emptied, diff)
			}
		}
	}
}
