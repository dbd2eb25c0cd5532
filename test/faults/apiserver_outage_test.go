//go:build cluster

package faults

import (
	"errors"
	"fmt"
	"testing"
	"time"

	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/testbed"
)

// shortOrFull is how long a disturbance takes: a sample, or all of it in a full run.
func shortOrFull(sample, whole time.Duration) time.Duration {
	if full() {
		return whole
	}
	return sample
}

func ready(t *testing.T, m *Manager) {
	t.Helper()
	eventually(t, func() error { return m.Ready(t.Context()) })
}

// While KICK's API server is down, a second API server on the same etcd accepts a change.
func TestTheAPIServerIsDown(t *testing.T) {
	m := startSingleManager(t)
	other := secondServer(t)
	f := newFleet(t, 4)
	ready(t, m)
	f.change(t, "w0")
	bed.Component(testbed.APIServer).Stop()
	began := time.Now()
	eventually(t, func() error {
		if m.Ready(t.Context()) == nil {
			return errors.New("the manager is ready and sees nothing")
		}
		return nil
	})
	f.changeThrough(t, other, "w1")
	eventually(t, func() error {
		if left := shortOrFull(20*time.Second, 2*time.Minute) - time.Since(began); left > 0 {
			return fmt.Errorf("the API server is to stay away for another %s", left)
		}
		return nil
	})
	f.changeThrough(t, other, "w2")
	must(t, bed.Component(testbed.APIServer).Start(t.Context()))
	f.change(t, "w3")
	f.check(t)
	ready(t, m)
	f.change(t, "w0", "w2")
	f.check(t)
	if !m.Running() {
		t.Error("the manager gave up")
	}
}

// secondServer starts another API server for one test, and returns an administrator's client to it.
func secondServer(t *testing.T) client.Client {
	t.Helper()
	config, err := bed.StartSecondAPIServer(t.Context())
	must(t, err)
	t.Cleanup(bed.Component(testbed.SecondAPIServer).Stop)
	other, err := client.New(config, client.Options{Scheme: clientgoscheme.Scheme})
	must(t, err)
	return other
}

func TestEtcdIsRestarted(t *testing.T) {
	startSingleManager(t)
	f := newFleet(t, 3)
	f.change(t, "w0")
	bed.Component(testbed.Etcd).Kill()
	must(t, bed.Component(testbed.Etcd).Start(t.Context()))
	f.change(t, "w1")
	f.check(t)
	f.change(t, f.names...)
	f.check(t)
}

func TestWatchesAreCutAllTheTime(t *testing.T) {
	m := startSingleManager(t)
	f := newFleet(t, 5)
	began := time.Now()
	for round := 0; time.Since(began) < shortOrFull(10*time.Second, time.Minute); round++ {
		m.Proxy.CutWatches()
		f.change(t, f.names[round%len(f.names)])
		time.Sleep(time.Second) // the interval of the fault
		if round >= len(f.names) {
			f.check(t) // The two changes of the source must not be coalesced.
		}
	}
	f.check(t)
}

// KICK must discard a truncated list: the missing objects are neither deleted nor new.
func TestTheFirstListOfSecretsIsTruncated(t *testing.T) {
	m := startSingleManager(t)
	f := newFleet(t, 10)
	m.Kill()
	before := map[string]string{}
	for _, name := range f.names[1:] {
		record, err := recordOf(t.Context(), f.namespace, name)
		must(t, err)
		before[name] = record.ChangedAt.String()
	}
	nextSecond()
	f.change(t, "w0")
	var plans []*Injection
	for _, verb := range []string{"watch", "list"} {
		for n := range 5 {
			plans = append(plans, m.Proxy.Arm(&Injection{At: Nth{Call: Call{Verb: verb, Resource: "secrets"}, N: n + 1}, Fault: CutHalf}))
		}
	}
	must(t, m.Start())
	f.check(t)
	for _, name := range f.names[1:] {
		record, err := recordOf(t.Context(), f.namespace, name)
		must(t, err)
		if got := record.ChangedAt.String(); got != before[name] {
			t.Errorf("the record of %s is of %s, want %s", name, got, before[name])
		}
	}
	injected := 0
	for _, injection := range plans {
		if injection.Fired() {
			injected++
		}
		m.Proxy.Disarm(injection)
	}
	if injected < 5 {
		t.Errorf("only %d lists were broken off", injected)
	}
}

func TestTheAPIServerRefusesEverythingForAWhile(t *testing.T) {
	for _, fault := range []Fault{Fail429, Fail500, ResetBefore, ResetAfter} {
		t.Run(string(fault), func(t *testing.T) {
			m := startSingleManager(t)
			f := newFleet(t, 5)
			injection := m.Proxy.Arm(&Injection{At: Nth{N: 1}, Fault: fault, Always: true})
			f.change(t, f.names...)
			m.Proxy.CutWatches()
			began := time.Now()
			eventually(t, func() error {
				if left := shortOrFull(5*time.Second, 30*time.Second) - time.Since(began); left > 0 {
					return fmt.Errorf("the storm is to last for another %s", left)
				}
				return nil
			})
			m.Proxy.Disarm(injection)
			f.check(t)
			if !injection.Fired() {
				t.Error("no request was refused")
			}
		})
	}
}
