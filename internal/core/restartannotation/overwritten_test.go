package restartannotation_test

import (
	"strconv"
	"testing"

	"github.com/kick-dev/kick/internal/core/restartannotation"
)

func TestOverwrittenKeepsTheLastEightDifferentValues(t *testing.T) {
	var record restartannotation.Overwritten
	for i := range 9 {
		record = record.With(strconv.Itoa(i)).With(strconv.Itoa(i))
	}
	if record.Has("0") || !record.Has("1") || !record.Has("8") {
		t.Errorf("the record is %+v", record)
	}
}

func TestOverwrittenVerifiesOnlyUnmodifiedAndForTheSameWorkload(t *testing.T) {
	key := []byte("key")
	text, err := restartannotation.Overwritten{}.With("git").Sign(key, "web", "first")
	if err != nil {
		t.Fatal(err)
	}
	signed := restartannotation.OverwrittenFrom(map[string]string{restartannotation.OverwrittenKey: text})
	moved := signed
	moved.By = "second"
	if !signed.Verify(key, "web") {
		t.Errorf("%s does not verify", text)
	}
	for name, valid := range map[string]bool{
		"another workload": signed.Verify(key, "db"),
		"another key":      signed.Verify([]byte("other"), "web"),
		"another value":    signed.With("mine").Verify(key, "web"),
		"another stamp":    moved.Verify(key, "web"),
	} {
		if valid {
			t.Errorf("the record verifies with %s", name)
		}
	}
}
