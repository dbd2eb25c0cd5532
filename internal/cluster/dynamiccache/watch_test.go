package dynamiccache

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

// fixture is a running watcher of lamps on a fake API server. The cache keeps the colour of a lamp.
type fixture struct {
	*Watch
	t         *testing.T
	client    *dynamicfake.FakeDynamicClient
	discovery *discoveryfake.FakeDiscovery
	clock     *testclock.FakePassiveClock

	stateMu             sync.Mutex
	served              bool
	errByVerb           map[string]error // by verb
	open                []watch.Interface
	changes             []string
	availabilityChanges int
}

func newFixture(t *testing.T, kind Kind) *fixture {
	b := &fixture{
		t: t, discovery: &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{}}, clock: testclock.NewFakePassiveClock(time.Unix(1e9, 0)),
		client: dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{
			lamps: "LampList",
		}),
	}
	b.discovery.Resources = []*metav1.APIResourceList{
		{GroupVersion: "example.com/v1", APIResources: []metav1.APIResource{{Name: lamps.Resource}}},
	}
	b.discovery.PrependReactor("*", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		b.stateMu.Lock()
		defer b.stateMu.Unlock()
		if b.errByVerb["discover"] != nil || b.served {
			return true, nil, b.errByVerb["discover"]
		}
		return true, nil, apierrors.NewNotFound(lamps.GroupResource(), "")
	})
	b.client.PrependReactor("list", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		b.stateMu.Lock()
		defer b.stateMu.Unlock()
		return b.errByVerb["list"] != nil, nil, b.errByVerb["list"]
	})
	b.client.PrependWatchReactor("*", func(action clienttesting.Action) (bool, watch.Interface, error) {
		b.stateMu.Lock()
		defer b.stateMu.Unlock()
		if err := b.errByVerb["watch"]; err != nil {
			return true, nil, err
		}
		events, err := b.client.Tracker().Watch(lamps, action.GetNamespace())
		b.open = append(b.open, events)
		return true, events, err
	})
	kind.Resource = lamps
	kind.Transform = func(lamp *unstructured.Unstructured) any { return lamp.Object["colour"] }
	kind.Indexes = map[string]func(any) []string{"initial": func(color any) []string { return []string{color.(string)[:1]} }}
	kind.OnChange = func(_ context.Context, before, after any) {
		b.locked(func() { b.changes = append(b.changes, fmt.Sprint(before, ">", after)) })
	}
	kind.OnAvailabilityChange = func(context.Context) { b.locked(func() { b.availabilityChanges++ }) }
	watcher := NewWithClients(b.client, b.discovery)
	watcher.clock = b.clock
	b.Watch = watcher.Add(kind)
	go func() { _ = watcher.Start(t.Context()) }()
	return b
}

func (b *fixture) locked(do func()) {
	b.stateMu.Lock()
	defer b.stateMu.Unlock()
	do()
}

// setResponses sets what the API server says from now on, and ends the open watches.
func (b *fixture) setResponses(served bool, errByVerb map[string]error) {
	b.locked(func() {
		b.served = served
		b.errByVerb = errByVerb
		for _, events := range b.open {
			events.Stop()
		}
	})
}

func (b *fixture) write(namespace, name string, color any) {
	b.t.Helper()
	lamp := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "example.com/v1", "kind": "Lamp", "metadata": map[string]any{"namespace": namespace, "name": name}, "colour": color,
	}}
	err := b.client.Tracker().Update(lamps, lamp, namespace)
	if apierrors.IsNotFound(err) {
		err = b.client.Tracker().Create(lamps, lamp, namespace)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *fixture) eventually(what string, condition func() bool) {
	b.t.Helper()
	err := utilwait.PollUntilContextTimeout(b.t.Context(), 5*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return condition(), nil })
	if err != nil {
		b.t.Fatalf("never %s: %+v, changes %v", what, b.Availability(), b.changes)
	}
}

func (b *fixture) waitForState(state State) {
	b.t.Helper()
	b.eventually(fmt.Sprint("in state ", state), func() bool { return b.Availability().State == state })
}

func (b *fixture) expectSyncState(state State) {
	b.t.Helper()
	if now := b.WaitForSync(b.t.Context()); now.State != state {
		b.t.Fatalf("settled as %+v, want state %d", now, state)
	}
}

// expectChanges waits for exactly these changes since the last call, in any order.
func (b *fixture) expectChanges(want ...string) {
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

func TestAWantedKindIsWatchedWhileItIsServed(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{Wanted: func(context.Context) (bool, error) { return true, nil }})
	b.write("hall", "a", "red")
	b.waitForState(Absent)

	b.setResponses(true, nil)
	b.watcher.TriggerDiscovery()
	b.waitForState(Readable)
	b.expectChanges("<nil>>red")

	missing := apierrors.NewNotFound(lamps.GroupResource(), "")
	b.setResponses(false, map[string]error{"list": missing, "watch": missing})
	b.waitForState(Absent)
	b.expectChanges("red><nil>")
	if left := b.In(""); len(left) > 0 {
		t.Errorf("objects of a kind that is gone: %v", left)
	}

	b.setResponses(true, nil)
	b.watcher.TriggerDiscovery()
	b.expectChanges("<nil>>red")
	b.eventually("told of each turn", func() (told bool) {
		b.locked(func() { told = b.availabilityChanges == 6 }) // Pending comes before each Readable.
		return told
	})
}

func TestTheCacheKeepsTransformedValuesOfItsNamespaces(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{Namespaces: []string{"hall", "shed", "hall"}})
	b.setResponses(true, nil)
	b.write("hall", "a", "red")
	b.write("shed", "a", "rose")
	b.write("attic", "a", "ruby")
	b.write("hall", "dark", nil)
	b.expectSyncState(Readable)
	b.expectChanges("<nil>>red", "<nil>>rose")
	got := fmt.Sprint(b.Get("shed", "a"), b.In("hall"), len(b.ByIndex("initial", "r")), b.Get("hall", "dark"))
	if want := "rose[red] 2 <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	b.write("hall", "a", "red")
	b.write("hall", "a", "blue")
	if err := b.client.Tracker().Delete(lamps, "shed", "a"); err != nil {
		t.Fatal(err)
	}
	b.expectChanges("red>blue", "rose><nil>")
}

func TestWaitForSyncDiscoversAnUnwantedKindOncePerPeriod(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{})
	b.expectSyncState(Absent)
	b.setResponses(true, nil)
	b.expectSyncState(Absent)
	if requested := len(b.discovery.Actions()) + len(b.client.Actions()); requested != 1 {
		t.Errorf("%d requests, want one", requested)
	}
	b.clock.SetTime(b.clock.Now().Add(discoveryPeriod))
	b.expectSyncState(Readable)
}

func TestAnOutdatedDiscoveryIsRepeated(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{})
	before := b.clock.Now().Add(-time.Second)
	b.expectSyncState(Absent)
	b.setResponses(true, nil)
	b.clock.SetTime(b.clock.Now().Add(time.Second))
	if got := b.WaitForSyncSince(t.Context(), before).State; got != Absent {
		t.Errorf("got %v, want the younger answer to hold", got)
	}
	if got := b.WaitForSyncSince(t.Context(), b.clock.Now()).State; got != Readable {
		t.Errorf("got %v, want a new answer", got)
	}
}

func TestAFailedDiscoveryIsNoProofOfAbsence(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{})
	b.setResponses(true, map[string]error{"discover": errors.New("connection refused")})
	b.expectSyncState(Pending)
	b.setResponses(true, nil)
	b.expectSyncState(Readable)
}

func TestARevokedAndRestoredPermissionIsDetected(t *testing.T) {
	for _, verb := range []string{"list", "watch"} {
		t.Run(verb, func(t *testing.T) {
			t.Parallel()
			b := newFixture(t, Kind{})
			b.setResponses(true, nil)
			b.write("hall", "a", "red")
			b.expectSyncState(Readable)
			b.expectChanges("<nil>>red")

			b.setResponses(true, map[string]error{verb: apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
			b.waitForState(Forbidden)
			b.write("hall", "a", "blue")
			if kept := b.Get("hall", "a"); kept != "red" {
				t.Errorf("the cache has %v", kept)
			}

			b.setResponses(true, nil)
			b.waitForState(Readable)
			if now := b.Get("hall", "a"); now != "blue" {
				t.Errorf("readable with the old value %v", now)
			}
		})
	}
}

func TestAForbiddenWatchIsRetriedWithoutAList(t *testing.T) {
	t.Parallel()
	b := newFixture(t, Kind{})
	b.setResponses(true, map[string]error{"watch": apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
	b.expectSyncState(Forbidden)
	b.eventually("retried", func() bool { return len(b.client.Actions()) >= 3 })
	if retry := b.client.Actions()[2]; retry.GetVerb() != "watch" {
		t.Errorf("retried with %v", retry)
	}
}
