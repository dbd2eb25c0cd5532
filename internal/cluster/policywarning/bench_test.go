package policywarning

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// The errors and the warnings for a policy with a week of windows, in a namespace with ten workloads.
func BenchmarkJudgeAPolicy(b *testing.B) {
	checked := policyWithWindows(
		open("0 2 * * 1-5", "2h", "Europe/Berlin"), open("0 0 * * 0", "24h", "Europe/Berlin"),
		window(v1alpha1.WindowDeny, "0 0 24 12 *", "72h", "Europe/Berlin"),
	)
	state := clusterState{now: noon}
	for range 10 {
		state.workloads = append(state.workloads, app("web"))
	}
	for b.Loop() {
		parsed, errs := policy.Parse(checked)
		if len(errs) > 0 {
			b.Fatal(errs)
		}
		collectWarnings(checked, parsed, state)
	}
}
