package registration

import (
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/integration"
)

// ArgoRolloutRule is the additional rule of a webhook if Argo Rollouts are enabled, nil if the webhook has none.
func ArgoRolloutRule(webhook string) *admissionregistrationv1.RuleWithOperations {
	if !checksWorkloads(webhook) {
		return nil
	}
	argoRollouts := integration.ArgoRollouts.Resource
	return &admissionregistrationv1.RuleWithOperations{
		Operations:  []admissionregistrationv1.OperationType{admissionregistrationv1.Update},
		APIGroups:   []string{argoRollouts.Group},
		APIVersions: []string{argoRollouts.Version},
		Resources:   []string{argoRollouts.Resource},
	}
}

// byKind chooses between the expression for an Argo Rollout and the expression for other workloads.
func byKind(argoRollout, other string) string {
	return fmt.Sprintf(`object.?kind.orValue("") == %q ? (%s) : (%s)`, v1alpha1.ArgoRollout, argoRollout, other)
}

// The expressions for spec.restartAt of an Argo Rollout, after and before the update.
const (
	newRestartAt = "object.?spec.?restartAt"
	oldRestartAt = "oldObject.?spec.?restartAt"
)

// compareRestartAt compares two values of restartAt in whole seconds, because the controller of Argo Rollouts rewrites the text in UTC and
// without a fraction. The CRD accepts only timestamps. Equal texts are not parsed, so a stored timestamp that CEL cannot parse does not
// block other updates.
func compareRestartAt(operator string) string {
	return fmt.Sprintf("%[1]s != %[3]s && int(timestamp(%[1]s.value())) %[2]s int(timestamp(%[3]s.value()))",
		newRestartAt, operator, oldRestartAt)
}

func restartAtChanged() string {
	return fmt.Sprintf("%s.hasValue() && (!%s.hasValue() || %s)", newRestartAt, oldRestartAt, compareRestartAt("!="))
}

func restartAtMovedBack() string {
	return fmt.Sprintf("%s.hasValue() && %s.hasValue() && %s", newRestartAt, oldRestartAt, compareRestartAt("<"))
}
