package report

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Reasons of warnings on a workload.
const (
	EventCertificateExpiresFirst = "CertificateEndsFirst"
	EventBudgetsForbidden        = "DisruptionBudgetsUnseen"
	EventAnnotationIgnored       = "AnnotationIgnored"
	EventRestartRefused          = "RestartRefused"
	EventImmutableRecreated      = "ImmutableSourceRecreated"
)

// CertificateExpiresFirst says that the certificate of the Pods may expire before its renewal reaches them.
func (e *Events) CertificateExpiresFirst(workload runtime.Object, request *v1alpha1.KickRequest) {
	e.emit(workload, request, true, EventCertificateExpiresFirst, request.Status.Ready().Message)
}

// BudgetsForbidden says that KICK restarts without checking PodDisruptionBudgets, because RBAC denies reading them.
func (e *Events) BudgetsForbidden(workload runtime.Object, request *v1alpha1.KickRequest) {
	e.emit(workload, request, true, EventBudgetsForbidden,
		"restarting without checking PodDisruptionBudgets, because KICK has no permission to list and watch poddisruptionbudgets.policy; "+
			"add that permission to KICK's role")
}

// ImmutableRecreated says that Pods may run on a kubelet's copy of a source that no longer exists.
func (e *Events) ImmutableRecreated(workload runtime.Object, request *v1alpha1.KickRequest, message string) {
	e.emit(workload, request, true, EventImmutableRecreated, message)
}

// AnnotationIgnored says which annotations of a workload have no effect, and what to write.
func (e *Events) AnnotationIgnored(workload runtime.Object, advice string) {
	e.emit(workload, nil, true, EventAnnotationIgnored, advice)
}

// RestartRefused says whose restart the webhook has refused. The user is the related object, because the recorder merges events that
// differ only in their notes.
func (e *Events) RestartRefused(workload runtime.Object, user, refusal string) {
	user = fmt.Sprintf("%.253s", user)
	e.emit(workload, &corev1.ObjectReference{Kind: "User", Name: user}, true, EventRestartRefused, "refused a restart by "+user, refusal)
}
