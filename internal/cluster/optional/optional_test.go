package optional

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilwait "k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	discoveryfake "k8s.io/client-go/discovery/fake"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
	testclock "k8s.io/utils/clock/testing"
)

var lamps = schema.GroupVersionResource{Group: "example.com", Version: "v1", Resource: "lamps"}

// bed is a running watcher of lamps on a fake API server. The cache keeps the colour of a lamp.
type bed struct {
	*Watch
	t         *testing.T
	client    *dynamicfake.FakeDynamicClient
	discovery *discoveryfake.FakeDiscovery
	clock     *testclock.FakePassiveClock

	guard   sync.Mutex
	served  bool
	refusal map[string]error // by verb
	open    []watch.Interface
	changes []string
	turns   int
}

func newBed(t *testing.T, kind Kind) *bed {
	b := &bed{
		t: t, discovery: &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{}}, clock: testclock.NewFakePassiveClock(time.Unix(1e9, 0)),
		client: dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{
			lamps: "LampList",
		}),
	}
	b.discovery.Resources = []*metav1.APIResourceList{
		{GroupVersion: "example.com/v1", APIResources: []metav1.APIResource{{Name: lamps.Resource}}},
	}
	b.discovery.PrependReactor("*", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		b.guard.Lock()
		defer b.guard.Unlock()
		if b.refusal["discover"] != nil || b.served {
			return true, nil, b.refusal["discover"]
		}
		return true, nil, apierrors.NewNotFound(lamps.GroupResource(), "")
	})
	b.client.PrependReactor("list", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		b.guard.Lock()
		defer b.guard.Unlock()
		return b.refusal["list"] != nil, nil, b.refusal["list"]
	})
	b.client.PrependWatchReactor("*", func(action clienttesting.Action) (bool, watch.Interface, error) {
		b.guard.Lock()
		defer b.guard.Unlock()
		if err := b.refusal["watch"]; err != nil {
			return true, nil, err
		}
		events, err := b.client.Tracker().Watch(lamps, action.GetNamespace())
		b.open = append(b.open, events)
		return true, events, err
	})
	kind.Resource = lamps
	kind.Reduce = func(lamp *unstructured.Unstructured) any { return lamp.Object["colour"] }
	kind.Indexes = map[string]func(any) []string{"initial": func(colour any) []string { return []string{colour.(string)[:1]} }}
	kind.Changed = func(_ context.Context, before, after any) {
		b.locked(func() { b.changes = append(b.changes, fmt.Sprint(before, ">", after)) })
	}
	kind.Turned = func(context.Context) { b.locked(func() { b.turns++ }) }
	watcher := NewWithClients(b.client, b.discovery)
	watcher.clock = b.clock
	b.Watch = watcher.Add(kind)
	go func() { _ = watcher.Start(t.Context()) }()
	return b
}

func (b *bed) locked(do func()) {
	b.guard.Lock()
	defer b.guard.Unlock()
	do()
}

// answer sets what the API server says from now on, and ends the open watches.
func (b *bed) answer(served bool, refusal map[string]error) {
	b.locked(func() {
		b.served, b.refusal = served, refusal
		for _, events := range b.open {
			events.Stop()
		}
	})
}

func (b *bed) write(namespace, name string, colour any) {
	b.t.Helper()
	lamp := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "example.com/v1", "kind": "Lamp", "metadata": map[string]any{"namespace": namespace, "name": name}, "colour": colour,
	}}
	err := b.client.Tracker().Update(lamps, lamp, namespace)
	if apierrors.IsNotFound(err) {
		err = b.client.Tracker().Create(lamps, lamp, namespace)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bed) eventually(what string, holds func() bool) {
	b.t.Helper()
	err := utilwait.PollUntilContextTimeout(b.t.Context(), 5*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return holds(), nil })
	if err != nil {
		b.t.Fatalf("never %s: %+v, changes %v", what, b.Availability(), b.changes)
	}
}

func (b *bed) becomes(state State) {
	b.t.Helper()
	b.eventually(fmt.Sprint("in state ", state), func() bool { return b.Availability().State == state })
}

func (b *bed) settles(state State) {
	b.t.Helper()
	if now := b.Settle(b.t.Context()); now.State != state {
		b.t.Fatalf("settled as %+v, want state %d", now, state)
	}
}

// reports waits for exactly these changes since the last call, in any order.
func (b *bed) reports(want ...string) {
	b.t.Helper()
	slices.Sort(want)
	b.eventually(fmt.Sprint("reported ", want), func() (equal bool) {
		b.locked(func() {
			if equal = slices.Equal(slices.Sorted(slices.Values(b.changes)), want); equal {
				b.changes = nil
			}
		})
		return equal
	})
}

func TestAWantedKindIsFollowedAsItComesAndGoes(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{Wanted: func(context.Context) (bool, error) { return true, nil }})
	b.write("hall", "a", "red")
	b.becomes(Absent)

	b.answer(true, nil)
	b.watcher.Nudge()
	b.becomes(Readable)
	b.reports("<nil>>red")

	missing := apierrors.NewNotFound(lamps.GroupResource(), "")
	b.answer(false, map[string]error{"list": missing, "watch": missing})
	b.becomes(Absent)
	b.reports("red><nil>")
	if left := b.In(""); len(left) > 0 {
		t.Errorf("objects of a kind that is gone: %v", left)
	}

	b.answer(true, nil)
	b.watcher.Nudge()
	b.reports("<nil>>red")
	b.eventually("told of each turn", func() (told bool) {
		b.locked(func() { told = b.turns == 6 }) // Pending comes before each Readable.
		return told
	})
}

func TestTheCacheKeepsReducedValuesOfItsNamespaces(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{Namespaces: []string{"hall", "shed", "hall"}})
	b.answer(true, nil)
	b.write("hall", "a", "red")
	b.write("shed", "a", "rose")
	b.write("attic", "a", "ruby")
	b.write("hall", "dark", nil)
	b.settles(Readable)
	b.reports("<nil>>red", "<nil>>rose")
	got := fmt.Sprint(b.Get("shed", "a"), b.In("hall"), len(b.ByIndex("initial", "r")), b.Get("hall", "dark"))
	if want := "rose[red] 2 <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	b.write("hall", "a", "red")
	b.write("hall", "a", "blue")
	if err := b.client.Tracker().Delete(lamps, "shed", "a"); err != nil {
		t.Fatal(err)
	}
	b.reports("red>blue", "rose><nil>")
}

func TestSettleAsksForAnUnwantedKindOnceInAPeriod(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{})
	b.settles(Absent)
	b.answer(true, nil)
	b.settles(Absent)
	if asked := len(b.discovery.Actions()) + len(b.client.Actions()); asked != 1 {
		t.Errorf("%d requests, want one", asked)
	}
	b.clock.SetTime(b.clock.Now().Add(discoveryPeriod))
	b.settles(Readable)
}

func TestAnAnswerFromBeforeAnInstantIsAskedAgain(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{})
	before := b.clock.Now().Add(-time.Second)
	b.settles(Absent)
	b.answer(true, nil)
	b.clock.SetTime(b.clock.Now().Add(time.Second))
	if got := b.SettleSince(t.Context(), before).State; got != Absent {
		t.Errorf("got %v, want the younger answer to hold", got)
	}
	if got := b.SettleSince(t.Context(), b.clock.Now()).State; got != Readable {
		t.Errorf("got %v, want a new answer", got)
	}
}

func TestAFailedDiscoveryIsNoProofOfAbsence(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{})
	b.answer(true, map[string]error{"discover": errors.New("connection refused")})
	b.settles(Pending)
	b.answer(true, nil)
	b.settles(Readable)
}

func TestARightIsNoticedWhenItGoesAndComes(t *testing.T) {
	for _, verb := range []string{"list", "watch"} {
		t.Run(verb, func(t *testing.T) {
			t.Parallel()
			b := newBed(t, Kind{})
			b.answer(true, nil)
			b.write("hall", "a", "red")
			b.settles(Readable)
			b.reports("<nil>>red")

			b.answer(true, map[string]error{verb: apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
			b.becomes(Forbidden)
			b.write("hall", "a", "blue")
			if kept := b.Get("hall", "a"); kept != "red" {
				t.Errorf("the cache has %v", kept)
			}

			b.answer(true, nil)
			b.becomes(Readable)
			if now := b.Get("hall", "a"); now != "blue" {
				t.Errorf("readable with the old value %v", now)
			}
		})
	}
}

func TestAForbiddenWatchIsRetriedWithoutAList(t *testing.T) {
	t.Parallel()
	b := newBed(t, Kind{})
	b.answer(true, map[string]error{"watch": apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
	b.settles(Forbidden)
	b.eventually("retried", func() bool { return len(b.client.Actions()) >= 3 })
	if retry := b.client.Actions()[2]; retry.GetVerb() != "watch" {
		t.Errorf("retried with %v", retry)
	}
}
