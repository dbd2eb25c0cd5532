package registration

import (
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/integration"
)

// ArgoRolloutRule is the further rule of a webhook where Argo Rollouts are enabled, nil if it has none.
func ArgoRolloutRule(webhook string) *admissionregistrationv1.RuleWithOperations {
	if !checksWorkloads(webhook) {
		return nil
	}
	argoRollouts := integration.ArgoRollouts.Resource
	return &admissionregistrationv1.RuleWithOperations{
		Operations: []admissionregistrationv1.OperationType{admissionregistrationv1.Update},
		Rule: admissionregistrationv1.Rule{
			APIGroups: []string{argoRollouts.Group}, APIVersions: []string{argoRollouts.Version}, Resources: []string{argoRollouts.Resource},
		},
	}
}

// byKind chooses between the expression for an Argo Rollout and that for the other workloads.
func byKind(argoRollout, other string) string {
	return fmt.Sprintf(`object.?kind.orValue("") == %q ? (%s) : (%s)`, v1alpha1.ArgoRollout, argoRollout, other)
}

// The field restartAt of a Rollout, now and before.
var newRestartAt, oldRestartAt = valuesOf(workload.RestartAt)

// compareRestartAt compares two values of restartAt in whole seconds, since the Rollout's controller rewrites the text in UTC and without a
// fraction. The CRD only admits dates. Equal texts are not parsed, so a stored date that CEL cannot read blocks no other write.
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
