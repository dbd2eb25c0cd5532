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

// runner is the workload that runs the template of the written one, with the policies that guard it.
type runner struct {
	key    workload.Key
	guards []policy.Policy
}

// runnerOf returns nil for a workload that runs its own template. A failed read leaves the verdict about that workload as it is.
func (g *guard) runnerOf(ctx context.Context, request admission.Request) *runner {
	written, err := g.stored(request)
	var found *workload.Workload
	if err == nil {
		found, err = g.scopes.Workloads.Runner(ctx, written)
	}
	if err != nil {
		logf.FromContext(ctx).V(1).Info("cannot tell whether another workload uses this Pod template; checking the restart without that",
			"error", err.Error())
	}
	if found == nil {
		return nil
	}
	policies, _ := g.scopes.Policies(ctx, request.Namespace) // The guard has just read them without an error.
	return &runner{key: found.Key, guards: policy.Guards(policies, found.Described(), found.Described(), g.clock.Now())}
}

// judgeLent judges a foreign stamp on a workload that KICK never restarts. A wish for it would do nothing, so none is made.
func judgeLent(w write) verdict {
	deciding, guarded := policy.Strictest(w.runner.guards)
	decision := verdict{effect: warn, rule: ruleTemplateOnly}
	if guarded && deciding.Guard != v1alpha1.GuardOff {
		decision = judgeForeign(w, deciding)
	}
	if decision.effect == redirect {
		decision.effect = deny
	}
	decision.runner = w.runner.key
	return decision
}

// missedRunners names the workloads of a namespace that no policy manages, although the judged one selects the template that they run.
func missedRunners(ctx context.Context, scopes *facts.Scopes, judged policy.Policy, workloads []*workload.Workload) []string {
	byKey := make(map[workload.Key]*workload.Workload, len(workloads))
	for _, w := range workloads {
		byKey[w.Key] = w
	}
	var missed []string
	for _, w := range workloads {
		lender, has := w.Lender()
		if !has || byKey[lender] == nil || !judged.SelectsWorkload(byKey[lender].Described()) || judged.SelectsWorkload(w.Described()) {
			continue
		}
		others, err := scopes.Policies(ctx, lender.Namespace)
		others = slices.DeleteFunc(others, func(other policy.Policy) bool { return other.Name == judged.Name })
		if err == nil && !policy.ScopeOf(others, w.Described()).Managed() {
			missed = append(missed, fmt.Sprintf("%s (for %s)", w.Key.ID(), lender.ID()))
		}
	}
	return missed
}
