package facts

import (
	"runtime"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAParsedPolicyFollowsItsGenerationAndGoesWithItsLastObject(t *testing.T) {
	receive := func(generation int64, suspend bool) *v1alpha1.KickPolicy {
		p := &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Suspend: suspend}}
		p.UID = "u"
		p.Generation = generation
		parsedPolicies.add(p)
		return p
	}
	objects := func(generation int64) int {
		parsedPolicies.mutex.RLock()
		defer parsedPolicies.mutex.RUnlock()
		return parsedPolicies.byVersion[specVersion{"u", generation}].objects
	}
	old := receive(1, false)
	_ = receive(2, true)
	current := receive(2, true)
	if Parsed(old).Suspended || !Parsed(current).Suspended {
		t.Error("a generation has the spec of another")
	}
	for tries := 0; objects(1) != 0 || objects(2) != 1; tries++ {
		if runtime.GC(); tries == 10000 {
			t.Fatalf("%d objects of the old generation and %d of the current generation", objects(1), objects(2))
		}
	}
	runtime.KeepAlive(current)
}
