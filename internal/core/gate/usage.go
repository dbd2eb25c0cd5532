package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// reserveFactor keeps places of the cluster's limit free for other namespaces. A namespace starts a restart only while it runs fewer than
// this many times the free places. Alone in the cluster, it gets 40 of 50 places, and 4 of 4.
const reserveFactor = 4

// clusterPool has every restart.
var clusterPool = Pool{}

// Usage counts the running restarts against their concurrency limits.
type Usage struct {
	// ClusterLimit is how many restarts may run in the cluster, zero for any number.
	ClusterLimit int

	running map[canary.ID]ConcurrencyClaim
	// The counts have no zero values.
	inPool      map[Pool]int
	inNamespace map[string]int
	standing    map[namespaceInPool]int
}

// namespaceInPool is the key of the restarts at a standstill, which count only for their own namespace.
type namespaceInPool struct {
	namespace string
	pool      Pool
}

// Set counts the restart of a workload, in place of its earlier restart.
func (u *Usage) Set(id canary.ID, claim ConcurrencyClaim) {
	u.Remove(id)
	if u.running == nil {
		u.running = map[canary.ID]ConcurrencyClaim{}
		u.inPool = map[Pool]int{}
		u.inNamespace = map[string]int{}
		u.standing = map[namespaceInPool]int{}
	}
	u.running[id] = claim
	u.count(claim, 1)
}

// Remove stops counting the restart of a workload.
func (u *Usage) Remove(id canary.ID) {
	if claim, running := u.running[id]; running {
		delete(u.running, id)
		u.count(claim, -1)
	}
}

func (u *Usage) count(claim ConcurrencyClaim, step int) {
	addTo(u.inNamespace, claim.Namespace, step)
	for _, limit := range u.limitsOf(claim) {
		if claim.Standstill {
			addTo(u.standing, namespaceInPool{claim.Namespace, limit.Pool}, step)
		} else {
			addTo(u.inPool, limit.Pool, step)
		}
	}
}

func addTo[K comparable](counts map[K]int, key K, step int) {
	if counts[key] += step; counts[key] == 0 {
		delete(counts, key)
	}
}

func (u *Usage) limitsOf(claim ConcurrencyClaim) []PoolLimit {
	return append(slices.Clip(claim.Limits), PoolLimit{Pool: clusterPool, Limit: u.ClusterLimit})
}

// InNamespace counts the restarting workloads of a namespace.
func (u *Usage) InNamespace(namespace string) int { return u.inNamespace[namespace] }

// Allows reports whether every limit of a claim allows one more restart.
func (u *Usage) Allows(claim ConcurrencyClaim) bool {
	_, _, reached := u.reachedLimit(claim)
	return !reached
}

// reachedLimit returns the limit that blocks a claim, and whether its free places are reserved for other namespaces.
func (u *Usage) reachedLimit(claim ConcurrencyClaim) (limit PoolLimit, byReserve, reached bool) {
	for _, limit := range u.limitsOf(claim) {
		free := limit.Limit - u.inPool[limit.Pool] - u.standing[namespaceInPool{claim.Namespace, limit.Pool}]
		onlyReserveLeft := limit.Pool == clusterPool && !claim.KeepsPlace && u.InNamespace(claim.Namespace) >= reserveFactor*free
		if full := free <= 0 || onlyReserveLeft; full && limit.Limit > 0 {
			return limit, free > 0, true
		}
	}
	return PoolLimit{}, false, false
}

// LimitMessage describes the limit that blocks a restart, and is empty for none. It names the restarts that hold the limit. Those in other
// namespaces are only counted, unless the reader may know them.
func (u *Usage) LimitMessage(claim ConcurrencyClaim, nameOtherNamespaces bool) string {
	limit, byReserve, reached := u.reachedLimit(claim)
	if !reached {
		return ""
	}
	name := "concurrency limit set by " + limit.Name
	if limit.Pool == clusterPool {
		name = fmt.Sprint("cluster-wide concurrency limit of ", limit.Limit)
	}
	if byReserve {
		name = "namespace's share of the " + name
	}
	var named []string
	unnamed := 0
	for id, other := range u.running {
		inPool := func(l PoolLimit) bool { return l.Pool == limit.Pool }
		switch {
		case limit.Pool != clusterPool && !slices.ContainsFunc(other.Limits, inPool):
		case other.Standstill && id.Namespace != claim.Namespace:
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
	return fmt.Sprintf("waiting for other restarts to finish: the %s is reached, and at the last check it was held by %s",
		name, strings.Join(holders, ", and by "))
}
