package facts

import (
	"cmp"
	"context"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// ManagedCheck says for many workloads whether a policy manages them. It reads the policies of each namespace once.
type ManagedCheck struct {
	resolver *Resolver
	policies map[string][]policy.Policy
	// Err is the first failed read. The workloads of that namespace count as not managed.
	Err error
}

// NewManagedCheck returns a check for one operation.
func (r *Resolver) NewManagedCheck() *ManagedCheck {
	return &ManagedCheck{resolver: r, policies: map[string][]policy.Policy{}}
}

// Manages reports whether a policy manages the workload.
func (m *ManagedCheck) Manages(ctx context.Context, w *workload.Workload) bool {
	policies, read := m.policies[w.Key.Namespace]
	if !read {
		var err error
		policies, err = m.resolver.Policies(ctx, w.Key.Namespace)
		m.policies[w.Key.Namespace] = policies
		m.Err = cmp.Or(m.Err, err)
	}
	return len(policies) > 0 && policy.EffectiveFor(policies, w.ForPolicy()).Managed()
}
