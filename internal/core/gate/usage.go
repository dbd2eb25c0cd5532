package gate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// clusterPatience is the Patience of the cluster's limit. It lets another namespace begin its restart within a minute.
const clusterPatience = 30 * time.Second

// clusterPool has every restart.
var clusterPool = Pool{}

// Usage counts the running restarts against their concurrency limits.
//
// One rule keeps a namespace from blocking the others. Its restarts that make no progress count fully for the namespace itself. For other
// namespaces they count only up to an equal share of the limit, and never take the last place.
type Usage struct {
	// ClusterLimit is how many restarts may run in the cluster, zero for any number.
	ClusterLimit int

	running map[canary.ID]runningRestart
	pools   map[Pool]*poolUsage
}

type runningRestart struct {
	claim ConcurrencyClaim
	// idleFor is the time since the last progress.
	idleFor time.Duration
}

// poolUsage counts the restarts of one pool. The maps have no zero values.
type poolUsage struct {
	total int
	// all and idle count by namespace. An idle restart has made no progress for the patience of the pool.
	all, idle map[string]int
}

// Set counts the restart of a workload, in place of its earlier restart. idleFor is the time since the last progress.
func (u *Usage) Set(id canary.ID, claim ConcurrencyClaim, idleFor time.Duration) {
	u.Remove(id)
	if u.running == nil {
		u.running = map[canary.ID]runningRestart{}
		u.pools = map[Pool]*poolUsage{}
	}
	u.running[id] = runningRestart{claim, idleFor}
	u.count(u.running[id], 1)
}

// Remove stops counting the restart of a workload.
func (u *Usage) Remove(id canary.ID) {
	if restart, running := u.running[id]; running {
		delete(u.running, id)
		u.count(restart, -1)
	}
}

func (u *Usage) count(restart runningRestart, step int) {
	add := func(counts map[string]int) {
		counts[restart.claim.Namespace] += step
		if counts[restart.claim.Namespace] == 0 {
			delete(counts, restart.claim.Namespace)
		}
	}
	for _, limit := range u.limitsOf(restart.claim) {
		if u.pools[limit.Pool] == nil {
			u.pools[limit.Pool] = &poolUsage{all: map[string]int{}, idle: map[string]int{}}
		}
		pool := u.pools[limit.Pool]
		pool.total += step
		add(pool.all)
		if limit.Patience > 0 && restart.idleFor >= limit.Patience {
			add(pool.idle)
		}
		if pool.total == 0 {
			delete(u.pools, limit.Pool)
		}
	}
}

func (u *Usage) limitsOf(claim ConcurrencyClaim) []PoolLimit {
	return append(slices.Clip(claim.Limits), PoolLimit{Pool: clusterPool, Limit: u.ClusterLimit, Patience: clusterPatience})
}

// InNamespace counts the restarting workloads of a namespace.
func (u *Usage) InNamespace(namespace string) int {
	if cluster := u.pools[clusterPool]; cluster != nil {
		return cluster.all[namespace]
	}
	return 0
}

// Allows reports whether every limit of a claim has room for one more restart.
func (u *Usage) Allows(claim ConcurrencyClaim) bool {
	_, reached := u.reachedLimit(claim)
	return !reached
}

// DependsOnTime reports whether a claim may get its turn although no restart ends, because another namespace makes no progress.
func (u *Usage) DependsOnTime(claim ConcurrencyClaim) bool {
	return slices.ContainsFunc(u.limitsOf(claim), func(limit PoolLimit) bool { return limit.Limit > 0 && limit.Patience > 0 })
}

func (u *Usage) reachedLimit(claim ConcurrencyClaim) (PoolLimit, bool) {
	for _, limit := range u.limitsOf(claim) {
		if pool := u.pools[limit.Pool]; limit.Limit > 0 && pool != nil && pool.countFor(claim.Namespace, limit.Limit) >= limit.Limit {
			return limit, true
		}
	}
	return PoolLimit{}, false
}

// countFor counts the restarts that a namespace has to wait for.
func (p *poolUsage) countFor(namespace string, limit int) int {
	namespaces := len(p.all)
	if p.all[namespace] == 0 {
		namespaces++
	}
	share := (limit + namespaces - 1) / namespaces
	idleElsewhere := 0
	withinShares := 0
	for other, idle := range p.idle {
		if other != namespace {
			idleElsewhere += idle
			withinShares += min(idle, share)
		}
	}
	return p.total - idleElsewhere + min(withinShares, limit-1)
}

// LimitMessage describes the limit that blocks a restart, and is empty for none. It names the restarts that hold the limit. Those in other
// namespaces are only counted, unless the reader may know them.
func (u *Usage) LimitMessage(claim ConcurrencyClaim, nameOtherNamespaces bool) string {
	limit, reached := u.reachedLimit(claim)
	if !reached {
		return ""
	}
	name := "concurrency limit set by " + limit.Name
	if limit.Pool == clusterPool {
		name = fmt.Sprint("cluster-wide concurrency limit of ", limit.Limit)
	}
	var named []string
	unnamed := 0
	for id, restart := range u.running {
		inPool := func(other PoolLimit) bool { return other.Pool == limit.Pool }
		switch {
		case limit.Pool != clusterPool && !slices.ContainsFunc(restart.claim.Limits, inPool):
		case id.Namespace == claim.Namespace:
			named = append(named, id.String())
		case nameOtherNamespaces:
			named = append(named, id.Qualified())
		default:
			unnamed++
		}
	}
	var holders []string
	if len(named) > 0 {
		slices.Sort(named)
		holders = append(holders, textutil.JoinShort(named))
	}
	if unnamed > 0 {
		holders = append(holders, textutil.Plural(unnamed, "restart in another namespace", "restarts in other namespaces"))
	}
	return fmt.Sprintf("waiting for other restarts to finish: the %s is reached; at the last check it was held by %s",
		name, strings.Join(holders, ", and by "))
}
