package keylock

import (
	"runtime"
	"sync"
	"testing"
)

func TestALockExcludesOnlyTheSameKey(t *testing.T) {
	var locks Locks[string]
	unlock := locks.Lock("slow")
	count := 0
	var users sync.WaitGroup
	for range 100 {
		users.Go(func() {
			defer locks.Lock("other")()
			before := count
			runtime.Gosched()
			count = before + 1
		})
	}
	users.Wait()
	unlock()
	if count != 100 || len(locks.inUse) != 0 {
		t.Errorf("counted %d of 100, and %d locks are left", count, len(locks.inUse))
	}
}
