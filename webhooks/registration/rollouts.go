package registration

import (
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/feature"
)

// RolloutRule is the further rule of a webhook where Argo Rollouts are enabled, nil if it has none.
func RolloutRule(webhook string) *admissionregistrationv1.RuleWithOperations {
	if !judgesWorkloads(webhook) {
		return nil
	}
	rollouts := feature.ArgoRollouts.Resource
	return &admissionregistrationv1.RuleWithOperations{
		Operations: []admissionregistrationv1.OperationType{admissionregistrationv1.Update},
		Rule: admissionregistrationv1.Rule{
			APIGroups: []string{rollouts.Group}, APIVersions: []string{rollouts.Version}, Resources: []string{rollouts.Resource},
		},
	}
}

// byKind chooses between the expression for an Argo Rollout and that for the other workloads.
func byKind(rollout, other string) string {
	return fmt.Sprintf(`object.?kind.orValue("") == %q ? (%s) : (%s)`, v1alpha1.ArgoRollout, rollout, other)
}

// The field restartAt of a Rollout, now and before.
var instant, formerInstant = valuesOf(workload.RestartAt)

// compared compares two values of restartAt in whole seconds, since the Rollout's controller rewrites the text in UTC and without a
// fraction. The CRD only admits dates. Equal texts are not parsed, so a stored date that CEL cannot read blocks no other write.
func compared(operator string) string {
	return fmt.Sprintf("%[1]s != %[3]s && int(timestamp(%[1]s.value())) %[2]s int(timestamp(%[3]s.value()))",
		instant, operator, formerInstant)
}

func instantWritten() string {
	return fmt.Sprintf("%s.hasValue() && (!%s.hasValue() || %s)", instant, formerInstant, compared("!="))
}

func instantSetBack() string {
	return fmt.Sprintf("%s.hasValue() && %s.hasValue() && %s", instant, formerInstant, compared("<"))
}
