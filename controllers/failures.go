package controllers

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/report"
)

const (
	// repeatWarningAfter keeps the warning on a workload, because events expire.
	repeatWarningAfter = 10 * time.Minute
	// maxWarningsAtOnce bounds the events of one report. The event recorder drops what its queue cannot hold.
	maxWarningsAtOnce = 300
)

// failureReporter tells users about the work that KICK cannot finish, whatever the cause: in a warning on each workload, in the metrics,
// in the log, and in the Lease that the kubectl plugin reads.
type failureReporter struct {
	// sources list the current failures.
	sources   []func(context.Context) []health.Failure
	client    client.Writer
	namespace string
	workloads *workload.Client
	events    *report.Events
	now       func() time.Time

	// current holds the failures of the last report, for the metrics.
	current  atomic.Pointer[[]health.Failure]
	warnedAt map[workload.Key]time.Time
	// published is true while the Lease may list a failure.
	published   bool
	publishedAt time.Time
}

// Start implements manager.Runnable.
func (r *failureReporter) Start(ctx context.Context) error {
	for ticks := time.Tick(health.PublishInterval); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
			r.report(ctx)
		}
	}
}

func (r *failureReporter) report(ctx context.Context) {
	failures := r.collect(ctx)
	logNew(ctx, ptr.Deref(r.current.Swap(&failures), nil), failures)
	ctx, cancel := context.WithTimeout(ctx, health.PublishInterval)
	defer cancel()
	if len(failures) > 0 || r.published || r.now().Sub(r.publishedAt).Abs() >= health.RenewInterval {
		r.publishedAt = r.now()
		err := health.Publish(ctx, r.client, r.namespace, health.Summarize(failures), r.now())
		r.published = len(failures) > 0 || err != nil
		if err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot publish KICK's failures for kubectl kick")
		}
	}
	r.warn(ctx, failures)
}

// logNew logs each failure once. Some have no other line in the log, such as an unreachable webhook or a conflict that keeps coming back.
func logNew(ctx context.Context, before, failures []health.Failure) {
	logged := health.Summarize(before).Failures
	for _, failure := range health.Summarize(failures).Failures {
		isSame := func(other health.Failure) bool {
			return other.Workload() == failure.Workload() && other.Since.Equal(failure.Since)
		}
		if !slices.ContainsFunc(logged, isSame) {
			ctrl.LoggerFrom(ctx).Error(nil, "KICK cannot finish some of its work", "failure", failure.String())
		}
	}
}

// collect has a timeout, because a cache that cannot be filled blocks its readers.
func (r *failureReporter) collect(ctx context.Context) (failures []health.Failure) {
	ctx, cancel := context.WithTimeout(ctx, health.PublishInterval/2)
	defer cancel()
	for _, list := range r.sources {
		failures = append(failures, list(ctx)...)
	}
	return health.InTurns(failures)
}

// warn emits an event on each workload whose failure is new, or has lasted since the last event.
func (r *failureReporter) warn(ctx context.Context, failures []health.Failure) {
	warnedAt := map[workload.Key]time.Time{}
	warnings := 0
	for _, failure := range failures {
		key := failure.Workload()
		last, warned := r.warnedAt[key]
		due := !warned || r.now().Sub(last) >= repeatWarningAfter
		if warned {
			warnedAt[key] = last
		}
		if key.Name == "" || !due || warnings >= maxWarningsAtOnce {
			continue
		}
		if target, _ := r.workloads.GetCached(ctx, key); target != nil {
			r.events.WorkFailing(target.Object(), failure.Message)
			warnedAt[key] = r.now()
			warnings++
		}
	}
	r.warnedAt = warnedAt
}

// ages returns the age of the oldest failure in each namespace. The entry for all namespaces is always there, so that its series exists.
func (r *failureReporter) ages() map[string]time.Duration {
	ages := map[string]time.Duration{"": 0}
	if failures := r.current.Load(); failures != nil {
		for _, failure := range slices.Backward(*failures) {
			ages[failure.Namespace] = r.now().Sub(failure.Since)
		}
	}
	return ages
}

// objectFailures lists the failures of a controller whose keys name objects. The work is a phrase that the name of the object completes.
func objectFailures(unfinished *queue.Unfinished[types.NamespacedName], work string) func(context.Context) []health.Failure {
	return func(context.Context) (failures []health.Failure) {
		for name, overdue := range unfinished.Overdue() {
			concerns := workload.Key{Namespace: name.Namespace}
			failures = append(failures, health.NewFailure(concerns, overdue.Since, work+name.Name, overdue.Err))
		}
		return failures
	}
}

// backgroundFailures lists the failures of the work outside the controllers, which concerns all namespaces.
func (c *Controllers) backgroundFailures(options Options) func(context.Context) []health.Failure {
	unfinished := queue.NewUnfinished[string](options.Clock.Now)
	c.Flusher.OnFlush = func(err error) { unfinished.Record("write its ledger", err) }
	return func(ctx context.Context) (failures []health.Failure) {
		unfinished.Record("see changes", options.Watches.Check(metav1.NamespaceAll))
		if options.CheckWebhooks != nil {
			unfinished.Record("check kubectl rollout restart, which therefore passes every freeze", options.CheckWebhooks(ctx))
		}
		for work, overdue := range unfinished.Overdue() {
			failures = append(failures, health.NewFailure(workload.Key{}, overdue.Since, work, overdue.Err))
		}
		return failures
	}
}

// namespaceFailures lists the namespaces whose own watches are missing.
func namespaceFailures(options Options) func(context.Context) []health.Failure {
	unfinished := queue.NewUnfinished[string](options.Clock.Now)
	return func(context.Context) (failures []health.Failure) {
		for _, namespace := range options.WatchNamespaces {
			unfinished.Record(namespace, options.Watches.CheckOwn(namespace))
		}
		for namespace, overdue := range unfinished.Overdue() {
			work := "see changes in namespace " + namespace
			failures = append(failures, health.NewFailure(workload.Key{Namespace: namespace}, overdue.Since, work, overdue.Err))
		}
		return failures
	}
}
