package notifications

import (
	"crypto/sha256"
	"maps"
	"sync"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// teamsPosts holds the time of the latest post in the format Teams for each digest of a URL. Teams counts posts for each connection.
// KICK cannot see which workflows share one, but notifications with the same URL do, whatever their headers.
type teamsPosts struct {
	mu    sync.Mutex
	byURL map[[sha256.Size]byte]time.Time
}

func (p *teamsPosts) latest(url [sha256.Size]byte) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byURL[url]
}

// record records a post if allowed accepts the time of the latest post. It reports whether it did.
func (p *teamsPosts) record(url [sha256.Size]byte, now time.Time, allowed func(latest time.Time) bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !allowed(p.byURL[url]) {
		return false
	}
	maps.DeleteFunc(p.byURL, func(_ [sha256.Size]byte, at time.Time) bool { return now.Sub(at) > notify.TeamsInterval })
	p.byURL[url] = now
	return true
}

func (d *delivery) postsToTeams() bool { return d.notification.Spec.Format == v1alpha1.FormatTeams }

// assumeRecentPost keeps the rate across a change of leader, because the previous leader may just have posted.
func (d *delivery) assumeRecentPost() {
	if d.postsToTeams() {
		d.teamsPosts.record(d.state.address.url, d.now, time.Time.IsZero)
	}
}

// pace says when one kind of message may be sent.
type pace struct {
	nextSendAt    func(notify.Receiver) time.Time
	teamsInterval time.Duration
}

var (
	messagePace = pace{notify.Receiver.NextSendAt, notify.TeamsInterval}
	testPace    = pace{notify.Receiver.NextTestSendAt, notify.TeamsTestInterval}
)

// nextSendAt returns when the receiver and the format allow the next message.
func (d *delivery) nextSendAt(p pace) time.Time {
	at := p.nextSendAt(d.state.receiver.current())
	if !d.postsToTeams() {
		return at
	}
	return timeutil.Latest(at, d.teamsPosts.latest(d.state.address.url).Add(p.teamsInterval))
}

// reserve reserves the receiver for one attempt. It returns false if the message has to wait.
func (d *delivery) reserve(p pace) bool {
	now := d.Now() // The reads and writes of this reconcile may have taken long.
	if !d.postsToTeams() {
		return d.state.receiver.reserve(now, p.nextSendAt)
	}
	return d.teamsPosts.record(d.state.address.url, now, func(latest time.Time) bool {
		return now.Sub(latest) >= p.teamsInterval && d.state.receiver.reserve(now, p.nextSendAt)
	})
}

// pendingCount is the number of messages that the metric and its alert report. A healthy queue for Teams can last for hours, so it does not
// count.
func (d *delivery) pendingCount(result statusResult) int {
	if d.postsToTeams() && result == readyResult {
		return 0
	}
	return len(d.unsent)
}
