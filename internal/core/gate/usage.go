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
	// Name completes the sentence "as many workloads are restarting as … permits".
	Name string
}

// Place is the place of a restart in a pool.
type Place struct {
	Pool
	// Limit is how many restarts of the pool this one tolerates, including itself. Zero is any number.
	Limit int
}

// Claim is what a restart counts against.
type Claim struct {
	Namespace string
	Places    []Place
	// Urgent puts the restart before the others that wait.
	Urgent bool
}

// ClaimOf counts a restart against its policies and its budgets. The workloads of one budget restart one at a time. A restart that
// need not respect a budget still counts for those that do.
func ClaimOf(namespace string, scope policy.Scope, budgets []disruption.Budget, override bool) Claim {
	claim := Claim{Namespace: namespace}
	for _, p := range scope.Policies {
		pool := Pool{Namespace: namespace, Name: "maxConcurrent of policy " + p.Name}
		if p.Cluster {
			pool.Namespace = ""
		}
		claim.Places = append(claim.Places, Place{pool, p.MaxConcurrent})
	}
	for _, budget := range budgets {
		place := Place{Pool: Pool{namespace, "the PodDisruptionBudget " + budget.Name}}
		if scope.RespectsBudgets() && !override {
			place.Limit = 1
		}
		claim.Places = append(claim.Places, place)
	}
	return claim
}

// Leading adds the places of a canary. Two workloads that decide at the same moment could otherwise each choose itself.
func (c Claim) Leading(leads []canary.Lead) Claim {
	for _, lead := range leads {
		pool := Pool{c.Namespace, "the number of canaries for " + lead.Source.String()}
		if lead.SharedBy != "" {
			pool = Pool{Name: pool.Name + " of " + lead.SharedBy}
		}
		c.Places = append(c.Places, Place{pool, lead.Places})
	}
	return c
}

// Equal reports whether two claims of a workload are the same.
func (c Claim) Equal(other Claim) bool {
	return c.Urgent == other.Urgent && slices.Equal(c.Places, other.Places)
}

// Usage counts the workloads that are restarting: in all, by namespace and by pool. The zero value counts none.
type Usage struct {
	total      int
	namespaces map[string]int
	pools      map[Pool]int
}

// Add counts a restart.
func (u *Usage) Add(claim Claim) {
	if u.namespaces == nil {
		u.namespaces, u.pools = map[string]int{}, map[Pool]int{}
	}
	u.total++
	u.namespaces[claim.Namespace]++
	for _, place := range claim.Places {
		u.pools[place.Pool]++
	}
}

// Total counts all restarting workloads.
func (u *Usage) Total() int { return u.total }

// Of counts the restarting workloads of a namespace.
func (u *Usage) Of(namespace string) int { return u.namespaces[namespace] }

// Reached names a pool of the claim that permits no further restart, empty for none.
func (u *Usage) Reached(claim Claim) string {
	for _, place := range claim.Places {
		if place.Limit > 0 && u.pools[place.Pool] >= place.Limit {
			return place.Name
		}
	}
	return ""
}

// Full describes the limit that blocks a restart, empty for none. A cluster limit of zero is no limit.
func (u *Usage) Full(claim Claim, cluster int) string {
	if pool := u.Reached(claim); pool != "" {
		return fmt.Sprintf("waiting for other restarts to finish: the concurrency limit set by %s is reached", pool)
	}
	if cluster > 0 && u.total >= cluster {
		return fmt.Sprintf("waiting for other restarts to finish: the cluster-wide concurrency limit of %d is reached", cluster)
	}
	return ""
}
