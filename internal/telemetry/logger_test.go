package telemetry

import (
	"bytes"
	"encoding/json"
	"testing"

	"go.uber.org/zap/zapcore"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
)

// spoken counts how often it was written.
type spoken struct{ times *int }

func (s spoken) String() string {
	*s.times++
	return "spoken"
}

func TestALoggerEncodesItsValuesOnlyWhenItWritesALine(t *testing.T) {
	var written bytes.Buffer
	log := NewLogger(&zap.Options{DestWriter: &written})
	var times int
	parent := log.WithName("controller").WithValues("named", spoken{&times})
	child := parent.WithValues("more", 2)
	child.V(1).Info("below the level")
	if times != 0 || written.Len() > 0 {
		t.Fatalf("encoded %d times without a line; written: %s", times, &written)
	}
	for _, line := range []struct {
		tell func()
		more any
	}{{func() { child.Info("one") }, 2.}, {func() { parent.Info("two") }, nil}, {func() { child.Error(nil, "three") }, 2.}} {
		written.Reset()
		line.tell()
		var fields map[string]any
		if err := json.Unmarshal(written.Bytes(), &fields); err != nil {
			t.Fatalf("%s: %v", &written, err)
		}
		if fields["named"] != "spoken" || fields["more"] != line.more || fields["logger"] != "controller" {
			t.Errorf("%s", &written)
		}
	}
}

func TestTheLevelOfTheLogIsKept(t *testing.T) {
	var written bytes.Buffer
	log := NewLogger(&zap.Options{DestWriter: &written, Level: zapcore.Level(-2)}).WithValues("a", 1)
	log.V(3).Info("too small")
	if written.Len() > 0 {
		t.Errorf("written: %s", &written)
	}
	if log.V(2).Info("told"); written.Len() == 0 {
		t.Error("a line of the level is missing")
	}
}
