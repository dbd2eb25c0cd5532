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
	state notify.Receiver
}

func (r *receiver) current() notify.Receiver {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// reserve reserves the receiver for one message. It returns false if the message has to wait.
func (r *receiver) reserve(now time.Time, nextSendAt func(notify.Receiver) time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state.Gone || now.Before(nextSendAt(r.state)) {
		return false
	}
	r.state = r.state.Sending(now)
	return true
}

func (r *receiver) recordOutcome(outcome notify.Outcome, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = r.state.AfterAttempt(outcome, now)
}

// restorePause restores a pause that an earlier leader stored.
func (r *receiver) restorePause(pause *v1alpha1.NotificationPause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state == (notify.Receiver{}) {
		r.state = notify.PausedReceiver(pause)
	}
}

// resetBackoff drops the backoff after a change of the configuration.
func (r *receiver) resetBackoff(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = r.state.ResetBackoff(now)
}

// maxReceivers bounds the cache of recently used receivers.
const maxReceivers = 1000

// receivers finds a receiver by the digest of its endpoint.
type receivers struct {
	mu         sync.Mutex
	byEndpoint *lru.Cache
}

func (r *receivers) of(endpoint [sha256.Size]byte) *receiver {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, found := r.byEndpoint.Get(endpoint); found {
		return known.(*receiver)
	}
	created := &receiver{}
	r.byEndpoint.Add(endpoint, created)
	return created
}
