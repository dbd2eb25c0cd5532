package histories

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/combinations"
)

// acceptedFault is a false alarm or an extra restart with a good value, which only a further rule would prevent. Each of its cells has to
// show the fault, and has to finish after the way out. The manual names them all.
type acceptedFault struct {
	cells  *regexp.Regexp
	reason string
	// says is a part of the false alarm. If the fault raises none, it is a part of the pipeline's output.
	says string
	// extraRestart is true if that is the whole fault.
	extraRestart bool
	// wayOut is nil if waiting is enough.
	wayOut func(*cellTest)
}

var acceptedFaults = []acceptedFault{
	{
		cells:  regexp.MustCompile(`^(Deployment|StatefulSet|Rollout).*/canary/good/changing-nodes/`),
		reason: "each replacement of a Pod starts the soak again, because the Pod before it may have been about to crash",
		says:   "soak time",
		wayOut: func(p *cellTest) { p.setCanarySoak(time.Minute) },
	},
	{
		cells:  regexp.MustCompile(`^(Deployment|Rollout)/./no-policy/good/same-second/`),
		reason: "without a policy, nothing has recorded the order of a write and a Pod within one second",
		says:   "may have the old value",
		wayOut: func(p *cellTest) { p.w.DeployNextImage() },
	},
	{
		cells:  regexp.MustCompile(`^Rollout/./(deploy|deletion)/good/manual-restart/|^Rollout/./(KICK|canary)/good/probe/beforehand`),
		reason: "Argo Rollouts evicts no Pod while another is not ready, and the gate cannot know that this is brief",
		says:   v1alpha1.ReasonEvictionBlocked,
	},
	{
		cells:  regexp.MustCompile(`^Rollout/1/deploy/good/probe/`),
		reason: "a release waits for a stable Pod that is not ready, and the gate cannot know that this is brief",
		says:   v1alpha1.ReasonReleaseFailed,
	},
	{
		cells:        regexp.MustCompile(`^Deployment/./deploy/good/new-leader/`),
		reason:       "only the earlier leader knew the order of the write and the deploy within their second",
		extraRestart: true,
	},
}

// acceptedFaultOf returns the entry of a cell, nil for none.
func acceptedFaultOf(c combinations.Cell) *acceptedFault {
	if i := slices.IndexFunc(acceptedFaults, func(f acceptedFault) bool { return f.cells.MatchString(c.String()) }); i >= 0 {
		return &acceptedFaults[i]
	}
	return nil
}

func TestEachAcceptedFaultHasCells(t *testing.T) {
	for _, fault := range acceptedFaults {
		if !slices.ContainsFunc(combinations.All(), func(c combinations.Cell) bool { return fault.cells.MatchString(c.String()) }) {
			t.Errorf("no cell matches %s", fault.cells)
		}
	}
}
