package report

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Reasons of warnings on a workload.
const (
	// EventCertificateExpiresFirst (Warning): the TLS certificate that the Pods are using may expire before the restart can load the
	// renewed certificate.
	// On: Workload.
	EventCertificateExpiresFirst = "CertificateEndsFirst"
	// EventBudgetsForbidden (Warning): KICK restarts the workload without checking PodDisruptionBudgets, because it has no permission to
	// read them.
	// On: Workload.
	EventBudgetsForbidden = "DisruptionBudgetsUnseen"
	// EventAnnotationIgnored (Warning): an annotation of a managed workload has no effect, for example a malformed entry in
	// `kick.dev/extra-sources`.
	// On: Workload.
	EventAnnotationIgnored = "AnnotationIgnored"
	// EventRestartRefused (Warning): the webhook has denied a restart, such as `kubectl rollout restart`.
	// On: Workload.
	EventRestartRefused = "RestartRefused"
	// EventImmutableRecreated (Warning): an immutable source was deleted and created again, so a kubelet may still give Pods the old
	// content from its cache.
	// On: Workload.
	EventImmutableRecreated = "ImmutableSourceRecreated"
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
