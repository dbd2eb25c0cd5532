package optional

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/watching"
)

// settleTime bounds how long a caller waits for the discovery and the first list of a kind.
const settleTime = 5 * time.Second

// State says whether the cache of a kind can be trusted.
type State int

// The states of a kind.
const (
	// Pending means that the discovery or the first list has not answered.
	Pending State = iota
	// Readable means that the cache is filled and follows the API server.
	Readable
	// Absent means that the API server does not serve the kind. The cache is empty.
	Absent
	// Forbidden means that KICK may not list or watch the kind. The cache keeps what it has read before.
	Forbidden
)

// Availability is the state of a kind. The message explains every state but Readable.
type Availability struct {
	State   State
	Message string
}

// Watch is the cache of one kind. It is safe for concurrent use.
type Watch struct {
	kind    Kind
	watcher *Watcher
	objects cache.Indexer

	mu sync.Mutex
	// feeds fill the cache, one for each namespace or one for all. There are none while the kind is not known to be served.
	feeds []*feed
	// stop ends the feeds and waits for them.
	stop func()
	// asked is true while Settle or a feed needs an answer of the discovery.
	asked bool
	// answered is when the discovery last answered, and fault is its error.
	answered time.Time
	fault    error
	// news is closed and replaced whenever the fields above or those of a feed change.
	news chan struct{}
}

func newWatch(watcher *Watcher, kind Kind) *Watch {
	if len(kind.Namespaces) == 0 {
		kind.Namespaces = []string{metav1.NamespaceAll}
	}
	kind.Namespaces = slices.Compact(slices.Sorted(slices.Values(kind.Namespaces)))
	return &Watch{kind: kind, watcher: watcher, objects: newIndexer(kind.Indexes), news: make(chan struct{})}
}

// Availability returns the present state. It neither waits nor asks.
func (w *Watch) Availability() Availability {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.availability()
}

func (w *Watch) availability() Availability {
	name := w.kind.Resource.GroupResource().String()
	switch {
	case slices.ContainsFunc(w.feeds, func(f *feed) bool { return f.refusal != nil }):
		return Availability{Forbidden, "KICK does not have permission to list or watch " + name}
	case slices.ContainsFunc(w.feeds, func(f *feed) bool { return !f.listed || !f.watched }):
		return Availability{Pending, name + " are being listed"}
	case len(w.feeds) > 0:
		return Availability{State: Readable}
	case w.answered.IsZero() || w.fault != nil:
		return Availability{Pending, name + " are not watched yet"}
	default:
		return Availability{Absent, "the API server does not serve " + name}
	}
}

// Refusal returns the API server's error while the state is Forbidden. It tells a missing permission from rejected credentials.
func (w *Watch) Refusal() (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.feeds {
		err = cmp.Or(err, f.refusal)
	}
	return err
}

// Settle waits a few seconds at most for the discovery and the first list. It looks for the kind even if that is not wanted,
// unless the API server has lately said that it does not serve it.
func (w *Watch) Settle(ctx context.Context) Availability { return w.SettleSince(ctx, time.Time{}) }

// SettleSince is Settle, but it also distrusts an answer from before an instant.
func (w *Watch) SettleSince(ctx context.Context, since time.Time) Availability {
	w.mu.Lock()
	now, news := w.availability(), w.news
	distrusted := w.answered.Before(since) && w.watcher.clock.Since(since) >= 0
	needsAnswer := now.State == Pending || distrusted || w.watcher.clock.Since(w.answered) >= discoveryPeriod
	ask := needsAnswer && len(w.feeds) == 0
	w.asked = w.asked || ask
	w.mu.Unlock()
	if ask {
		w.watcher.Nudge()
	} else if now.State != Pending {
		return now
	}
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for {
		select {
		case <-news:
		case <-ctx.Done():
			return w.Availability()
		}
		w.mu.Lock()
		now, news = w.availability(), w.news
		listing := now.State == Pending && len(w.feeds) > 0
		w.mu.Unlock()
		if !listing {
			return now
		}
	}
}

// update changes the state under the lock, and tells those who wait for it.
func (w *Watch) update(ctx context.Context, change func()) {
	w.mu.Lock()
	before := w.availability().State
	change()
	after := w.availability()
	close(w.news)
	w.news = make(chan struct{})
	w.mu.Unlock()
	if before == after.State {
		return
	}
	log := ctrl.LoggerFrom(ctx).WithValues("resource", w.kind.Resource.GroupResource().String())
	switch after.State {
	case Readable:
		log.Info("watching")
	case Absent:
		log.Info("not watching an optional resource", "reason", after.Message)
	case Forbidden: // The API server's answer names the account and the exact permission.
		log.Info("not watching an optional resource", "reason", after.Message, "error", w.Refusal())
	case Pending:
	}
	if w.kind.Turned != nil {
		w.kind.Turned(ctx)
	}
}

// due reports whether the discovery has to ask for the kind.
func (w *Watch) due(ctx context.Context) (bool, error) {
	w.mu.Lock()
	asked, running := w.asked, len(w.feeds) > 0
	w.mu.Unlock()
	if asked || running || w.kind.Wanted == nil {
		return asked, nil
	}
	wanted, err := w.kind.Wanted(ctx)
	return wanted && err == nil, err
}

// discovered starts or stops the feeds after an answer of the discovery. Only the discovery calls it, so calls never overlap.
func (w *Watch) discovered(ctx context.Context, served bool, fault error) {
	gone := fault == nil && !served
	if gone && w.stop != nil {
		w.stop()
		w.stop = nil
		w.replace(ctx, metav1.NamespaceAll, nil)
	}
	w.update(ctx, func() {
		w.asked, w.answered, w.fault = fault != nil, w.watcher.clock.Now(), fault
		switch {
		case gone:
			w.feeds = nil
		case served && w.stop == nil:
			w.start(ctx)
		}
	})
}

// start runs the feeds. w.mu is held.
func (w *Watch) start(ctx context.Context) {
	if !w.kind.Essential {
		ctx = watching.Dispensable(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, namespace := range w.kind.Namespaces {
		f := &feed{watch: w, namespace: namespace, client: w.watcher.dynamic.Resource(w.kind.Resource).Namespace(namespace)}
		w.feeds = append(w.feeds, f)
		running.Go(func() { f.run(ctx) })
	}
	w.stop = func() {
		cancel()
		running.Wait()
	}
}
