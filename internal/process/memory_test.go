package process

import (
	"math"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
)

const mebibyte = 1 << 20

func TestTheRuntimeLimitFollowsTheContainerUnlessTheUserHasSetOne(t *testing.T) {
	const initial = math.MaxInt64 - 1
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(initial))
	for name, tc := range map[string]struct {
		container, goMemLimit string
		want                  int64
	}{
		"a container":            {strconv.Itoa(500 * mebibyte), "", 360 * mebibyte},
		"a small container":      {strconv.Itoa(80 * mebibyte), "", 32 * mebibyte},
		"a very small container": {strconv.Itoa(40 * mebibyte), "", 20 * mebibyte},
		"no container":           {"", "", initial},
		"GOMEMLIMIT":             {strconv.Itoa(500 * mebibyte), "450MiB", initial},
		"GOMEMLIMIT=off":         {strconv.Itoa(500 * mebibyte), "off", initial},
	} {
		t.Setenv(containerLimitVariable, tc.container)
		t.Setenv("GOMEMLIMIT", tc.goMemLimit)
		if err := LimitMemory(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got := debug.SetMemoryLimit(initial); got != tc.want {
			t.Errorf("%s: the runtime's limit is %d, want %d", name, got, tc.want)
		}
	}
}

func TestAMalformedContainerLimitIsAnError(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	for _, value := range []string{"512Mi", "0", "-1"} {
		t.Setenv(containerLimitVariable, value)
		if err := LimitMemory(); err == nil || !strings.Contains(err.Error(), containerLimitVariable) {
			t.Errorf("%s: the error is %v, want one that names the variable", value, err)
		}
	}
}
