package dynamiccache

import (
	"cmp"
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

// fixture is a running watcher of lamps on a fake API server. The cache keeps the color of a lamp.
type fixture struct {
	*Watch
	t         *testing.T
	client    *dynamicfake.FakeDynamicClient
	discovery *discoveryfake.FakeDiscovery
	clock     *testclock.FakePassiveClock

	stateMu             sync.Mutex
	served              bool
	errByVerb           map[string]error
	open                []watch.Interface
	changes             []string
	availabilityChanges int
}

func newFixture(t *testing.T, kind Kind) *fixture {
	f := &fixture{
		t: t, discovery: &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{}}, clock: testclock.NewFakePassiveClock(time.Unix(1e9, 0)),
		client: dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{
			lamps: "LampList",
		}),
	}
	f.discovery.Resources = []*metav1.APIResourceList{
		{GroupVersion: "example.com/v1", APIResources: []metav1.APIResource{{Name: lamps.Resource}}},
	}
	f.discovery.PrependReactor("*", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		f.stateMu.Lock()
		defer f.stateMu.Unlock()
		if f.errByVerb["discover"] != nil || f.served {
			return true, nil, f.errByVerb["discover"]
		}
		return true, nil, apierrors.NewNotFound(lamps.GroupResource(), "")
	})
	f.client.PrependReactor("list", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		f.stateMu.Lock()
		defer f.stateMu.Unlock()
		return f.errByVerb["list"] != nil, nil, f.errByVerb["list"]
	})
	f.client.PrependWatchReactor("*", func(action clienttesting.Action) (bool, watch.Interface, error) {
		f.stateMu.Lock()
		defer f.stateMu.Unlock()
		if err := cmp.Or(f.errByVerb["watch"], f.errByVerb["watch in "+action.GetNamespace()]); err != nil {
			return true, nil, err
		}
		events, err := f.client.Tracker().Watch(lamps, action.GetNamespace())
		f.open = append(f.open, events)
		return true, events, err
	})
	kind.Resource = lamps
	kind.Transform = func(lamp *unstructured.Unstructured) any { return lamp.Object["colour"] }
	kind.Indexes = map[string]func(any) []string{"initial": func(color any) []string { return []string{color.(string)[:1]} }}
	kind.OnChange = func(_ context.Context, before, after any) {
		f.locked(func() { f.changes = append(f.changes, fmt.Sprint(before, ">", after)) })
	}
	kind.OnAvailabilityChange = func(context.Context) { f.locked(func() { f.availabilityChanges++ }) }
	watcher := NewWithClients(f.client, f.discovery)
	watcher.clock = f.clock
	f.Watch = watcher.Add(kind)
	go func() { _ = watcher.Start(t.Context()) }()
	return f
}

func (f *fixture) locked(do func()) {
	f.stateMu.Lock()
	defer f.stateMu.Unlock()
	do()
}

// setResponses sets what the API server says from now on, and ends the open watches.
func (f *fixture) setResponses(served bool, errByVerb map[string]error) {
	f.locked(func() {
		f.served = served
		f.errByVerb = errByVerb
		for _, events := range f.open {
			events.Stop()
		}
	})
}

func (f *fixture) write(namespace, name string, color any) {
	f.t.Helper()
	lamp := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "example.com/v1", "kind": "Lamp", "metadata": map[string]any{"namespace": namespace, "name": name}, "colour": color,
	}}
	err := f.client.Tracker().Update(lamps, lamp, namespace)
	if apierrors.IsNotFound(err) {
		err = f.client.Tracker().Create(lamps, lamp, namespace)
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) eventually(what string, condition func() bool) {
	f.t.Helper()
	err := utilwait.PollUntilContextTimeout(f.t.Context(), 5*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return condition(), nil })
	if err != nil {
		f.t.Fatalf("never %s: %+v, changes %v", what, f.Availability(), f.changes)
	}
}

func (f *fixture) waitForState(state State) {
	f.t.Helper()
	f.eventually(fmt.Sprint("in state ", state), func() bool { return f.Availability().State == state })
}

func (f *fixture) expectSyncState(state State) {
	f.t.Helper()
	if now := f.WaitForSync(f.t.Context()); now.State != state {
		f.t.Fatalf("synced as %+v, want state %d", now, state)
	}
}

// expectChanges waits for exactly these changes since the last call, in any order.
func (f *fixture) expectChanges(want ...string) {
	f.t.Helper()
	slices.Sort(want)
	f.eventually(fmt.Sprint("reported ", want), func() (equal bool) {
		f.locked(func() {
			equal = slices.Equal(slices.Sorted(slices.Values(f.changes)), want)
			if equal {
				f.changes = nil
			}
		})
		return equal
	})
}

func TestAWantedKindIsWatchedWhileItIsServed(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{Wanted: func(context.Context) (bool, error) { return true, nil }})
	f.write("hall", "a", "red")
	f.waitForState(Absent)

	f.setResponses(true, nil)
	f.watcher.TriggerDiscovery()
	f.waitForState(Readable)
	f.expectChanges("<nil>>red")

	missing := apierrors.NewNotFound(lamps.GroupResource(), "")
	f.setResponses(false, map[string]error{"list": missing, "watch": missing})
	f.waitForState(Absent)
	f.expectChanges("red><nil>")
	if left := f.In(""); len(left) > 0 {
		t.Errorf("objects of a kind that is gone: %v", left)
	}

	f.setResponses(true, nil)
	f.watcher.TriggerDiscovery()
	f.expectChanges("<nil>>red")
	f.eventually("notified of each availability change", func() (notified bool) {
		f.locked(func() { notified = f.availabilityChanges == 6 }) // Pending comes before each Readable.
		return notified
	})
}

func TestTheCacheKeepsTransformedValuesOfItsNamespaces(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{Namespaces: []string{"hall", "shed", "hall"}})
	f.setResponses(true, nil)
	f.write("hall", "a", "red")
	f.write("shed", "a", "rose")
	f.write("attic", "a", "ruby")
	f.write("hall", "dark", nil)
	f.expectSyncState(Readable)
	f.expectChanges("<nil>>red", "<nil>>rose")
	got := fmt.Sprint(f.Get("shed", "a"), f.In("hall"), len(f.ByIndex("initial", "r")), f.Get("hall", "dark"))
	if want := "rose[red] 2 <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	f.write("hall", "a", "red")
	f.write("hall", "a", "blue")
	if err := f.client.Tracker().Delete(lamps, "shed", "a"); err != nil {
		t.Fatal(err)
	}
	f.expectChanges("red>blue", "rose><nil>")
}

func TestWaitForSyncDiscoversAnUnwantedKindOncePerPeriod(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{})
	f.expectSyncState(Absent)
	f.setResponses(true, nil)
	f.expectSyncState(Absent)
	if requested := len(f.discovery.Actions()) + len(f.client.Actions()); requested != 1 {
		t.Errorf("%d requests, want one", requested)
	}
	f.clock.SetTime(f.clock.Now().Add(discoveryPeriod))
	f.expectSyncState(Readable)
}

func TestAnAbsentGroupIsNotRequestedAgain(t *testing.T) {
	t.Parallel()
	kinds := &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{}}
	watcher := NewWithClients(nil, kinds)
	watcher.Add(Kind{Resource: lamps, Wanted: func(context.Context) (bool, error) { return true, nil }})
	var requested []string
	for range 3 {
		if err := watcher.Discover(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, action := range kinds.Actions() {
		requested = append(requested, action.GetResource().Resource)
	}
	if got := fmt.Sprint(requested); got != "[resource group group]" {
		t.Errorf("requested %s, want only the list of groups after the first discovery", got)
	}
}

func TestAnOutdatedDiscoveryIsRepeated(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{})
	before := f.clock.Now().Add(-time.Second)
	f.expectSyncState(Absent)
	f.setResponses(true, nil)
	f.clock.SetTime(f.clock.Now().Add(time.Second))
	if got := f.WaitForSyncSince(t.Context(), before).State; got != Absent {
		t.Errorf("got %v, want the newer discovery to be reused", got)
	}
	if got := f.WaitForSyncSince(t.Context(), f.clock.Now()).State; got != Readable {
		t.Errorf("got %v, want a new answer", got)
	}
}

func TestAFailedDiscoveryIsNoProofOfAbsence(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{})
	f.setResponses(true, map[string]error{"discover": errors.New("connection refused")})
	f.expectSyncState(Pending)
	f.setResponses(true, nil)
	f.expectSyncState(Readable)
}

func TestARevokedAndRestoredPermissionIsDetected(t *testing.T) {
	for _, verb := range []string{"list", "watch"} {
		t.Run(verb, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, Kind{})
			f.setResponses(true, nil)
			f.write("hall", "a", "red")
			f.expectSyncState(Readable)
			f.expectChanges("<nil>>red")

			f.setResponses(true, map[string]error{verb: apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
			f.waitForState(Forbidden)
			f.write("hall", "a", "blue")
			if kept := f.Get("hall", "a"); kept != "red" {
				t.Errorf("the cache has %v", kept)
			}

			f.setResponses(true, nil)
			f.waitForState(Readable)
			if now := f.Get("hall", "a"); now != "blue" {
				t.Errorf("readable with the old value %v", now)
			}
		})
	}
}

func TestAForbiddenWatchIsRetriedWithoutAList(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{})
	f.setResponses(true, map[string]error{"watch": apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no right"))})
	f.expectSyncState(Forbidden)
	f.eventually("retried", func() bool { return len(f.client.Actions()) >= 3 })
	if retry := f.client.Actions()[2]; retry.GetVerb() != "watch" {
		t.Errorf("retried with %v", retry)
	}
}

func TestAForbiddenNamespaceLeavesTheOthersReadable(t *testing.T) {
	t.Parallel()
	f := newFixture(t, Kind{Namespaces: []string{"hall", "cellar"}})
	f.setResponses(true, map[string]error{"watch in cellar": apierrors.NewForbidden(lamps.GroupResource(), "", errors.New("no Role"))})
	f.expectSyncState(Readable)
	for namespace, want := range map[string]State{"hall": Readable, "cellar": Forbidden} {
		if got := f.WaitForSync(t.Context(), namespace); got.State != want {
			t.Errorf("%s: %+v, want state %d", namespace, got, want)
		}
	}
}
