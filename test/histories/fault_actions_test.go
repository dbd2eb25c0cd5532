package histories

import (
	"time"

	"pgregory.net/rapid"
)

// atCall returns a hook that acts at its nth call.
func atCall(n int, do func()) func() {
	return func() {
		n--
		if n == 0 {
			do()
		}
	}
}

// delayWrite delays one of the next writes of a manager on its way to the API server.
func (a *actor) delayWrite(t *rapid.T) func() {
	writes := rapid.IntRange(1, 4).Draw(t, "writes")
	delay := millis(t, "delay", 30, 1500, 25000)
	return func() {
		if len(a.c.managers) > 0 {
			leader := a.c.managers[0]
			leader.beforeWrite = atCall(writes, func() {
				a.oracle.logf("a write of %s takes %s", leader, delay)
				leader.stall(delay)
			})
		}
	}
}

// betweenWrites runs another action between two writes of the manager.
func (a *actor) betweenWrites(t *rapid.T) func() {
	writes := rapid.IntRange(1, 4).Draw(t, "writes")
	event := oneOf(t, "event", a.concurrentActions()...)(t)
	return func() {
		for _, leader := range a.c.managers {
			leader.beforeWrite = atCall(writes, event)
		}
	}
}

// kill stops a manager now or before one of its next writes, and starts a successor. The ledger may be lost in between.
func (a *actor) kill(t *rapid.T) func() {
	writes := rapid.IntRange(0, 5).Draw(t, "writes")
	down := time.Duration(oneOf(t, "down", 0, 3, 45, 1200)) * time.Second
	latency := drawLatency(t)
	skew := drawSkew(t)
	loss := oneIn(t, "ledger is lost", 10)
	return func() {
		if len(a.c.managers) == 0 {
			return
		}
		leader := a.c.managers[0]
		die := func() {
			leader.stop()
			a.c.after(down, func() {
				if loss && len(a.c.managers) == 0 {
					a.c.loseLedger()
				}
				a.c.startManager(latency, skew)
			})
		}
		if writes > 0 {
			leader.beforeWrite = atCall(writes, die)
			return
		}
		die()
	}
}

// secondLeader starts a second leader, or stops the older of two.
func (a *actor) secondLeader(t *rapid.T) func() {
	latency := drawLatency(t)
	skew := drawSkew(t)
	return func() {
		switch {
		case len(a.c.managers) == 1:
			a.c.startManager(latency, skew)
		case len(a.c.managers) > 1:
			a.c.managers[0].stop()
		}
	}
}

// skewClock sets the clock skew of the managers, and the latency of their watches.
func (a *actor) skewClock(t *rapid.T) func() {
	latency := drawLatency(t)
	skew := drawSkew(t)
	return func() {
		for _, leader := range a.c.managers {
			a.c.noteEvent(leader.stepTimeout() + time.Minute) // A waiting request checks the time once a minute.
			leader.latency = latency
			leader.skew = skew
			a.oracle.logf("%s has latency %s, skew %s", leader, latency, skew)
		}
	}
}
