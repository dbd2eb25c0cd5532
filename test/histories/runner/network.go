package runner

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/test/histories/simulator"
)

// This file simulates the network between a manager and the API server.

var errNetwork = errors.New("the connection was reset")

// callFaults says which API calls of the managers fail.
type callFaults struct {
	// FailOneIn is how seldom any call fails, zero for never.
	FailOneIn int
	// DeniesRestarts makes the API server deny the patch of a restart, and DeniesLedger each write of a ledger.
	DeniesRestarts, DeniesLedger bool
	// LosesRestarts makes the patch of a restart fail on its way, and LosesSourceReads each read of a Secret.
	LosesRestarts, LosesSourceReads bool
	// LosesRestartAnswers is true if restarts arrive, and their answers do not.
	LosesRestartAnswers bool
}

// overNetwork serves a call. One in FailOneIn calls is lost, either on its way or with its answer.
func (c *Cluster) overNetwork(serve func() error) error {
	if c.FailOneIn == 0 || c.Random.IntN(c.FailOneIn) > 0 {
		return serve()
	}
	if c.Random.IntN(2) == 0 {
		c.Logf("a call loses its answer: %v", serve())
	}
	return errNetwork
}

// BreakWatches drops the events of the manager's watches for a while. Then they list again, which shows only the last state of each object.
func (m *Manager) BreakWatches(length time.Duration) {
	if m.missed != nil {
		return
	}
	m.c.Logf("the watches of %s break for %s", m, length)
	m.missed = map[simulator.Address]bool{}
	m.after(length, func() {
		missed := slices.SortedFunc(maps.Keys(m.missed), func(a, b simulator.Address) int {
			return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
		})
		m.missed = nil
		for _, at := range missed {
			m.watch(at, m.c.Objects[at], true)
		}
	})
}
