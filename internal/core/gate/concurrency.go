package gate

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/policy"
)

// DefaultClusterLimit is the default of --max-concurrent-restarts.
const DefaultClusterLimit = 50

// Pool is a group of workloads whose restarts are counted together.
type Pool struct {
	// Namespace is empty for a pool that spans namespaces.
	Namespace string
	// Name is what sets the limit. It completes the message "the concurrency limit set by … is reached".
	Name string
}

// PoolLimit is the concurrency limit that applies to a restart in a pool.
type PoolLimit struct {
	Pool
	// Limit is the most restarts that may run in the pool at once, including this restart. Zero means no limit.
	Limit int
}

// ConcurrencyClaim lists the concurrency limits that a restart counts against.
type ConcurrencyClaim struct {
	Namespace string
	Limits    []PoolLimit
	// Urgent puts the restart ahead of the other waiting restarts.
	Urgent bool
}

// NewConcurrencyClaim counts a restart against its policies and its PodDisruptionBudgets. The workloads of one budget restart one at a
// time. A restart that may ignore a budget still counts against the restarts that respect it.
func NewConcurrencyClaim(namespace string, effective policy.Effective, budgets []disruption.Budget, override bool) ConcurrencyClaim {
	claim := ConcurrencyClaim{Namespace: namespace}
	for _, p := range effective.Policies {
		pool := Pool{Namespace: namespace, Name: "maxConcurrent of policy " + p.Name}
		if p.Cluster {
			pool.Namespace = ""
		}
		claim.Limits = append(claim.Limits, PoolLimit{pool, p.MaxConcurrent})
	}
	for _, budget := range budgets {
		limit := PoolLimit{Pool: Pool{namespace, "the PodDisruptionBudget " + budget.Name}}
		if effective.RespectsBudgets() && !override {
			limit.Limit = 1
		}
		claim.Limits = append(claim.Limits, limit)
	}
	return claim
}

// WithCanaryLimits adds a limit on the number of canaries for each change. Without it, two workloads that are reconciled at the same
// moment could each choose itself as the canary.
func (c ConcurrencyClaim) WithCanaryLimits(roles []canary.Role) ConcurrencyClaim {
	for _, role := range roles {
		pool := Pool{c.Namespace, "the number of canaries for " + role.Source.String()}
		if role.SharedBy != "" {
			pool = Pool{Name: pool.Name + " of " + role.SharedBy}
		}
		c.Limits = append(c.Limits, PoolLimit{pool, role.NotStarted})
	}
	return c
}

// Equal reports whether two claims of a workload are the same.
func (c ConcurrencyClaim) Equal(other ConcurrencyClaim) bool {
	return c.Urgent == other.Urgent && slices.Equal(c.Limits, other.Limits)
}

// Usage counts the workloads that are restarting: in total, by namespace and by pool. The zero value counts none.
type Usage struct {
	total      int
	namespaces map[string]int
	pools      map[Pool]int
}

// Add counts a restart.
func (u *Usage) Add(claim ConcurrencyClaim) {
	if u.namespaces == nil {
		u.namespaces = map[string]int{}
		u.pools = map[Pool]int{}
	}
	u.total++
	u.namespaces[claim.Namespace]++
	for _, limit := range claim.Limits {
		u.pools[limit.Pool]++
	}
}

// Total counts all restarting workloads.
func (u *Usage) Total() int { return u.total }

// InNamespace counts the restarting workloads of a namespace.
func (u *Usage) InNamespace(namespace string) int { return u.namespaces[namespace] }

// FullPool names a pool of the claim that permits no further restart, empty for none.
func (u *Usage) FullPool(claim ConcurrencyClaim) string {
	for _, limit := range claim.Limits {
		if limit.Limit > 0 && u.pools[limit.Pool] >= limit.Limit {
			return limit.Name
		}
	}
	return ""
}

// LimitMessage describes the limit that blocks a restart, empty for none. A cluster limit of zero is no limit.
func (u *Usage) LimitMessage(claim ConcurrencyClaim, cluster int) string {
	if pool := u.FullPool(claim); pool != "" {
		return fmt.Sprintf("waiting for other restarts to finish: the concurrency limit set by %s is reached", pool)
	}
	if cluster > 0 && u.total >= cluster {
		return fmt.Sprintf("waiting for other restarts to finish: the cluster-wide concurrency limit of %d is reached", cluster)
	}
	return ""
}
