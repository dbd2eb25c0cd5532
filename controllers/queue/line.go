package queue

import (
	"container/list"
	"maps"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

// line holds keys that were taken from a queue and cannot run yet. The zero value is empty.
type line[K comparable] struct {
	byPriority map[int]*list.List
	positions  map[K]position
}

type position struct {
	priority int
	element  *list.Element
}

// add puts a key at the end of its priority. A key that is in the line moves only to a higher priority.
func (l *line[K]) add(key K, priority int) {
	if at, found := l.positions[key]; found && at.priority >= priority {
		return
	}
	l.remove(key)
	if l.byPriority == nil {
		l.byPriority = map[int]*list.List{}
		l.positions = map[K]position{}
	}
	if l.byPriority[priority] == nil {
		l.byPriority[priority] = list.New()
	}
	l.positions[key] = position{priority, l.byPriority[priority].PushBack(key)}
}

// higherPriority compares a priority with the one that the key has in the line, if it is there.
func (l *line[K]) higherPriority(key K, priority int) int {
	if at, found := l.positions[key]; found {
		return max(priority, at.priority)
	}
	return priority
}

func (l *line[K]) remove(key K) {
	at, found := l.positions[key]
	if !found {
		return
	}
	delete(l.positions, key)
	l.byPriority[at.priority].Remove(at.element)
	if l.byPriority[at.priority].Len() == 0 {
		delete(l.byPriority, at.priority)
	}
}

// first returns the oldest key of the highest priority.
func (l *line[K]) first() (key K, priority int, found bool) {
	if len(l.byPriority) == 0 {
		return key, 0, false
	}
	priority = slices.Max(slices.Collect(maps.Keys(l.byPriority)))
	return l.byPriority[priority].Front().Value.(K), priority, true
}

// nextAdmitted takes keys from a queue until admit lets one run.
func nextAdmitted[K comparable](
	q priorityqueue.PriorityQueue[K], admit func(key K, priority int) (int, bool),
) (key K, priority int, shutdown bool) {
	for {
		key, priority, shutdown = q.GetWithPriority()
		if shutdown {
			return key, priority, true
		}
		if priority, admitted := admit(key, priority); admitted {
			return key, priority, false
		}
	}
}
