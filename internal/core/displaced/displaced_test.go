package displaced_test

import (
	"strconv"
	"testing"

	"github.com/kick-dev/kick/internal/core/displaced"
)

func TestARecordKeepsTheLastEightDifferentValues(t *testing.T) {
	var record displaced.Record
	for i := range 9 {
		record = record.With(strconv.Itoa(i)).With(strconv.Itoa(i))
	}
	if record.Has("0") || !record.Has("1") || !record.Has("8") {
		t.Errorf("the record is %+v", record)
	}
}

func TestOnlyAnUntouchedRecordOfTheSameWorkloadIsGenuine(t *testing.T) {
	key := []byte("key")
	text, err := displaced.Record{}.With("git").Sign(key, "web", "first")
	if err != nil {
		t.Fatal(err)
	}
	signed := displaced.In(map[string]string{displaced.Annotation: text})
	moved := signed
	moved.By = "second"
	if !signed.Genuine(key, "web") {
		t.Errorf("%s is not genuine", text)
	}
	for name, genuine := range map[string]bool{
		"another workload": signed.Genuine(key, "db"),
		"another key":      signed.Genuine([]byte("other"), "web"),
		"another value":    signed.With("mine").Genuine(key, "web"),
		"another stamp":    moved.Genuine(key, "web"),
	} {
		if genuine {
			t.Errorf("the record is genuine with %s", name)
		}
	}
}
