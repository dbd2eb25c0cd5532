//go:build cluster

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// These variables set the soak's length and seed. The soak runs only if the length is set.
const (
	soakEnv     = "KICK_TEST_SOAK"
	soakSeedEnv = "KICK_TEST_SOAK_SEED"
)

// The size of the soak.
const (
	soakNamespaces = 10
	soakWorkloads  = 20 // in each namespace
	// soakPause is how long an actor rests between two actions, on average.
	soakPause = 2 * time.Second
	// killsUntil is the fraction of the run in which the manager is killed now and then. For the rest of the run one process stays alive,
	// and its goroutines and memory are sampled.
	killsUntil = 0.6
)

// TestSoak runs random actions concurrently for a long time. At the end, running Pods have every change, no workload has more restarts than
// changes, and the manager has not grown.
func TestSoak(t *testing.T) {
	length, err := time.ParseDuration(os.Getenv(soakEnv))
	if os.Getenv(soakEnv) == "" {
		t.Skip("runs for as long as " + soakEnv + " says: `make soak`")
	}
	must(t, err)
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv(soakSeedEnv); text != "" {
		seed, err = strconv.ParseUint(text, 10, 64)
		must(t, err)
	}
	t.Logf("%s=%d %s=%s", soakSeedEnv, seed, soakEnv, length)
	m := startSingleManager(t)
	w := newRecorder(t)
	actors := newActors(t, seed)
	end := time.Now().Add(length)
	ctx, cancel := context.WithDeadline(t.Context(), end)
	defer cancel()
	var acting sync.WaitGroup
	for _, a := range actors {
		acting.Go(func() { a.act(ctx) })
	}
	kills := killNowAndThen(ctx, t, m, rand.New(rand.NewPCG(seed, 0)), time.Duration(killsUntil*float64(length)))
	samples := sample(ctx, t, m)
	acting.Wait()
	var sum actionCounts
	for _, a := range actors {
		if a.failed != nil {
			t.Fatal(a.failed)
		}
		sum.add(a.did)
	}
	stamps, pods := settle(t, w, actors)
	t.Logf("did %+v and killed the manager %d times: %d restarts, %d Pods are verified to be up to date", sum, kills, stamps, pods)
	samples.check(t)
	// A new manager acts only on new changes.
	m.Kill()
	for _, a := range actors {
		c := a.consumers[0]
		a.permitted[c.name] = w.stamped(c) + 1
		must(t, a.edit(t.Context(), c))
	}
	must(t, m.Start())
	again, _ := settle(t, w, actors)
	if again != stamps+len(actors) {
		t.Errorf("a restart of the manager and %d changes make %d restarts", len(actors), again-stamps)
	}
	must(t, w.broken())
}

// killNowAndThen kills the manager at random instants and at random requests, starts it again, and returns, when the time
// for that is over, how often it did so.
func killNowAndThen(ctx context.Context, t *testing.T, m *Manager, random *rand.Rand, length time.Duration) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	kills := 0
	for ctx.Err() == nil {
		var injection *Injection
		if random.IntN(2) == 0 {
			fault := []Fault{KillBefore, KillAfter}[random.IntN(2)]
			verb := []string{"patch", "create", "update", "list"}[random.IntN(4)]
			injection = m.Proxy.Arm(&Injection{At: Nth{Call: Call{Verb: verb}, N: 1 + random.IntN(20)}, Fault: fault})
		}
		select {
		case <-ctx.Done():
		case <-time.After(10*time.Second + time.Duration(random.Int64N(int64(30*time.Second)))):
		}
		if injection != nil {
			m.Proxy.Disarm(injection)
		} else {
			m.Kill()
		}
		if !m.Running() {
			kills++
		}
		must(t, m.Start())
	}
	return kills
}

// sizes are the manager's goroutines and memory over time.
type sizes struct{ goroutines, resident []float64 }

// sample looks at the manager until the context ends.
func sample(ctx context.Context, t *testing.T, m *Manager) *sizes {
	t.Helper()
	ready(t, m)
	eventually(t, func() error { // A manager is ready a moment before its metrics are served.
		connection, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", m.metrics)
		if err != nil {
			return err
		}
		return connection.Close()
	})
	s := &sizes{}
	for ctx.Err() == nil {
		text := scrape(t, m)
		s.goroutines = append(s.goroutines, value(t, text, "go_goroutines"))
		s.resident = append(s.resident, value(t, text, "process_resident_memory_bytes")/(1<<20))
		select {
		case <-ctx.Done():
		case <-time.After(5 * time.Second):
		}
	}
	return s
}

// value returns the value of a metric without labels.
func value(t *testing.T, metrics, name string) float64 {
	t.Helper()
	for line := range strings.Lines(metrics) {
		if rest, found := strings.CutPrefix(line, name+" "); found {
			parsed, err := strconv.ParseFloat(strings.TrimSpace(rest), 64)
			must(t, err)
			return parsed
		}
	}
	t.Fatal("the metrics lack", name)
	return 0
}

// check compares the end with the beginning. The first samples show a manager that still fills its caches.
func (s *sizes) check(t *testing.T) {
	t.Helper()
	for name, values := range map[string][]float64{"goroutines": s.goroutines, "MiB resident": s.resident} {
		if len(values) < 12 {
			t.Errorf("only %d samples of the manager's size: the soak is too short", len(values))
			return
		}
		quarter := len(values) / 4
		early := median(values[quarter : 2*quarter])
		late := median(values[len(values)-quarter:])
		t.Logf("%s: %.0f, later %.0f (%d samples)", name, early, late, len(values))
		if late > early*1.2+20 {
			t.Errorf("the manager has grown from %.0f to %.0f %s", early, late, name)
		}
	}
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[len(sorted)/2]
}

// settle waits until KICK is idle and checks the outcome. It counts the restarts, and the Pods that are provably up to date.
func settle(t *testing.T, w *recorder, actors []*actor) (stamps, verified int) {
	t.Helper()
	for _, a := range actors {
		for _, c := range a.consumers {
			if c.kind != v1alpha1.DaemonSet { // Nothing can be proved where nothing runs.
				must(t, a.patch(t.Context(), c.workload(), `{"spec":{"replicas":2}}`))
			}
		}
	}
	for _, a := range actors {
		shared := consumer{namespace: a.namespace, sourceKind: v1alpha1.ConfigMap, source: sharedSource}
		eventually(t, func() error { return shared.delivered(t.Context()) })
		for _, c := range a.consumers {
			eventually(t, func() error { return c.delivered(t.Context()) })
			eventually(t, func() error { return c.complete(t.Context()) })
			var pods []corev1.Pod
			eventually(t, func() (err error) {
				pods, err = c.pods(t.Context())
				if err == nil && len(pods) == 0 {
					return fmt.Errorf("%s has no Pods", c)
				}
				for i := range pods {
					for _, source := range []string{c.source, sharedSource} {
						if last, edited := a.last[source]; edited && err == nil {
							err = w.upToDate(&pods[i], last)
						}
					}
				}
				return err
			})
			eventually(t, func() error { return nothingPending(t.Context(), c) })
			verified += len(pods)
			got := w.stamped(c)
			stamps += got
			if got > a.permitted[c.name] {
				t.Errorf("%s has %d restarts for %d changes that could not be coalesced", c, got, a.permitted[c.name])
			}
		}
	}
	return stamps, verified
}

// nothingPending reports why KICK still has something to do for a workload, if so.
func nothingPending(ctx context.Context, c consumer) error {
	found, err := c.request(ctx)
	if err != nil {
		return err
	}
	if phase := found.Status.Phase; phase != v1alpha1.PhaseSucceeded && phase != v1alpha1.PhaseNoLongerRequired {
		return fmt.Errorf("request %s/%s is %q: %+v", c.namespace, found.Name, phase, found.Status.Conditions)
	}
	return nil
}
