package restarts

import (
	"cmp"
	"container/list"
	"fmt"
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/sortutil"
)

// waitingList holds the workloads that only a concurrency limit blocks. Workloads with equal slot specs wait in one line, so that the cost
// of choosing the next workload does not depend on how many wait. The zero value is empty.
type waitingList struct {
	waiters map[workload.Key]*list.Element
	// lines holds the lines of each namespace.
	lines map[string][]*line
	// rotations holds the lines that compete for the same limits across namespaces, in the order of their turns.
	rotations map[string]*list.List
	arrivals  int
	// lastServed is the namespace that was chosen last.
	lastServed string
}

// line holds the waiters of one namespace that have equal slot specs, in the order of their arrival.
type line struct {
	spec     gate.SlotSpec
	waiters  list.List
	rotation string
	turn     *list.Element
}

type waiter struct {
	key     workload.Key
	line    *line
	arrival int
}

func (l *line) first() waiter { return l.waiters.Front().Value.(waiter) }

// slotSpecOf returns the slot spec with which a workload waits, and false if it does not wait.
func (w *waitingList) slotSpecOf(key workload.Key) (gate.SlotSpec, bool) {
	if element := w.waiters[key]; element != nil {
		return element.Value.(waiter).line.spec, true
	}
	return gate.SlotSpec{}, false
}

// with returns the workloads whose slot specs match.
func (w *waitingList) with(matches func(gate.SlotSpec) bool) (keys []workload.Key) {
	for _, namespace := range slices.Sorted(maps.Keys(w.lines)) {
		for _, l := range w.lines[namespace] {
			if !matches(l.spec) {
				continue
			}
			for element := l.waiters.Front(); element != nil; element = element.Next() {
				keys = append(keys, element.Value.(waiter).key)
			}
		}
	}
	return keys
}

// add puts a workload at the end of the line for its slot spec, or at the front. The workload leaves the line that it was in.
func (w *waitingList) add(key workload.Key, spec gate.SlotSpec, atFront bool) {
	w.remove(key)
	joined := w.lineFor(key.Namespace, spec)
	w.arrivals++
	if atFront {
		w.waiters[key] = joined.waiters.PushFront(waiter{key, joined, -w.arrivals})
	} else {
		w.waiters[key] = joined.waiters.PushBack(waiter{key, joined, w.arrivals})
	}
}

func (w *waitingList) lineFor(namespace string, spec gate.SlotSpec) *line {
	if i := slices.IndexFunc(w.lines[namespace], func(l *line) bool { return l.spec.Equal(spec) }); i >= 0 {
		return w.lines[namespace][i]
	}
	if w.waiters == nil {
		w.waiters = map[workload.Key]*list.Element{}
		w.lines = map[string][]*line{}
		w.rotations = map[string]*list.List{}
	}
	shared := slices.DeleteFunc(slices.Clone(spec.Limits), func(limit gate.PoolLimit) bool { return limit.Namespace != "" })
	opened := &line{spec: spec, rotation: fmt.Sprint(spec.Urgent, shared)}
	if w.rotations[opened.rotation] == nil {
		w.rotations[opened.rotation] = list.New()
	}
	opened.turn = w.rotations[opened.rotation].PushBack(opened)
	w.lines[namespace] = append(w.lines[namespace], opened)
	return opened
}

// remove takes a workload off the list, if it is there.
func (w *waitingList) remove(key workload.Key) {
	element := w.waiters[key]
	if element == nil {
		return
	}
	delete(w.waiters, key)
	left := element.Value.(waiter).line
	left.waiters.Remove(element)
	if left.waiters.Len() > 0 {
		return
	}
	w.lines[key.Namespace] = slices.DeleteFunc(w.lines[key.Namespace], func(l *line) bool { return l == left })
	if len(w.lines[key.Namespace]) == 0 {
		delete(w.lines, key.Namespace)
	}
	w.rotations[left.rotation].Remove(left.turn)
	if w.rotations[left.rotation].Len() == 0 {
		delete(w.rotations, left.rotation)
	}
}

// pop takes the next workload that may restart off the list. The namespace with the fewest running restarts goes first, and namespaces
// with equally many take turns. Within a namespace, an urgent restart goes first, and then the one that has waited longest.
func (w *waitingList) pop(usage *gate.Usage) (key workload.Key, spec gate.SlotSpec, found bool) {
	var candidates []*line
	for _, namespace := range w.namespacesInTurn(usage) {
		allowed := slices.DeleteFunc(slices.Clone(w.lines[namespace]), func(l *line) bool { return !usage.Allows(l.spec) })
		if len(allowed) > 0 {
			candidates = append(candidates, slices.MinFunc(allowed, byUrgencyAndArrival))
		}
	}
	if len(candidates) == 0 {
		return key, spec, false
	}
	chosen := slices.MinFunc(candidates, func(a, b *line) int {
		x := a.first().key.Namespace
		y := b.first().key.Namespace
		fewerRunning := cmp.Compare(usage.InNamespace(x), usage.InNamespace(y))
		return cmp.Or(fewerRunning, sortutil.TrueFirst(x != w.lastServed, y != w.lastServed), byUrgencyAndArrival(a, b))
	})
	key = chosen.first().key
	w.lastServed = key.Namespace
	w.rotations[chosen.rotation].MoveToBack(chosen.turn)
	w.remove(key)
	return key, chosen.spec, true
}

// namespacesInTurn returns the namespaces that pop has to compare. Each rotation is read only up to its first namespace without a running
// restart. Those behind it cannot win: they have no fewer restarts, a later turn, and the same shared limits.
func (w *waitingList) namespacesInTurn(usage *gate.Usage) (namespaces []string) {
	if !usage.Allows(gate.SlotSpec{}) {
		return nil
	}
	for _, rotation := range w.rotations {
		for turn := rotation.Front(); turn != nil; turn = turn.Next() {
			namespace := turn.Value.(*line).first().key.Namespace
			namespaces = append(namespaces, namespace)
			if usage.InNamespace(namespace) == 0 {
				break
			}
		}
	}
	slices.Sort(namespaces)
	return slices.Compact(namespaces)
}

func byUrgencyAndArrival(a, b *line) int {
	return cmp.Or(sortutil.TrueFirst(a.spec.Urgent, b.spec.Urgent), cmp.Compare(a.first().arrival, b.first().arrival))
}
