package sourcerecord

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// recordOfValues observes the values of the key tls.crt of a Secret. The empty value stands for a Secret without keys.
func recordOfValues(values ...string) (record *Record) {
	for i, value := range values {
		now := time.Unix(int64(60*(i+1)), 0)
		state := SourceState{ResourceVersion: now.String(), LastWrite: now, Fingerprint: []byte(value), Keys: map[string][]byte{}, Empty: value == ""}
		if value != "" {
			state.Keys["tls.crt"] = []byte(value)
			state.CertificateExpiresAt = time.Unix(int64(value[0]), 0)
		}
		next, _ := Observe(record, state, now)
		record = &next
	}
	return record
}

func TestARecordDetectsRevertedContent(t *testing.T) {
	for name, tc := range map[string]struct {
		values            []string
		emptied, reverted bool
		certificates      int
	}{
		"empty from the start":      {[]string{"", ""}, false, false, 0},
		"filled for the first time": {[]string{"", "a"}, false, false, 1},
		"emptied":                   {[]string{"a", "", ""}, true, false, 1},
		"equal content returns":     {[]string{"a", "", "a"}, false, true, 1},
		"other content returns":     {[]string{"a", "", "b"}, false, false, 2},
		"changed after the return":  {[]string{"a", "", "a", "b"}, false, false, 2},
		"an edit undone":            {[]string{"a", "b", "a"}, false, true, 3},
		"rolled back over three":    {[]string{"a", "b", "c", "d", "a"}, false, true, 5},
		"from too far back":         {[]string{"a", "b", "c", "d", "e", "f", "g", "a"}, false, false, 8},
		"renewed many times":        {[]string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}, false, false, maxCertificates},
	} {
		t.Run(name, func(t *testing.T) {
			record := recordOfValues(tc.values...)
			for _, reference := range []sourceref.Reference{{AllKeys: true}, {Keys: []string{"tls.crt"}}} {
				reverted := len(record.SameContentPeriods(reference)) > 0
				if record.Emptied != tc.emptied || reverted != tc.reverted || len(record.Certificates) != tc.certificates {
					t.Errorf("for %+v the record is %+v", reference, record)
				}
			}
		})
	}
}

func TestAnOlderRecordGetsItsCertificateWithoutAChange(t *testing.T) {
	record := recordOfValues("a")
	record.Certificates = nil
	record.Pending = false
	if !record.CertificateNotRecorded() {
		t.Fatal("the record asks for no read")
	}
	next, result := Observe(record, SourceState{ResourceVersion: record.ResourceVersion, Fingerprint: record.Fingerprint}, time.Unix(600, 0))
	if result != NoChange || next.Pending || next.CertificateNotRecorded() {
		t.Errorf("%s: %+v", result, next)
	}
}

func TestTheLastChangesHaveNoGaps(t *testing.T) {
	record := recordOfValues("a", "b", "a", "b", "a", "b", "a", "b", "a")
	for _, reference := range []sourceref.Reference{{AllKeys: true}, {Keys: []string{"tls.crt"}}} {
		var minutes []int64
		for _, at := range record.LastChanges(reference) {
			minutes = append(minutes, at.Unix()/60)
		}
		if !slices.Equal(minutes, []int64{9, 8, 7, 6}) {
			t.Errorf("for %+v the changes are in the minutes %v", reference, minutes)
		}
	}
}
