package histories

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kick-dev/kick/controllers"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	sources "github.com/kick-dev/kick/internal/cluster/source"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
)

const (
	// flushDelay is the time from a reconcile of a source to the flush of the ledger.
	flushDelay = 3 * time.Second
	// maxReconciles is how many reconciles may run at one point in virtual time. More mean a busy loop.
	maxReconciles = 500
)

// quietCtx is the context of all calls. It discards the log.
var quietCtx = logr.NewContext(context.Background(), logr.Discard())

// manager is one KICK process. It gives the real controllers what controller-runtime gives them: caches, watches and queues.
type manager struct {
	c         *kickCluster
	name      string
	startedAt time.Time
	stopped   bool
	// latency is the delay of the manager's watches. lastEventAt is when each watch delivers its last event.
	latency     time.Duration
	lastEventAt map[string]time.Time
	// missed holds the objects that were written while the watches are broken. It is nil while they work.
	missed map[address]bool
	// podWatches holds what the manager does when a Pod is gone.
	podWatches map[*pod]func()
	// skew is the error of the manager's wall clock. clock corrects it from the responses of the API server.
	skew  time.Duration
	clock *servertime.Clock

	cache    store
	owners   map[workloadKey]fluxState
	ledger   *ledger.Store
	changes  *loop[sources.Key]
	restarts *loop[workloads.Key]

	// due holds the queued jobs by name, and timers the time at which others will be queued.
	due    map[string]func()
	timers map[string]time.Time
	// working is true until no job is due. The worker hands control back to the event queue through yield.
	working bool
	yield   chan struct{}

	// sendMutex serializes the reads that one reconcile makes concurrently.
	sendMutex               sync.Mutex
	beforeRead, beforeWrite func()
}

func (m *manager) String() string { return "manager " + m.name }

// startManager starts a manager that believes it is the leader.
func (c *kickCluster) startManager(latency, skew time.Duration) *manager {
	m := &manager{
		c: c, name: c.nextID(), startedAt: c.now, latency: latency, skew: skew, lastEventAt: map[string]time.Time{},
		cache: store{}, owners: maps.Clone(c.owners), due: map[string]func(){}, timers: map[string]time.Time{}, yield: make(chan struct{}),
		podWatches: map[*pod]func(){},
	}
	c.logf("%s starts, latency %s, skew %s", m, latency, skew)
	c.trace.delayed(latency)
	c.managers = append(c.managers, m)
	m.clock = servertime.New(virtualClock{now: func() time.Time { return c.now.Add(m.skew) }})
	m.clock.SetProbe(func(context.Context) error { return m.send(nil, func() error { return nil }) })
	m.syncClock()
	kick := controllers.New(controllers.Cluster{
		Client: writer{m: m}, Live: reader{m}, Recorder: c, Registry: prometheus.NewRegistry(), Owners: flux{m}, Budgets: c, PodWatcher: m,
		Clock:        virtualClock{now: func() time.Time { return c.now }, after: m.after}, // A monotonic clock has no skew.
		ArgoRollouts: argoRolloutCache{m.cache},
	}, controllers.Options{
		Namespace: kickNamespace, Sources: m.cache, RequestTTL: c.ttl, HistoryTTL: c.historyTTL, Workers: 1, Clock: m.clock,
		Workloads: workloadCache{m.cache}, WithoutSecrets: c.withoutSecrets, MaxConcurrentRestarts: c.restartLimit,
	})
	for at, object := range c.objects {
		m.cache[at] = slim(object)
	}
	kick.BecomeLeader()
	m.ledger = kick.Ledger
	m.changes = startLoop(m, kick.Changes)
	m.restarts = startLoop(m, kick.Restarts)
	m.changes.done = func() { m.queueAfter(flushDelay, "flush", m.flush) }
	return m
}

// stop kills a manager. Its further requests fail.
func (m *manager) stop() {
	m.stopped = true
	m.c.logf("%s stops", m)
	m.c.managers = slices.DeleteFunc(m.c.managers, func(other *manager) bool { return other == m })
}

func (m *manager) flush() {
	if m.ledger.Flush(quietCtx) != nil {
		m.queueAfter(flushDelay, "flush", m.flush)
	}
}

// after runs an event later, unless the manager has stopped by then.
func (m *manager) after(d time.Duration, do func()) {
	m.c.after(d, func() {
		if !m.stopped {
			do()
		}
	})
}

// queue makes a job due. Like the priority queue of controller-runtime, it cancels the timer of the job.
func (m *manager) queue(name string, job func()) {
	m.due[name] = job
	delete(m.timers, name)
	if !m.working {
		m.working = true
		m.after(0, func() {
			runOnWorker(m.work)
			<-m.yield
		})
	}
}

// queueAfter makes a job due later. The earliest of several times counts.
func (m *manager) queueAfter(d time.Duration, name string, job func()) {
	if d == 0 {
		m.queue(name, job)
		return
	}
	at := m.c.now.Add(d)
	earlier, waits := m.timers[name]
	dueEarlier := waits && !earlier.After(at)
	if m.due[name] != nil || dueEarlier {
		return
	}
	m.timers[name] = at
	m.after(d, func() {
		if m.timers[name].Equal(at) {
			m.queue(name, job)
		}
	})
}

// idleWorkers passes a job to a goroutine that has finished its last one. A new goroutine would have to grow its stack again.
var idleWorkers = make(chan func())

func runOnWorker(job func()) {
	select {
	case idleWorkers <- job:
	default:
		go func() {
			for ; ; job = <-idleWorkers {
				job()
			}
		}()
	}
}

// work runs the due jobs in random order. It has a goroutine of its own so that a request can stall.
func (m *manager) work() {
	for len(m.due) > 0 && !m.stopped {
		if m.c.countReconcile() > maxReconciles {
			if lag := m.c.lagOfLeaders(); lag > 0 { // Real API calls would have taken that time.
				m.stall(lag)
				continue
			}
			m.c.fail("%s reconciles without a pause", m)
			break
		}
		name := slices.Sorted(maps.Keys(m.due))[m.c.random.IntN(len(m.due))]
		job := m.due[name]
		delete(m.due, name)
		job()
	}
	m.working = false
	m.yield <- struct{}{}
}

// countReconcile counts a job, and returns the number of jobs at this point in virtual time.
func (c *kickCluster) countReconcile() int {
	if !c.now.Equal(c.reconcilesAt) {
		c.reconcilesAt = c.now
		c.reconciles = 0
	}
	c.reconciles++
	return c.reconciles
}

// lagOfLeaders is how long the watches of two leaders need to show the same cluster, zero for one leader. Until then, each leader may
// correct the status that the other has written.
func (c *kickCluster) lagOfLeaders() time.Duration {
	if len(c.managers) < 2 {
		return 0
	}
	caughtUpAt := c.now
	for _, m := range c.managers {
		for _, at := range m.lastEventAt {
			caughtUpAt = latest(caughtUpAt, at)
		}
	}
	return caughtUpAt.Sub(c.now)
}

// stall delays the manager's current API call. The rest of the cluster continues, and so do the manager's watches.
func (m *manager) stall(d time.Duration) {
	resume := make(chan struct{})
	m.c.trace.delayed(m.latency + d)
	m.c.after(d, func() {
		close(resume)
		<-m.yield
	})
	m.yield <- struct{}{}
	<-resume
}
