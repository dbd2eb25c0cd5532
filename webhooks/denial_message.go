package webhooks

import (
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/policy"
)

// workloadKey returns the key of the workload in an admission request.
func workloadKey(request admission.Request) workload.Key {
	return workload.Key{Namespace: request.Namespace, Kind: v1alpha1.WorkloadKind(request.Kind.Kind), Name: request.Name}
}

func targetOf(key workload.Key) advice.Target { return advice.In(key.Namespace, key.ID().String()) }

// pluginCommand returns a command that whoever may edit the workload may run. Put it at the end of a message, so that it is easy to copy.
func pluginCommand(action advice.Action, key workload.Key) string {
	return action.On(targetOf(key), "")[0].Command()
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

// denialMessage says why the webhook denies a restart or warns about it. The caller appends the command that requests a manual restart.
func denialMessage(result guardResult) string {
	fromManifest := result.rule == ruleDeclared || result.isDeploy
	name := policyDisplayName(result.policy)
	button, byButton := registration.RestartButtonOf(result.field)
	switch {
	case result.rule == ruleTemplateOnly:
		return "the restart is allowed, because no policy blocks direct restarts of that workload"
	case result.rule == ruleScheduled:
		return name + " decides when this workload restarts, so you cannot schedule a restart with a spec.restartAt in the " +
			"future. When you want the restart, run:"
	case result.field == workload.RestartAt && fromManifest:
		return name + " decides when this workload restarts, but this manifest would restart it with a new spec.restartAt. " +
			"Remove that field from the manifest. For a restart, run:"
	case byButton && fromManifest:
		return name + " decides when this workload restarts, but this manifest would restart it with a new " +
			string(result.field) + ". Remove that annotation from the manifest. For a restart, run:"
	case byButton && result.action == deny:
		return name + " decides when this workload restarts, but a new " + string(result.field) +
			" annotation would restart it. To use " + button.Name + ", set guard: Redirect in the policy. Or run:"
	case result.rule == ruleDeclared:
		return name + " decides when this workload restarts, and guard: Redirect cannot handle a restartedAt annotation in a " +
			"manifest. Remove that annotation. For a restart, run:"
	case result.isDeploy:
		return name + " decides when this workload restarts, but this deploy sets a new " + v1alpha1.RestartedAtAnnotation +
			". Remove that annotation from the manifest or chart. To allow such deploys, set guard: Warn in the policy; guard: Redirect " +
			"allows those that also change the Pod template. For a restart alone, run:"
	case result.action == deny:
		return name + " decides when this workload restarts. To request a restart, run:"
	default:
		return "this restart bypasses " + name + ". To restart when the policy allows it, use:"
	}
}
