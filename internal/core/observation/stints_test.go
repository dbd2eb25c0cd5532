package observation

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// minuteByMinute observes the values of the key tls.crt of a Secret. The empty value stands for a Secret without keys.
func minuteByMinute(values ...string) (record *Record) {
	for i, value := range values {
		now := time.Unix(int64(60*(i+1)), 0)
		sight := Sight{ResourceVersion: now.String(), LastWrite: now, Fingerprint: []byte(value), Keys: map[string][]byte{}, Void: value == ""}
		if value != "" {
			sight.Keys["tls.crt"], sight.CertificateEndsAt = []byte(value), time.Unix(int64(value[0]), 0)
		}
		next, _ := Observe(record, sight, now)
		record = &next
	}
	return record
}

func TestARecordKnowsContentThatReturns(t *testing.T) {
	for name, tc := range map[string]struct {
		values            []string
		emptied, returned bool
		certificates      int
	}{
		"empty from the start":      {[]string{"", ""}, false, false, 0},
		"filled for the first time": {[]string{"", "a"}, false, false, 1},
		"emptied":                   {[]string{"a", "", ""}, true, false, 1},
		"equal content returns":     {[]string{"a", "", "a"}, false, true, 1},
		"other content returns":     {[]string{"a", "", "b"}, false, false, 2},
		"changed after the return":  {[]string{"a", "", "a", "b"}, false, false, 2},
		"an edit taken back":        {[]string{"a", "b", "a"}, false, true, 3},
		"rolled back over three":    {[]string{"a", "b", "c", "d", "a"}, false, true, 5},
		"from too far back":         {[]string{"a", "b", "c", "d", "e", "f", "g", "a"}, false, false, 8},
		"renewed many times":        {[]string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}, false, false, maxCertificates},
	} {
		t.Run(name, func(t *testing.T) {
			record := minuteByMinute(tc.values...)
			for _, reference := range []deps.Reference{{Whole: true}, {Keys: []string{"tls.crt"}}} {
				if record.Emptied != tc.emptied || (len(record.Returned(reference)) > 0) != tc.returned || len(record.Certificates) != tc.certificates {
					t.Errorf("for %+v the record is %+v", reference, record)
				}
			}
		})
	}
}

func TestAnOlderRecordLearnsItsCertificateWithoutAChange(t *testing.T) {
	record := minuteByMinute("a")
	record.Certificates, record.Pending = nil, false
	if !record.CertificateUnread() {
		t.Fatal("the record asks for no read")
	}
	next, result := Observe(record, Sight{ResourceVersion: record.ResourceVersion, Fingerprint: record.Fingerprint}, time.Unix(600, 0))
	if result != NoChange || next.Pending || next.CertificateUnread() {
		t.Errorf("%s: %+v", result, next)
	}
}

func TestTheLastChangesHaveNoGaps(t *testing.T) {
	record := minuteByMinute("a", "b", "a", "b", "a", "b", "a", "b", "a")
	for _, reference := range []deps.Reference{{Whole: true}, {Keys: []string{"tls.crt"}}} {
		var minutes []int64
		for _, at := range record.LastChanges(reference) {
			minutes = append(minutes, at.Unix()/60)
		}
		if !slices.Equal(minutes, []int64{9, 8, 7, 6}) {
			t.Errorf("for %+v the changes are in the minutes %v", reference, minutes)
		}
	}
}
