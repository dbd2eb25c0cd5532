package notifications

import (
	"crypto/sha256"
	"sync"
	"time"

	"k8s.io/utils/lru"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
)

// receiver is shared by all notifications with the same URL and headers, because its rate limit applies to them all.
type receiver struct {
	mu    sync.Mutex
	known notify.Receiver
}

func (r *receiver) current() notify.Receiver {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known
}

// take reserves the receiver for one message. It returns false if the message has to wait.
func (r *receiver) take(now time.Time, free func(notify.Receiver) time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known.Gone || now.Before(free(r.known)) {
		return false
	}
	r.known = r.known.Busy(now)
	return true
}

func (r *receiver) answered(outcome notify.Outcome, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known = r.known.After(outcome, now)
}

// resume restores a pause that an earlier leader stored.
func (r *receiver) resume(pause *v1alpha1.NotificationPause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known == (notify.Receiver{}) {
		r.known = notify.Paused(pause)
	}
}

// tryAgain drops the back-off after a change of the configuration.
func (r *receiver) tryAgain(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known = r.known.Afresh(now)
}

// maxReceivers bounds the cache of recently used receivers.
const maxReceivers = 1000

// receivers finds a receiver by the digest of its endpoint.
type receivers struct {
	mu    sync.Mutex
	known *lru.Cache
}

func (r *receivers) of(endpoint [sha256.Size]byte) *receiver {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, found := r.known.Get(endpoint); found {
		return known.(*receiver)
	}
	made := &receiver{}
	r.known.Add(endpoint, made)
	return made
}
