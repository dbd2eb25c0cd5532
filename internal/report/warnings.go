package report

import (
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Reasons of warnings on a workload.
const (
	EventCertificateEndsFirst = "CertificateEndsFirst"
	EventBudgetsUnseen        = "DisruptionBudgetsUnseen"
	EventAnnotationIgnored    = "AnnotationIgnored"
	EventImmutableRecreated   = "ImmutableSourceRecreated"
)

// CertificateEndsFirst says that the certificate of the Pods may end before its renewal reaches them.
func (e *Events) CertificateEndsFirst(workload runtime.Object, request *v1alpha1.KickRequest) {
	e.emit(workload, request, true, EventCertificateEndsFirst, request.Status.Ready().Message)
}

// BudgetsUnseen says that a restart could not ask its PodDisruptionBudgets.
func (e *Events) BudgetsUnseen(workload runtime.Object, request *v1alpha1.KickRequest) {
	e.emit(workload, request, true, EventBudgetsUnseen,
		"restarting without regard to PodDisruptionBudgets: KICK may not list and watch poddisruptionbudgets.policy")
}

// ImmutableRecreated says that Pods may run on a kubelet's copy of a source that no longer exists.
func (e *Events) ImmutableRecreated(workload runtime.Object, request *v1alpha1.KickRequest, caveat string) {
	e.emit(workload, request, true, EventImmutableRecreated, caveat)
}

// AnnotationIgnored says which annotations of a workload have no effect, and what to write.
func (e *Events) AnnotationIgnored(workload runtime.Object, advice string) {
	e.emit(workload, nil, true, EventAnnotationIgnored, advice)
}
