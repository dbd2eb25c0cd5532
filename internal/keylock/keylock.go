// Package keylock has one lock for each key. Hashed locks would let a slow namespace delay the keys that share its locks.
package keylock

import "sync"

// Locks holds the locks that are in use. The zero value is ready for use.
type Locks[K comparable] struct {
	mu    sync.Mutex
	inUse map[K]*lock
}

type lock struct {
	sync.Mutex
	users int
}

// Lock waits for the lock of a key, and returns the function that unlocks it.
func (l *Locks[K]) Lock(key K) (unlock func()) {
	l.mu.Lock()
	if l.inUse == nil {
		l.inUse = map[K]*lock{}
	}
	if l.inUse[key] == nil {
		l.inUse[key] = &lock{}
	}
	held := l.inUse[key]
	held.users++
	l.mu.Unlock()

	held.Lock()
	return func() {
		held.Unlock()
		l.mu.Lock()
		defer l.mu.Unlock()
		held.users--
		if held.users == 0 {
			delete(l.inUse, key)
		}
	}
}
