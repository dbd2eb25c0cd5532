package webhooks

import (
	"context"

	logf "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// templateUser is the workload that runs the template of the written one, with the policies that guard it.
type templateUser struct {
	key    workload.Key
	guards []policy.Policy
}

// templateUserOf returns nil for a workload that runs its own template. A failed read leaves the verdict about that workload as it is.
func (g *guard) templateUserOf(ctx context.Context, request admission.Request) *templateUser {
	written, err := g.decodeOldWorkload(request)
	var found *workload.Workload
	if err == nil {
		found, err = g.resolver.Workloads.TemplateUser(ctx, written)
	}
	if err != nil {
		logf.FromContext(ctx).V(1).Info("cannot tell whether another workload uses this Pod template; checking the restart without that",
			"error", err.Error())
	}
	if found == nil {
		return nil
	}
	policies, _ := g.resolver.Policies(ctx, request.Namespace) // The guard has just read them without an error.
	return &templateUser{key: found.Key, guards: policy.GuardPolicies(policies, found.ForPolicy(), found.ForPolicy(), g.clock.Now())}
}

// checkReferencedDeployment judges a foreign stamp on a workload that KICK never restarts. A wish for it would do nothing, so none is made.
func checkReferencedDeployment(w workloadUpdate) guardResult {
	strictest, guarded := policy.StrictestGuard(w.templateUser.guards)
	decision := guardResult{action: warn, rule: ruleTemplateOnly}
	if guarded && strictest.Guard != v1alpha1.GuardOff {
		decision = checkDirectRestart(w, strictest)
	}
	if decision.action == redirect {
		decision.action = deny
	}
	decision.templateUser = w.templateUser.key
	return decision
}
