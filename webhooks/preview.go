package webhooks

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Advice returns the warnings that the webhook would give for a policy, without storing it. An invalid policy gets none. The
// reader serves policies and workloads; namespace is KICK's own.
func Advice(ctx context.Context, reader client.Reader, clock Clock, namespace string, judged *v1alpha1.KickPolicy) []string {
	parsed, faults := policy.Parse(judged)
	if len(faults) > 0 {
		return nil
	}
	validator := &kickPolicyValidator{
		cache: reader, workloads: &workload.Client{Cache: reader}, clock: clock, namespace: namespace,
	}
	return validator.advice(ctx, judged, parsed)
}
