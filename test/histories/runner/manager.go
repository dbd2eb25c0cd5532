package runner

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
	"github.com/kick-dev/kick/test/histories/simulator"
)

const (
	// flushDelay is the time from a reconcile of a source to the flush of the ledger.
	flushDelay = 3 * time.Second
	// maxReconciles is how many reconciles may run at one point in virtual time. More mean a busy loop.
	maxReconciles = 500
)

// QuietContext is the context of all calls. It discards the log.
var QuietContext = logr.NewContext(context.Background(), logr.Discard())

// Manager is one KICK process. It gives the real controllers what controller-runtime gives them: caches, watches and queues.
type Manager struct {
	c         *Cluster
	name      string
	startedAt time.Time
	Stopped   bool
	// latency is the delay of the manager's watches. LastEventAt is when each watch delivers its last event.
	latency     time.Duration
	LastEventAt map[string]time.Time
	// missed holds the objects that were written while the watches are broken. It is nil while they work.
	missed map[simulator.Address]bool
	// podWatches holds what the manager does when a Pod is gone.
	podWatches map[*simulator.Pod]func()
	// Skew is the error of the manager's wall clock. clock corrects it from the responses of the API server.
	Skew  time.Duration
	clock *servertime.Clock

	cache    simulator.Store
	owners   map[simulator.WorkloadKey]simulator.FluxState
	registry *prometheus.Registry
	Ledger   *ledger.Store
	Changes  *loop[sources.Key]
	Restarts *loop[workloads.Key]

	// due holds the queued jobs by name, and timers the time at which others will be queued.
	due    map[string]func()
	timers map[string]time.Time
	// working is true until no job is due. The worker hands control back to the event queue through yield.
	working bool
	yield   chan struct{}
	// scraping is true during a scrape. Its reads meet no random fault, so that a history is the same without it.
	scraping    bool
	ScrapeReads int
	ScrapesFail bool

	// sendMutex serializes the reads that one reconcile makes concurrently.
	sendMutex               sync.Mutex
	BeforeRead, BeforeWrite func()
}

func (m *Manager) String() string { return "manager " + m.name }

// StartManager starts a manager that believes it is the leader.
func (c *Cluster) StartManager(latency, skew time.Duration) *Manager {
	m := &Manager{
		c: c, name: c.NextID(), startedAt: c.Now, latency: latency, Skew: skew, LastEventAt: map[string]time.Time{},
		cache: simulator.Store{}, owners: maps.Clone(c.Owners), due: map[string]func(){}, timers: map[string]time.Time{},
		yield: make(chan struct{}), podWatches: map[*simulator.Pod]func(){}, registry: prometheus.NewRegistry(),
	}
	c.Logf("%s starts, latency %s, skew %s", m, latency, skew)
	c.Trace.Delayed(latency)
	c.Managers = append(c.Managers, m)
	m.clock = servertime.New(virtualClock{now: func() time.Time { return c.Now.Add(m.Skew) }})
	m.clock.SetProbe(func(context.Context) error { return m.send(nil, func() error { return nil }) })
	m.syncClock()
	kick := controllers.New(controllers.Cluster{
		Client: writer{m: m}, Live: reader{m}, Recorder: c, Registry: m.registry, Owners: flux{m}, Budgets: c, PodWatcher: m,
		Clock:        virtualClock{now: func() time.Time { return c.Now }, after: m.after}, // A monotonic clock has no skew.
		ArgoRollouts: argoRolloutCache{m.cache},
	}, controllers.Options{
		Namespace: simulator.KickNamespace, Sources: m.cache, RequestTTL: c.TTL, HistoryTTL: c.HistoryTTL, Workers: 1, Clock: m.clock,
		Workloads: workloadCache{m.cache}, WithoutSecrets: c.withoutSecrets, MaxConcurrentRestarts: c.RestartLimit,
	})
	for at, object := range c.Objects {
		m.cache[at] = slim(object)
	}
	kick.BecomeLeader()
	m.Ledger = kick.Ledger
	m.Changes = startLoop(m, kick.Changes)
	m.Restarts = startLoop(m, kick.Restarts)
	m.Changes.done = func() { m.queueAfter(flushDelay, "flush", m.flush) }
	return m
}

// Stop kills a manager. Its further requests fail.
func (m *Manager) Stop() {
	m.Stopped = true
	m.c.Logf("%s stops", m)
	m.c.Managers = slices.DeleteFunc(m.c.Managers, func(other *Manager) bool { return other == m })
}

func (m *Manager) flush() {
	if m.Ledger.Flush(QuietContext) != nil {
		m.queueAfter(flushDelay, "flush", m.flush)
	}
}

// after runs an event later, unless the manager has stopped by then.
func (m *Manager) after(d time.Duration, do func()) {
	m.c.After(d, func() {
		if !m.Stopped {
			do()
		}
	})
}

// Queue makes a job due. Like the priority queue of controller-runtime, it cancels the timer of the job.
func (m *Manager) Queue(name string, job func()) {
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
func (m *Manager) queueAfter(d time.Duration, name string, job func()) {
	if d == 0 {
		m.Queue(name, job)
		return
	}
	at := m.c.Now.Add(d)
	earlier, waits := m.timers[name]
	dueEarlier := waits && !earlier.After(at)
	if m.due[name] != nil || dueEarlier {
		return
	}
	m.timers[name] = at
	m.after(d, func() {
		if m.timers[name].Equal(at) {
			m.Queue(name, job)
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
func (m *Manager) work() {
	for len(m.due) > 0 && !m.Stopped {
		if m.c.countReconcile() > maxReconciles {
			if lag := m.c.lagOfLeaders(); lag > 0 { // Real API calls would have taken that time.
				m.Stall(lag)
				continue
			}
			m.c.Fail("%s reconciles without a pause", m)
			break
		}
		name := slices.Sorted(maps.Keys(m.due))[m.c.Random.IntN(len(m.due))]
		job := m.due[name]
		delete(m.due, name)
		job()
	}
	m.working = false
	m.yield <- struct{}{}
}

// countReconcile counts a job, and returns the number of jobs at this point in virtual time.
func (c *Cluster) countReconcile() int {
	if !c.Now.Equal(c.reconcilesAt) {
		c.reconcilesAt = c.Now
		c.reconciles = 0
	}
	c.reconciles++
	return c.reconciles
}

// lagOfLeaders is how long the watches of two leaders need to show the same cluster, zero for one leader. Until then, each leader may
// correct the status that the other has written.
func (c *Cluster) lagOfLeaders() time.Duration {
	if len(c.Managers) < 2 {
		return 0
	}
	caughtUpAt := c.Now
	for _, m := range c.Managers {
		for _, at := range m.LastEventAt {
			caughtUpAt = simulator.Latest(caughtUpAt, at)
		}
	}
	return caughtUpAt.Sub(c.Now)
}

// Stall delays the manager's current API call. The rest of the cluster continues, and so do the manager's watches.
func (m *Manager) Stall(d time.Duration) {
	resume := make(chan struct{})
	m.c.Trace.Delayed(m.latency + d)
	m.c.After(d, func() {
		close(resume)
		<-m.yield
	})
	m.yield <- struct{}{}
	<-resume
}
