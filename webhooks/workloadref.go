package webhooks

import (
	"context"

	logf "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// templateUser is the workload that runs the Pod template of the updated Deployment, with the policies that guard that workload. It is an
// Argo Rollout with a workloadRef, or a primary of Flagger.
type templateUser struct {
	key    workload.Key
	guards []policy.Policy
}

// templateUserOf returns nil if no other workload uses the Pod template. If the read fails, the update is checked as if there were no such
// workload.
func (g *guard) templateUserOf(ctx context.Context, request admission.Request) *templateUser {
	old, err := g.decodeOldWorkload(request)
	var found *workload.Workload
	if err == nil {
		found, err = g.resolver.Workloads.TemplateUser(ctx, old)
	}
	if err != nil {
		logf.FromContext(ctx).V(1).Info("cannot tell whether another workload uses this Pod template; checking the restart without that",
			"error", err.Error())
	}
	if found == nil {
		return nil
	}
	policies, _ := g.resolver.Policies(ctx, request.Namespace) // The webhook has just read them without an error.
	return &templateUser{key: found.Key, guards: policy.GuardPolicies(policies, found.ForPolicy(), found.ForPolicy(), g.clock.Now())}
}

// checkReferencedDeployment checks a direct restart of a referenced Deployment. KICK never restarts such a Deployment, so a redirect would
// do nothing, and the restart is denied instead.
func checkReferencedDeployment(u workloadUpdate) guardResult {
	strictest, guarded := policy.StrictestGuard(u.templateUser.guards)
	result := guardResult{action: warn, rule: ruleTemplateOnly}
	if guarded && strictest.Guard != v1alpha1.GuardOff {
		result = checkDirectRestart(u, strictest)
	} else if u.frozenForNamespace { // An editor can create the other workload.
		own, _ := policy.StrictestGuard(u.guards)
		result = checkDirectRestart(u, own)
	}
	if result.action == redirect {
		result.action = deny
	}
	result.templateUser = u.templateUser.key
	return result
}
