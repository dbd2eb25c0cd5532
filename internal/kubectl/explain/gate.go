package explain

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
)

func gateChecksOf(in Input, explanation request.Explanation) []GateCheck {
	if !in.Facts.Policy.Managed() || explanation.TemplateUsedElsewhere {
		return nil
	}
	var checks []GateCheck
	for _, result := range explanation.Gate {
		check := GateCheck{Name: string(result.Name), Passed: result.Block == nil, ShowDetail: result.Overridden}
		switch {
		case result.Block != nil:
			check.Reason = result.Block.Reason
			check.Detail = result.Block.Message
			check.OpensAt = cmp.Or(result.Block.OpensAt, result.Block.EndsAt)
			check.timerEndsAt = result.Block.EndsAt
			if result.Block.ForCertificate {
				check.bypassAt = result.Block.OpensAt
			}
		case result.Overridden:
			check.Detail = "bypassed with an override by " + in.Facts.Manual.RequestedBy
		case result.Name == gate.CheckMissingSources && in.SourceForbidden: // The user cannot see whether they exist.
		default:
			check.Detail = result.WhyOpen(explanation.GateInput)
		}
		if check.Detail == "" {
			continue
		}
		if result.Name == gate.CheckCanary && check.Passed && !result.Overridden {
			role := cmp.Or(explanation.GateInput.Canaries.DescribeRole(), recordedRole(in.Request))
			check.Detail = cmp.Or(role, check.Detail)
			check.ShowDetail = role != "" || !in.Facts.Policy.OnlyDefaultCanary()
		}
		checks = append(checks, check)
	}
	return checks
}

// recordedRole describes the canary role of a running or failed restart, empty for none.
func recordedRole(r *v1alpha1.KickRequest) string {
	if r == nil || r.Status.CurrentRollout == nil {
		return ""
	}
	if r.Status.Ready().Status == metav1.ConditionTrue || r.Status.Phase.Waiting() {
		return ""
	}
	if proceed := r.Spec.Proceed; proceed != nil && proceed.Stamp == r.Status.CurrentRollout.ID() {
		return proceed.RequestedBy + " allowed the waiting workloads to proceed"
	}
	return r.Status.CurrentRollout.Canary
}
