package webhooks

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// workloadKey names the workload of a write.
func workloadKey(request admission.Request) workload.Key {
	return workload.Key{Namespace: request.Namespace, Kind: v1alpha1.WorkloadKind(request.Kind.Kind), Name: request.Name}
}

// pluginCommand is a command of the plugin for a workload. It ends a message, so that people can copy it.
func pluginCommand(verb string, target workload.Key) string {
	return fmt.Sprintf("kubectl kick %s %s -n %s", verb, target.ID(), target.Namespace)
}

// policyDisplayName names a policy, and says so if it currently restarts nothing.
func policyDisplayName(p policy.Policy) string {
	switch {
	case p.Suspended:
		return p.DisplayName() + " (suspended)"
	case p.DryRun:
		return p.DisplayName() + " (a dry run)"
	default:
		return p.DisplayName()
	}
}

// denialMessage says why the guard objects to a restart. The command that asks KICK has to follow.
func denialMessage(of guardResult) string {
	fromManifest := of.rule == ruleDeclared || of.isDeploy
	switch {
	case of.rule == ruleTemplateOnly:
		return "the restart is allowed, because no policy blocks direct restarts of that workload"
	case of.rule == ruleScheduled:
		return policyDisplayName(of.policy) + " decides when this workload restarts, so you cannot schedule a restart with a spec.restartAt in the " +
			"future. When you want the restart, run:"
	case of.field == workload.RestartAt && fromManifest:
		return policyDisplayName(of.policy) + " decides when this workload restarts, but this manifest would restart it with a new spec.restartAt. " +
			"Remove that field from the manifest. For a restart, run:"
	case of.field == registration.RancherAnnotation && fromManifest:
		return policyDisplayName(of.policy) + " decides when this workload restarts, but this manifest would restart it with a new " +
			string(of.field) + ". Remove that annotation from the manifest. For a restart, run:"
	case of.field == registration.RancherAnnotation && of.action == deny:
		return policyDisplayName(of.policy) + " decides when this workload restarts, but a new " + string(of.field) +
			" annotation would restart it. To use Rancher's Redeploy, set guard: Redirect in the policy. Or run:"
	case of.rule == ruleDeclared:
		return policyDisplayName(of.policy) + " decides when this workload restarts, and guard: Redirect cannot handle a restartedAt annotation in a " +
			"manifest. Remove that annotation. For a restart, run:"
	case of.isDeploy:
		return policyDisplayName(of.policy) + " decides when this workload restarts, but this deploy sets a new " + v1alpha1.RestartedAtAnnotation +
			". Remove that annotation from the manifest or chart. To allow such deploys, set guard: Warn in the policy; guard: Redirect " +
			"allows those that also change the Pod template. For a restart alone, run:"
	case of.action == deny:
		return policyDisplayName(of.policy) + " decides when this workload restarts. To request a restart, run:"
	default:
		return "this restart bypasses " + policyDisplayName(of.policy) + ". To restart when the policy allows it, use:"
	}
}
