package histories

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"
)

// This file simulates the network between a manager and the API server.

var errNetwork = errors.New("the connection was reset")

// callFaults says which API calls of the managers fail.
type callFaults struct {
	// failOneIn is how seldom any call fails, zero for never.
	failOneIn int
	// deniesRestarts makes the API server deny the patch of a restart, and deniesLedger each write of a ledger.
	deniesRestarts, deniesLedger bool
	// losesRestarts makes the patch of a restart fail on its way, and losesSourceReads each read of a Secret.
	losesRestarts, losesSourceReads bool
	// losesRestartAnswers is true if restarts arrive, and their answers do not.
	losesRestartAnswers bool
}

// overNetwork serves a call. One in failOneIn calls is lost, either on its way or with its answer.
func (c *kickCluster) overNetwork(serve func() error) error {
	if c.failOneIn == 0 || c.random.IntN(c.failOneIn) > 0 {
		return serve()
	}
	if c.random.IntN(2) == 0 {
		c.logf("a call loses its answer: %v", serve())
	}
	return errNetwork
}

// breakWatches drops the events of the manager's watches for a while. Then they list again, which shows only the last state of each object.
func (m *manager) breakWatches(length time.Duration) {
	if m.missed != nil {
		return
	}
	m.c.logf("the watches of %s break for %s", m, length)
	m.missed = map[address]bool{}
	m.after(length, func() {
		missed := slices.SortedFunc(maps.Keys(m.missed), func(a, b address) int {
			return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name))
		})
		m.missed = nil
		for _, at := range missed {
			m.watch(at, m.c.objects[at])
		}
	})
}
