package sourcerecord

import (
	"testing"
	"time"
)

// A Pod that requires a key is known to have waited for it only if the key did not exist before.
func TestAKeyCountsAsAddedOnlyIfAllEarlierKeysAreKnown(t *testing.T) {
	now := time.Unix(100, 0)
	for name, tc := range map[string]struct {
		known Keys
		want  bool
	}{
		"all keys are known":       {Keys{{Name: "a", Digest: []byte{1}}}, true},
		"the source had too many":  {nil, false},
		"some keys are not listed": {Keys{{Name: unlistedKeys}}, false},
	} {
		added, _ := tc.known.observe(map[string][]byte{"b": {2}}, Span{}, now, true).Get("b")
		if added.Added != tc.want {
			t.Errorf("%s: added %t", name, added.Added)
		}
	}
}
