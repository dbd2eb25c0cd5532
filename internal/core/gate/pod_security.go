package gate

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkPodSecurity blocks a workload whose restart would remove Pods that the namespace does not admit again. An override bypasses the
// check, because KICK cannot see the exemptions of the API server, or a mutating webhook that is newer than the Pods. The watch of
// namespaces ends the wait, and so does a new Pod template.
func checkPodSecurity(input Input) *Block {
	reported := input.ReportedGate
	switch {
	case !input.Stale:
		return nil
	case input.PodSecurityRefusal != "":
		return &Block{Wait: requeststatus.PodSecurity, Message: input.PodSecurityRefusal}
	case input.NamespaceForbidden && reported != nil && reported.Reason == v1alpha1.ReasonPodSecurity:
		return &Block{Wait: requeststatus.PodSecurity, Message: textutil.FirstPart(reported.Message), Reported: true}
	default:
		return nil
	}
}

func whyPodSecurityAllows(input Input) string {
	if input.PodSecurityRefusal == "" {
		return notApplicable
	}
	return "checked only when Pods are stale; " + input.PodSecurityRefusal
}
