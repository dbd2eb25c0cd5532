package workload

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestOnlyADenialByTheOwnPolicyEndsInACommand(t *testing.T) {
	const stamp = "2026-01-01T00:00:00.123456789Z"
	denial := func(policy, message string) error {
		return apierrors.NewForbidden(appsv1.Resource("deployments"), "web",
			fmt.Errorf("ValidatingAdmissionPolicy '%s' with binding '%[1]s' denied request: %s", policy, message))
	}
	web := Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}
	longest := Key{Namespace: strings.Repeat("n", 63), Kind: v1alpha1.StatefulSet, Name: strings.Repeat("w", 253)}
	for name, tc := range map[string]struct {
		key    Key
		err    error
		ending string
	}{
		"the own policy":            {web, denial("ops-workloads", "Any words."), "minute: Any words. Or " + TouchAdvice(web, stamp)},
		"another policy":            {web, denial("calm-workloads", "not today"), "not today"},
		"a denial with two clauses": {web, denial("calm", "not today; ask us"), "not today, ask us"},
		"a failed evaluation":       {web, errors.New(denial("ops-workloads", "no such key").Error()), "no such key"},
		"a dropped annotation":      {web, ErrStampDropped, ErrStampDropped.Error()},
		"the longest names":         {longest, denial("ops-workloads", strings.Repeat("a", 400)), TouchAdvice(longest, stamp)},
	} {
		if got := DescribeDenial("ops", tc.key, stamp, tc.err); !strings.HasSuffix(got, tc.ending) || len(got) > maxDenialLength {
			t.Errorf("%s: got %d bytes, %q, want the ending %q", name, len(got), got, tc.ending)
		}
	}
}
