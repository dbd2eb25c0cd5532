// Package restarts drives the KickRequest of each workload. One pass gathers facts, asks the core for a decision, stores the status
// and writes at most one stamp. The queue keeps two passes over one workload apart.
package restarts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/keymutex"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/report"
)

// denialRetryInterval is the time between two tries of a stamp that the API server refuses.
const denialRetryInterval = time.Minute

// PodWatcher notices the end of Pods.
type PodWatcher interface {
	// Watch returns at once, and calls gone when the Pod has finished or may have. The version is that of a list that showed the Pod.
	Watch(ctx context.Context, pod types.NamespacedName, version string, gone func())
}

// Config is what the controller works with.
type Config struct {
	Client     client.Client
	Gatherer   *facts.Gatherer
	Ledger     *ledger.Store
	Clock      *servertime.Clock
	Settings   request.Settings
	PodWatcher PodWatcher
	// PrioritizeSources moves sources out of the background of their queue.
	PrioritizeSources func(...source.Key)
	// MaxConcurrent is how many workloads of the cluster may restart at the same time, zero for any number.
	MaxConcurrent int
	Workers       int

	Events  *report.Events
	Metrics *report.Metrics
	Traces  *report.Traces
	// OnDecision, if set, is shown every decision before it is carried out.
	OnDecision func(Decision)
}

// Decision is a step of a request, with everything that led to it. It is read-only.
type Decision struct {
	Request  *v1alpha1.KickRequest
	Workload *workload.Workload
	Facts    assess.Facts
	Settings request.Settings
	Now      time.Time
	Step     request.Step
}

// Controller restarts workloads. Its keys are workloads, with or without a request.
type Controller struct {
	Config
	queue.Enqueuer[workload.Key]

	workloads     *workload.Client
	state         stateCache
	limiter       *concurrencyLimiter
	canaryWaiters canaryWaiters
	// creating saves a refused write when two sources of a workload change together.
	creating keymutex.KeyMutex
}

// New returns a controller that remembers nothing yet.
func New(config Config) *Controller {
	c := &Controller{Config: config, workloads: config.Gatherer.Resolver.Workloads, creating: keymutex.NewHashed(concurrentCreations)}
	c.limiter = newConcurrencyLimiter(config.MaxConcurrent, c.Enqueue)
	return c
}

// reconciliation is one look at a workload.
type reconciliation struct {
	*Controller
	gathering *facts.Gathering
	attempts  attempts
}

func (c *Controller) reconcile(ctx context.Context, key workload.Key) (ctrl.Result, error) {
	if err := c.Ledger.Load(ctx); err != nil {
		return ctrl.Result{}, err
	}
	if err := c.limiter.load(ctx, c.Gatherer.Resolver); err != nil {
		return ctrl.Result{}, err
	}
	awaited := c.canaryWaiters.remove(key)
	defer func() {
		c.EnqueueWith(queue.Normal, canaryWaiterDelay, c.canaryWaiters.waitersToEnqueue(key, awaited)...)
	}()
	target, err := c.workloads.GetCached(ctx, key)
	if err != nil {
		return ctrl.Result{}, err
	}
	if target == nil {
		defer c.state.forget(key)
		c.limiter.release(key)
		return ctrl.Result{}, c.removeOrphan(ctx, key)
	}
	if target.Object().GetDeletionTimestamp() != nil {
		// It rolls nothing out any more. It may be orphaning stale Pods, and would look fresh without them.
		c.limiter.release(key)
		return ctrl.Result{}, nil
	}
	kickRequest, err := c.requestOf(ctx, target)
	if err != nil {
		return ctrl.Result{}, err
	}
	if inProgress, err := c.acceptRedirectedRestart(ctx, target, kickRequest); inProgress || err != nil {
		return ctrl.Result{}, err
	}

	known := c.state.get(key)
	p := &reconciliation{Controller: c, gathering: c.Gatherer.Begin(target), attempts: ptr.Deref(known.lastReconcile.attempts, attempts{})}
	p.gathering.WatchState = known.watchState
	p.gathering.ReconcileCache = known.lastReconcile.cache
	defer c.state.update(key, func(r *workloadState) { r.lastReconcile = newReconcileState(p.gathering.ReconcileCache, p.attempts) })
	defer p.warnAboutAnnotations(known.warningChecksum)
	if kickRequest == nil {
		result, err := c.releaseSlotWithoutRequest(ctx, target)
		return result, errors.Join(err, p.requestIfStale(ctx))
	}
	p.attempts = p.attempts.of(kickRequest)
	if err := p.gather(ctx, kickRequest); err != nil {
		return p.fail(kickRequest, err)
	}
	return p.advance(ctx, kickRequest)
}

// requestIfStale gives a workload its request if its Pods are stale. The workload may have come into scope after a change.
func (p *reconciliation) requestIfStale(ctx context.Context) error {
	g := p.gathering
	if err := g.Gather(ctx, nil); err != nil {
		return err
	}
	found := assess.Of(nil, &g.Facts, p.Settings.TTL, p.Clock.Now())
	if !found.Stage.Ended() || rotatedDuringRollout(&g.Facts) {
		return p.Ensure(ctx, g.Workload, queue.Normal)
	}
	g.Remember(request.Step{Checked: found.Checked})
	return nil
}

// rotatedDuringRollout reports whether the Secrets Store CSI driver has made Pods stale during a rollout. Nothing else gives the workload its
// request before that rollout is complete, which may be never.
func rotatedDuringRollout(gathered *assess.Facts) bool {
	return !gathered.Rollout.Complete && slices.ContainsFunc(gathered.Mounts, func(f csi.Result) bool { return len(f.Stale) > 0 })
}

// advance takes a request one step further: decide, store, act.
func (p *reconciliation) advance(ctx context.Context, kickRequest *v1alpha1.KickRequest) (ctrl.Result, error) {
	key := p.gathering.Workload.Key
	step, now, err := p.decide(ctx, kickRequest)
	if err != nil {
		return p.fail(kickRequest, err)
	}
	if step.Delete {
		return ctrl.Result{}, p.remove(ctx, kickRequest)
	}
	saved, err := p.store(ctx, kickRequest, step, now)
	switch {
	case err != nil:
		return p.fail(kickRequest, err)
	case step.Stamp != "":
		return p.stamp(ctx, saved, step)
	case step.CancelRestart:
		p.limiter.release(key)
		return ctrl.Result{}, p.workloads.CancelRestart(ctx, p.gathering.Workload)
	}
	// The slot is passed on only after the end of the restart is stored. The requests then never show more restarts than permitted.
	p.limiter.update(key, step.Claim, &step.Status)
	p.prioritizeDependencies(step)
	if len(step.AwaitedCanaries) > 0 {
		p.canaryWaiters.set(key, step.AwaitedCanaries)
		step.RecheckAt = timeutil.Earliest(step.RecheckAt, p.gathering.PeerRotationDeadline)
	}
	if step.WatchPod != "" {
		pod := types.NamespacedName{Namespace: key.Namespace, Name: step.WatchPod}
		p.PodWatcher.Watch(ctx, pod, p.gathering.PodsVersion(), func() { p.Enqueue(key) })
	}
	step.RecheckAt = timeutil.Earliest(step.RecheckAt, step.ReportAt)
	switch requeueAfter := max(step.RecheckAt.Sub(now), time.Millisecond); {
	case step.RecheckAt.IsZero():
		return ctrl.Result{}, nil
	case requeststatus.Restarting(&step.Status):
		return followRollout(requeueAfter), nil
	default:
		return ctrl.Result{RequeueAfter: requeueAfter}, nil
	}
}

// prioritizeDependencies moves the work that a restart waits for out of the background: its canaries, and the first reads of its other sources.
func (p *reconciliation) prioritizeDependencies(step request.Step) {
	for _, peer := range step.AwaitedCanaries {
		p.Prioritize(workload.Key{Namespace: peer.Namespace, Kind: peer.Kind, Name: peer.Name})
	}
	if gathered := &p.gathering.Facts; len(gathered.NeverRead) > 0 && !step.Status.Phase.Terminal() {
		for _, reference := range gathered.References {
			p.PrioritizeSources(source.Key{Namespace: gathered.Namespace, Source: reference.Source})
		}
	}
}

// fail ends a pass with an error. An error can last, as a missing permission does, and must not block other workloads.
func (p *reconciliation) fail(kickRequest *v1alpha1.KickRequest, err error) (ctrl.Result, error) {
	if !queue.IsWriteConflict(err) && !requeststatus.Restarting(&kickRequest.Status) {
		p.limiter.release(p.gathering.Workload.Key)
	}
	return ctrl.Result{}, err
}

func (p *reconciliation) gather(ctx context.Context, kickRequest *v1alpha1.KickRequest) error {
	g := p.gathering
	g.Facts.IssuedStamp = p.attempts.issued
	g.Facts.IssuedAt = p.attempts.issuedAt
	g.Facts.Denial = p.attempts.denied
	if err := p.Clock.Sync(ctx); err != nil {
		return fmt.Errorf("ask the API server for the time: %w", err)
	}
	return g.Gather(ctx, kickRequest)
}

// decide asks the core for the next step and supplies the facts that the core asks for. It also returns the time of the decision.
func (p *reconciliation) decide(ctx context.Context, kickRequest *v1alpha1.KickRequest) (step request.Step, now time.Time, err error) {
	g := p.gathering
	for err == nil {
		now = p.Clock.Now()
		switch step = request.Next(kickRequest.Status, g.Facts, p.Settings, now); step.Need {
		case assess.NeedNothing:
			if g.PodListTooOldFor(step) {
				err = g.ReadSnapshot(ctx)
				continue
			}
			g.Remember(step)
			if p.OnDecision != nil {
				p.OnDecision(Decision{kickRequest, g.Workload, g.Facts, p.Settings, now, step})
			}
			return step, now, nil
		case assess.NeedConcurrency:
			g.Facts.Concurrency = assess.Concurrency{Checked: true, LimitReached: p.limiter.acquire(g.Workload.Key, step.Claim)}
		case assess.NeedPeers:
			p.canaryWaiters.expect(g.Workload.Key, g.Facts.Policy.SharesSources())
			err = g.ReadPeers(ctx, p.latestRequest)
		case assess.NeedCanaryPods:
			err = g.ListCanaryPods(ctx, step.AwaitedCanaries)
		default:
			err = g.Supply(ctx, step.Need)
		}
	}
	return step, now, err
}

// store puts the status of a step on record and announces the change. Before a stamp it writes even an unchanged status: the write
// fails if another replica has moved the request on.
func (p *reconciliation) store(ctx context.Context, kickRequest *v1alpha1.KickRequest, step request.Step, now time.Time) (*v1alpha1.KickRequest, error) {
	changed := !equality.Semantic.DeepEqual(kickRequest.Status, step.Status)
	if !changed && step.Stamp == "" {
		return kickRequest, nil
	}
	saved, err := p.saveStatus(ctx, kickRequest, step.Status)
	if err == nil && changed {
		p.reportTransition(ctx, kickRequest, saved, now)
		p.warn(kickRequest, saved, step)
	}
	return saved, err
}

// stamp writes the stamp of a stored step to the workload, and records that the rollout has begun.
func (p *reconciliation) stamp(ctx context.Context, saved *v1alpha1.KickRequest, step request.Step) (ctrl.Result, error) {
	target := p.gathering.Workload
	p.attempts.decided = step.Stamp
	switch err := p.workloads.Stamp(ctx, target, step.Stamp); {
	case err == nil:
		now := p.Clock.Now()
		p.attempts.issued = step.Stamp
		p.attempts.issuedAt = now
		p.attempts.denied = assess.Denial{}
		if latest := step.Status.LatestObservedDependencyChange; latest != nil {
			p.Metrics.RecordRestartDelay(now.Sub(latest.Time))
		}
		ctrl.LoggerFrom(ctx).Info("restarted the workload", "stamp", step.Stamp)
		p.gathering.RecordRestart(step.Stamp, now)
		return p.advance(ctx, saved)
	case isDenied(err):
		message := "the restart was rejected, and KICK retries it every minute: " + err.Error()
		p.attempts.denied = assess.Denial{Stamp: step.Stamp, Message: message, Until: p.Clock.Now().Add(denialRetryInterval)}
		p.Metrics.RecordRestart(target.Key.Kind, report.OutcomeDenied)
		return ctrl.Result{RequeueAfter: time.Millisecond}, nil
	default:
		return ctrl.Result{}, err
	}
}

// followRollout looks at a running restart again, behind all restarts that are due. The queue keeps the higher of two priorities,
// so a timer of normal priority would promote the updates of the rollout too.
func followRollout(after time.Duration) ctrl.Result {
	return ctrl.Result{RequeueAfter: after, Priority: new(queue.Low)}
}

// isDenied reports whether an immediate retry of a stamp would fail too: a right is missing, or admission denies it.
func isDenied(err error) bool {
	return errors.Is(err, workload.ErrStampDropped) || apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) ||
		apierrors.IsMethodNotSupported(err) || isAdmissionError(err)
}

// isAdmissionError recognizes the errors of webhooks and admission policies by their text (k8s.io/apiserver, ToStatusErr and
// ErrCallingWebhook). A denial may have any code, and an unreachable webhook has no reason of its own.
func isAdmissionError(err error) bool {
	return strings.Contains(err.Error(), "denied the request") || strings.Contains(err.Error(), "denied request") ||
		apierrors.IsInternalError(err) && strings.Contains(err.Error(), "failed calling webhook")
}
