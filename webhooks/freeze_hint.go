package webhooks

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
)

// freezeHint names the freeze that a requested restart would wait for, and the command for an emergency. It is empty without a freeze.
func (g *guard) freezeHint(ctx context.Context, request admission.Request) string {
	// The webhook has just read the policies and decoded the object without an error.
	policies, _ := g.resolver.Policies(ctx, request.Namespace)
	updated, _ := decodePartialWorkload(request.Object, request.Kind.Kind)
	effective := policy.EffectiveFor(policies, updated.policyWorkload())
	freeze := effective.FreezeAt(g.clock.Now())
	if freeze == nil {
		return ""
	}
	emergency := gate.UnseenInput(effective, targetOf(workloadKey(request)), nil).FreezeAdvice(freeze, nil)
	return freeze.Cause + ", so the restart has to wait; " + emergency.String()
}
