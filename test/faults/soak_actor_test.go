//go:build cluster

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/poll"
)

// actionCounts counts an actor's actions.
type actionCounts struct{ edits, shared, scalings, rollouts, deletions, windows int }

func (c *actionCounts) add(other actionCounts) {
	c.edits += other.edits
	c.shared += other.shared
	c.scalings += other.scalings
	c.rollouts += other.rollouts
	c.deletions += other.deletions
	c.windows += other.windows
}

// sharedSource is the ConfigMap that all workloads of a namespace read.
const sharedSource = "shared"

// actor performs random actions in one namespace.
type actor struct {
	namespace string
	random    *rand.Rand
	consumers []consumer
	// value numbers the contents.
	value int
	// last is the last edit of each source; the shared one's is under its name.
	last map[string]edit
	// permitted is the most restarts that each workload may have. Each change allows one restart, but all changes recorded before the
	// window opened share one restart.
	permitted map[string]int
	did       actionCounts
	failed    error
}

// newActors makes the namespaces with workloads that run, and policies which have settled on them.
func newActors(t *testing.T, seed uint64) []*actor {
	t.Helper()
	var actors []*actor
	for i := range soakNamespaces {
		a := &actor{
			namespace: newNamespace(t), random: rand.New(rand.NewPCG(seed, uint64(i)+1)),
			last: map[string]edit{}, permitted: map[string]int{},
		}
		must(t, create(t.Context(), configMap(a.namespace, sharedSource, "before")))
		for n := range soakWorkloads {
			c := mixed(a.namespace, n)
			a.consumers = append(a.consumers, c)
			must(t, create(t.Context(), c.sourceObject("before"), c.workload(sharedSource)))
		}
		actors = append(actors, a)
	}
	for i, a := range actors {
		for _, c := range a.consumers {
			eventually(t, func() error { return c.complete(t.Context()) })
		}
		policy := selectAllPolicy(a.namespace)
		if i%2 == 1 {
			policy.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 3 * time.Second}
		}
		must(t, create(t.Context(), policy))
	}
	for _, a := range actors {
		for _, c := range a.consumers {
			eventually(t, func() error { return c.settled(t.Context(), v1alpha1.PhaseNoLongerRequired) })
		}
	}
	return actors
}

// act does one thing after the other until the time is over, and leaves the window open.
func (a *actor) act(ctx context.Context) {
	for ctx.Err() == nil {
		// An action that has begun finishes, even after the deadline.
		if err := a.one(context.WithoutCancel(ctx)); err != nil {
			a.failed = fmt.Errorf("in %s: %w", a.namespace, err)
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(a.random.Int64N(int64(2 * soakPause)))):
		}
	}
}

func (a *actor) one(ctx context.Context) error {
	c := a.consumers[a.random.IntN(len(a.consumers))]
	switch roll := a.random.IntN(100); {
	case roll < 45:
		a.permitted[c.name]++
		return a.edit(ctx, c)
	case roll < 52: // in quick succession
		for range 3 {
			a.permitted[c.name]++
			if err := a.edit(ctx, c); err != nil {
				return err
			}
		}
		return nil
	case roll < 54:
		return a.editShared(ctx)
	case roll < 69:
		a.did.scalings++
		return a.scale(ctx, c)
	case roll < 84:
		a.did.rollouts++
		return a.patch(ctx, c.workload(), fmt.Sprintf(`{"spec":{"template":{"metadata":{"annotations":{"release":"%d"}}}}}`, a.next()))
	case roll < 90:
		a.did.deletions++
		return a.deletePod(ctx, c)
	default:
		a.did.windows++
		return a.window(ctx)
	}
}

func (a *actor) next() int {
	a.value++
	return a.value
}

func (a *actor) patch(ctx context.Context, object client.Object, patch string) error {
	return poll.Until(ctx, pollTimeout, func() error {
		return k8s.Patch(ctx, object, client.RawPatch("application/merge-patch+json", []byte(patch)))
	})
}

func (a *actor) edit(ctx context.Context, c consumer) error {
	a.did.edits++
	written, err := c.rewrite(ctx, fmt.Sprint("value ", a.next()))
	a.last[c.name] = edit{written.GetResourceVersion(), lastWrite(written)}
	return err
}

func (a *actor) editShared(ctx context.Context) error {
	a.did.shared++
	for _, c := range a.consumers {
		a.permitted[c.name]++
	}
	written := configMap(a.namespace, sharedSource, "")
	err := a.patch(ctx, written, fmt.Sprintf(`{"data":{"key":"value %d"}}`, a.next()))
	a.last[sharedSource] = edit{written.ResourceVersion, lastWrite(written)}
	return err
}

// scale sets the number of replicas; a DaemonSet has one for each Node whatever is wanted.
func (a *actor) scale(ctx context.Context, c consumer) error {
	if c.kind == v1alpha1.DaemonSet {
		return nil
	}
	return a.patch(ctx, c.workload(), fmt.Sprintf(`{"spec":{"replicas":%d}}`, a.random.IntN(4)))
}

func (a *actor) deletePod(ctx context.Context, c consumer) error {
	pods, err := c.pods(ctx)
	if err != nil || len(pods) == 0 {
		return err
	}
	return client.IgnoreNotFound(k8s.Delete(ctx, &pods[a.random.IntN(len(pods))]))
}

// window closes the schedule, changes some sources, several times the same, and opens it again once all of that is
// on record: for each workload this has to be one restart.
func (a *actor) window(ctx context.Context) error {
	if err := a.schedule(ctx, v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "* * * * *", Duration: "24h", TimeZone: "UTC"}); err != nil {
		return err
	}
	edited := map[consumer]bool{}
	some := a.random.Perm(len(a.consumers))[:4]
	for range 8 {
		c := a.consumers[some[a.random.IntN(len(some))]]
		edited[c] = true
		if err := a.edit(ctx, c); err != nil {
			return err
		}
	}
	for c := range edited {
		a.permitted[c.name]++
		if err := poll.Until(ctx, pollTimeout, func() error { return c.delivered(ctx) }); err != nil {
			return err
		}
	}
	return a.schedule(ctx)
}

// schedule sets the windows and returns when KICK has taken note.
func (a *actor) schedule(ctx context.Context, windows ...v1alpha1.Window) error {
	policy := selectAllPolicy(a.namespace)
	err := poll.Until(ctx, pollTimeout, func() error {
		if err := k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy); err != nil {
			return err
		}
		policy.Spec.Schedule.Windows = windows
		return k8s.Update(ctx, policy)
	})
	if err != nil {
		return err
	}
	written := policy.Generation
	return poll.Until(ctx, pollTimeout, func() error {
		if err := k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy); err != nil {
			return err
		}
		if policy.Status.ObservedGeneration < written {
			return fmt.Errorf("the policy of %s is observed at generation %d, not %d", a.namespace, policy.Status.ObservedGeneration,
				written)
		}
		return nil
	})
}
