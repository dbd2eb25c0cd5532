//go:build cluster

package faults

import (
	"fmt"
	"os"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// setClock skews the clock of a manager.
func setClock(file, offset string) error {
	return os.WriteFile(file, []byte(offset), 0o600)
}

var clockOffsets = []string{"10m", "-10m"}

func TestTheClockOfTheManagerIsWrong(t *testing.T) {
	m, set := startWithClockSkew(t)
	f := newFleet(t, 3)
	for _, offset := range clockOffsets {
		t.Run(fmt.Sprintf("by %s from the start", offset), func(t *testing.T) {
			m.Kill()
			set(offset)
			f.change(t, "w0")
			must(t, m.Start())
			f.check(t)
			f.change(t, f.names...)
			f.check(t)
		})
		t.Run(fmt.Sprintf("by %s in a jump back to right", offset), func(t *testing.T) {
			set("0s")
			f.change(t, f.names...)
			f.check(t)
		})
		t.Run(fmt.Sprintf("by %s in a jump", offset), func(t *testing.T) {
			f.change(t, "w1")
			set(offset)
			f.change(t, "w2")
			f.check(t)
			f.change(t, f.names...)
			f.check(t)
		})
	}
}

// startWithClockSkew starts the only manager of a test, and returns a function that skews its clock.
func startWithClockSkew(t *testing.T) (*Manager, func(offset string)) {
	t.Helper()
	file := t.TempDir() + "/clock"
	set := func(offset string) { must(t, setClock(file, offset)) }
	set("0s")
	m := prepare(t, token, "manager", "--leader-elect=false")
	m.environment = append(m.environment, clockEnv+"="+file)
	must(t, m.Start())
	return m, set
}

// clockEnv names a file that holds the clock skew of a manager.
const clockEnv = "KICK_TEST_CLOCK"

// KICK checks windows against the API server's clock. A jump of the manager's clock makes no restart early or late.
func TestTheClockJumpsWhileARequestWaitsForItsWindow(t *testing.T) {
	m, set := startWithClockSkew(t)
	f := newFleet(t, 2)
	// KICK checks the clock once a minute. At least one check falls between the jump and the opening.
	opens := time.Now().UTC().Add(80 * time.Second).Truncate(time.Minute).Add(time.Minute)
	must(t, (&actor{namespace: f.namespace}).schedule(t.Context(), v1alpha1.Window{
		Kind: v1alpha1.WindowAllow, Cron: fmt.Sprintf("%d %d * * *", opens.Minute(), opens.Hour()), Duration: "1h", TimeZone: "UTC",
	}))
	f.change(t, f.names...)
	for _, name := range f.names {
		eventually(t, func() error { return waiting(t.Context(), f.of[name], v1alpha1.ReasonOutsideSchedule) })
	}
	set("10m")
	f.change(t, "w1") // Another change must not make KICK use the skewed clock.
	f.stamps["w1"]--  // This change waits together with the first.
	eventually(t, func() error {
		if left := time.Until(opens.Add(-5 * time.Second)); left > 0 {
			return fmt.Errorf("the window opens in %s", left)
		}
		return nil
	})
	set("-10m")
	f.check(t)
	for _, name := range f.names {
		if at := stampedAt(t, f.of[name]); at.Before(opens) {
			t.Errorf("%s was restarted at %s, before its window opened at %s", f.of[name], at, opens)
		}
	}
	if !m.Running() {
		t.Error("the manager gave up")
	}
}

// stampedAt is when the API server stored the workload's current restartedAt annotation.
func stampedAt(t *testing.T, c consumer) time.Time {
	t.Helper()
	found, err := c.read(t.Context())
	must(t, err)
	for _, entry := range found.Object().GetManagedFields() {
		if entry.Manager == "kick" && entry.Time != nil {
			return entry.Time.UTC()
		}
	}
	t.Fatalf("%s was not written by KICK", c)
	return time.Time{}
}

// A jump neither cuts a quiet period short nor lets it last for ever.
func TestTheClockJumpsDuringTheQuietPeriod(t *testing.T) {
	const quiet = 20 * time.Second
	_, set := startWithClockSkew(t)
	f := newFleet(t, 2)
	policy := selectAllPolicy(f.namespace)
	must(t, k8s.Patch(t.Context(), policy, client.RawPatch("application/merge-patch+json",
		fmt.Appendf(nil, `{"spec":{"restart":{"quietPeriod":%q,"maxQuiet":"10m"}}}`, quiet))))
	for _, offset := range clockOffsets {
		t.Run("by "+offset, func(t *testing.T) {
			set("0s")
			f.change(t, f.names...)
			for _, name := range f.names {
				eventually(t, func() error { return waiting(t.Context(), f.of[name], v1alpha1.ReasonQuietPeriod) })
			}
			written := map[string]time.Time{}
			for _, name := range f.names {
				source := f.of[name].sourceObject("")
				must(t, k8s.Get(t.Context(), client.ObjectKeyFromObject(source), source))
				written[name] = lastWrite(source)
			}
			set(offset)
			f.check(t)
			for _, name := range f.names {
				// Timestamps have whole seconds.
				if at := stampedAt(t, f.of[name]); at.Sub(written[name]) < quiet-time.Second {
					t.Errorf("%s was changed at %s and restarted at %s, which is no quiet period of %s", f.of[name], written[name], at, quiet)
				}
			}
		})
	}
}

// nodeClockOffsets are clock skews that occur on real nodes.
var nodeClockOffsets = []string{"2m", "-2m"}

// The kubelet takes a container's start time from its node's clock. A skewed clock must neither hide a later change nor cause a restart for
// an earlier change.
func TestTheClockOfANodeIsWrong(t *testing.T) {
	m := startSingleManager(t)
	for _, offset := range nodeClockOffsets {
		t.Run("by "+offset, func(t *testing.T) {
			namespace := newNamespace(t)
			f := startFleet(t, namespace, len(kindsOf), func(i int) consumer {
				c := mixed(namespace, i)
				c.clock = offset
				return c
			})
			for range 2 {
				nextSecond() // A change in the second of a start may count as newer than the Pod.
				f.change(t, f.names...)
				f.check(t)
			}
			// While KICK is down, a Pod has the changes made before its creation, and no later change.
			m.Stop()
			nextSecond()
			f.change(t, f.names...)
			must(t, m.Start())
			f.check(t)
			m.Stop()
			nextSecond() // A write in the second of the last one leaves no new timestamp, so KICK would date it when it reads it.
			for _, name := range f.names {
				_, err := f.of[name].rewrite(t.Context(), "carried")
				must(t, err)
			}
			nextSecond()
			replacePods(t, f)
			must(t, m.Start())
			for _, name := range f.names {
				eventually(t, func() error { return f.of[name].settled(t.Context(), v1alpha1.PhaseNoLongerRequired) })
			}
			f.stampsAre(t)
		})
	}
}

// replacePods has new Pods made from the templates as they are.
func replacePods(t *testing.T, f *fleet) {
	t.Helper()
	for _, name := range f.names {
		old, err := f.of[name].pods(t.Context())
		must(t, err)
		for i := range old {
			must(t, k8s.Delete(t.Context(), &old[i]))
		}
	}
	for _, name := range f.names {
		eventually(t, func() error { return f.of[name].complete(t.Context()) })
	}
}
