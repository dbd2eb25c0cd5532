package workload

import (
	"errors"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestOnlyADenialByTheOwnPolicyEndsInACommand(t *testing.T) {
	const stamp = "2026-01-01T00:00:00.123456789Z"
	const own = "denied request: KICK's service account may only restart workloads, but this write changes "
	web := Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}
	longest := Key{Namespace: strings.Repeat("n", 63), Kind: v1alpha1.StatefulSet, Name: strings.Repeat("w", 253)}
	for name, tc := range map[string]struct {
		key         Key
		err, ending string
	}{
		"the own policy":    {web, own + "metadata.labels.", "metadata.labels. Or " + TouchAdvice(web, stamp)},
		"another policy":    {web, "denied request: not today", "not today"},
		"the longest names": {longest, own + strings.Repeat("a", 400), TouchAdvice(longest, stamp)},
	} {
		if got := DescribeDenial(tc.key, stamp, errors.New(tc.err)); !strings.HasSuffix(got, tc.ending) || len(got) > maxDenialLength {
			t.Errorf("%s: got %d bytes, %q, want the ending %q", name, len(got), got, tc.ending)
		}
	}
}
