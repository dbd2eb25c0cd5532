package explain

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
)

func linksOf(in Input, explanation request.Explanation) []Link {
	if !in.Facts.Scope.Managed() || explanation.TemplateUsedElsewhere {
		return nil
	}
	var links []Link
	for _, answer := range explanation.Gate {
		link := Link{Name: string(answer.Name), Open: answer.Block == nil, Notable: answer.Overridden || answer.Name == gate.LinkCanary}
		switch {
		case answer.Block != nil:
			link.Reason, link.Detail = answer.Block.Reason, answer.Block.Message
			link.OpensAt = cmp.Or(answer.Block.OpensAt, answer.Block.EndsAt)
		case answer.Overridden:
			link.Detail = "bypassed with an override by " + in.Facts.Manual.RequestedBy
		default:
			link.Detail = answer.WhyOpen(explanation.Asked)
		}
		if link.Detail == "" {
			continue
		}
		if answer.Name == gate.LinkCanary && link.Open && !answer.Overridden {
			link.Detail = cmp.Or(explanation.Asked.Canaries.Role(), recordedRole(in.Request), link.Detail)
		}
		links = append(links, link)
	}
	return links
}

// recordedRole describes the part of a running or failed restart as a canary, empty for none.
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
