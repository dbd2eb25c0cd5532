//go:build cluster

package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// replicaGroup is a set of replicas with one leader. Like a kubelet, it restarts a replica that exits: on a slow machine a
// leader may lose its lease at any time.
type replicaGroup struct {
	replicas []*Manager

	mu sync.Mutex
	// since is the length of each log when its process was started.
	since map[*Manager]int64
	// failing are the replicas that are not to be started again for now.
	failing map[*Manager]bool
}

func newReplicaGroup(t *testing.T, size int) *replicaGroup {
	t.Helper()
	q := &replicaGroup{since: map[*Manager]int64{}, failing: map[*Manager]bool{}}
	for i := range size {
		m := prepare(t, token, fmt.Sprint("replica-", i))
		q.since[m] = m.LogSize() // With -count there is one of an earlier round.
		must(t, m.Start())
		q.replicas = append(q.replicas, m)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var kept sync.WaitGroup
	kept.Go(func() {
		for ctx.Err() == nil {
			q.restartExited()
			time.Sleep(time.Second)
		}
	})
	t.Cleanup(func() { cancel(); kept.Wait() })
	return q
}

// restartExited restarts the replicas that have exited, unless the test wants them down.
func (g *replicaGroup) restartExited() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, m := range g.replicas {
		if !m.Running() && !g.failing[m] {
			g.since[m] = m.LogSize()
			_ = m.Start() // The next round tries again.
		}
	}
}

// fail says whether a replica is to stay down once it has ended.
func (g *replicaGroup) fail(m *Manager, fails bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failing[m] = fails
}

// A replica logs these messages about its leadership.
const (
	leadTaken = "Successfully acquired lease"
	leadLost  = "lost the leader election; restarting the manager"
)

// leads reports whether a replica has taken the lead and not lost it since, since its process last started.
func (g *replicaGroup) leads(m *Manager) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	log := m.Logged(g.since[m])
	return m.Running() && strings.LastIndex(log, leadTaken) > strings.LastIndex(log, leadLost)
}

// leader waits for a replica other than the given one to lead.
func (g *replicaGroup) leader(t *testing.T, except *Manager) *Manager {
	t.Helper()
	var leader *Manager
	eventually(t, func() error {
		for _, m := range g.replicas {
			if m != except && g.leads(m) {
				leader = m
				return nil
			}
		}
		return errors.New("no replica leads")
	})
	return leader
}

// waitForStandby waits until a former leader is a candidate again.
func (g *replicaGroup) waitForStandby(t *testing.T, m *Manager) {
	t.Helper()
	eventually(t, func() error {
		if g.leads(m) {
			return errors.New("the former leader goes on")
		}
		return m.Ready(t.Context())
	})
	if !m.Running() {
		t.Error("the process of the former leader has ended")
	}
}

// wrote lists a manager's writes, except leases and events. A short run leaves out those that the API server refused, because a leader can
// be paused just as it sends a write.
func wrote(exchanges []Exchange) []string {
	var writes []string
	for _, e := range exchanges {
		write := slices.Contains([]string{"create", "update", "patch", "delete"}, e.Verb)
		counts := e.Code < 300 || !testing.Short()
		if write && counts && e.Resource != "leases" && e.Resource != "events" {
			writes = append(writes, e.String())
		}
	}
	return writes
}

// leaseOutage is longer than a lease lasts.
const leaseOutage = 40 * time.Second

func TestALeaderThatFails(t *testing.T) {
	sizes := []int{3}
	if full() {
		sizes = []int{2, 3}
	}
	for _, size := range sizes {
		t.Run(fmt.Sprint(size, " replicas"), func(t *testing.T) {
			q := newReplicaGroup(t, size)
			q.leader(t, nil)
			f := newFleet(t, 10)
			fails := map[string]struct{ begin, end func(*Manager) }{
				"killed": {(*Manager).Kill, func(m *Manager) { q.fail(m, false) }},
				"stopped for longer than its lease": {
					func(m *Manager) { _ = m.Signal(syscall.SIGSTOP) },
					func(m *Manager) { _ = m.Signal(syscall.SIGCONT) },
				},
				"parted from the API server": {
					func(m *Manager) { m.Proxy.Partition() },
					func(m *Manager) { m.Proxy.Heal() },
				},
			}
			for name, fail := range fails {
				if testing.Short() && name == "parted from the API server" {
					continue
				}
				t.Run(name, func(t *testing.T) {
					old := q.leader(t, nil)
					began := time.Now()
					q.fail(old, true)
					fail.begin(old)
					f.change(t, f.names...)
					q.leader(t, old)
					f.check(t)
					eventually(t, func() error {
						if left := leaseOutage - time.Since(began); left > 0 && name != "killed" {
							return fmt.Errorf("the fault is to last for another %s", left)
						}
						return nil
					})
					old.Proxy.Record()
					fail.end(old)
					q.waitForStandby(t, old)
					if writes := wrote(old.Proxy.Recorded()); len(writes) > 0 {
						t.Errorf("the former leader wrote %v", writes)
					}
					q.fail(old, false)
					f.change(t, f.names[0])
					f.check(t)
				})
			}
		})
	}
}

// The leader gives up after its renewals have failed. If it stalls before it has released the Lease, that Lease is no longer its own.
func TestAFormerLeaderLeavesTheLeaseOfItsSuccessorAlone(t *testing.T) {
	q := newReplicaGroup(t, 2)
	old := q.leader(t, nil)
	q.fail(old, true)
	renewal := Call{Verb: "update", Resource: "leases"}
	refusal := old.Proxy.Arm(&Injection{At: Nth{Call: renewal, N: 1}, Fault: Fail500, Always: true})
	awaitFired(t, refusal)
	must(t, old.Signal(syscall.SIGSTOP))
	q.leader(t, old)
	old.Proxy.Disarm(refusal)
	old.Proxy.Record()
	must(t, old.Signal(syscall.SIGCONT))
	q.waitForStandby(t, old)
	if slices.ContainsFunc(old.Proxy.Recorded(), func(e Exchange) bool { return e.Is(renewal) && e.Code == http.StatusOK }) {
		t.Error("the former leader has written the Lease")
	}
}

// The only replica must not exit: no other replica takes over, and the kubelet's back-off would keep it down.
func TestTheOnlyReplicaAwaitsTheAPIServer(t *testing.T) {
	m := prepare(t, token, "manager")
	awaits := func(since int64) {
		t.Helper()
		eventually(t, func() error {
			if !strings.Contains(m.Logged(since), "waiting for the API server") {
				return errors.New("it does not say that it waits")
			}
			return m.Alive(t.Context())
		})
		if m.Ready(t.Context()) == nil {
			t.Error("it is ready without an API server")
		}
	}
	begin := m.LogSize()
	m.Proxy.Partition()
	must(t, m.Start())
	awaits(begin)
	m.Proxy.Heal()
	f := newFleet(t, 2)
	ready(t, m)

	begin = m.LogSize()
	m.Proxy.Partition()
	f.change(t, f.names...)
	awaits(begin)
	if !strings.Contains(m.Logged(begin), leadLost) {
		t.Error("it has kept the lead")
	}
	m.Proxy.Heal()
	f.check(t)
	ready(t, m)
	f.change(t, f.names[0])
	f.check(t)
	if !m.Running() {
		t.Error("the process has ended")
	}
}

// The leader is paused with a write on the wire. Another replica takes over and does the work. Then the old write arrives.
func TestAWriteOfAFormerLeaderArrivesLate(t *testing.T) {
	q := newReplicaGroup(t, 2)
	q.leader(t, nil)
	for _, call := range []Call{
		{Verb: "patch", Resource: "deployments"},
		{Verb: "update", Resource: "kickrequests/status"},
		{Verb: "update", Resource: ledgers},
	} {
		t.Run(call.String(), func(t *testing.T) {
			f := newFleet(t, 1)
			old := q.leader(t, nil)
			call.AboutNamespace = f.namespace
			injection := old.Proxy.Arm(&Injection{At: Nth{Call: call, N: 1}, Fault: Hold, Release: make(chan struct{})})
			f.change(t, f.names...)
			awaitFired(t, injection)
			q.fail(old, true)
			must(t, old.Signal(syscall.SIGSTOP))
			q.leader(t, old)
			f.check(t)
			old.Proxy.Record()
			close(injection.Release)
			eventually(t, func() error {
				if len(old.Proxy.Recorded()) == 0 {
					old.Proxy.Record()
					return errors.New("the late write is not answered yet")
				}
				return nil
			})
			old.Proxy.Disarm(injection)
			must(t, old.Signal(syscall.SIGCONT))
			q.waitForStandby(t, old)
			q.fail(old, false)
			f.check(t)
			f.change(t, f.names...)
			f.check(t)
		})
	}
}

// A former leader remembers a restart that it could not write. It must drop that restart once another replica has advanced the request.
func TestARestartOnRecordIsNotWrittenOnceTheRequestHasMovedOn(t *testing.T) {
	m := startSingleManager(t)
	f := newFleet(t, 1)
	stamp := Call{Verb: "patch", Resource: "deployments", AboutNamespace: f.namespace}
	record := Call{Verb: "update", Resource: "kickrequests/status", AboutNamespace: f.namespace}
	fails := m.Proxy.Arm(&Injection{At: Nth{Call: stamp, N: 1}, Fault: Fail500, Always: true})
	f.change(t, f.names...)
	awaitFired(t, fails)

	m.Proxy.Mute("kickrequests")
	present, err := requestOf(t.Context(), f.namespace, f.names[0])
	must(t, err)
	present.Annotations = map[string]string{"moved": "on"}
	must(t, k8s.Update(t.Context(), present))
	triesAgain := func() error {
		exchanges := m.Proxy.Recorded()
		m.Proxy.Record()
		for _, e := range exchanges {
			switch {
			case e.Is(record) && e.Code == http.StatusConflict:
				return nil
			case e.Is(stamp) && e.Code == http.StatusOK:
				t.Fatal("the restart was written by a replica that was left behind")
			}
		}
		return errors.New("the restart was not tried again")
	}
	// An attempt that stored its status before the request moved on may still write its restart. The first conflict shows that the attempt
	// has ended.
	m.Proxy.Record()
	eventually(t, triesAgain)
	m.Proxy.Disarm(fails)
	eventually(t, triesAgain)
	m.Proxy.Mute("")
	f.check(t)
}
