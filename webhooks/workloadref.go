package webhooks

import (
	"context"
	"fmt"
	"slices"

	logf "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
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

// unmanagedTemplateUsers names the workloads of a namespace that no policy manages, although the judged one selects the template that they run.
func unmanagedTemplateUsers(ctx context.Context, resolver *facts.Resolver, checked policy.Policy, workloads []*workload.Workload) []string {
	byKey := make(map[workload.Key]*workload.Workload, len(workloads))
	for _, w := range workloads {
		byKey[w.Key] = w
	}
	var missed []string
	for _, w := range workloads {
		referenced, has := w.ReferencedWorkload()
		if !has || byKey[referenced] == nil || !checked.SelectsWorkload(byKey[referenced].ForPolicy()) || checked.SelectsWorkload(w.ForPolicy()) {
			continue
		}
		others, err := resolver.Policies(ctx, referenced.Namespace)
		others = slices.DeleteFunc(others, func(other policy.Policy) bool { return other.Name == checked.Name })
		if err == nil && !policy.EffectiveFor(others, w.ForPolicy()).Managed() {
			missed = append(missed, fmt.Sprintf("%s (for %s)", w.Key.ID(), referenced.ID()))
		}
	}
	return missed
}
