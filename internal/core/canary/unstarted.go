package canary

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// A canary that has not started has no trial that a user could name. The ID of such a wait lists one checksum for each awaited change, so
// a decision with that ID applies to no other change and to no other canary. The ledger stores the decision as a skipped trial.
const (
	// unstartedPrefix begins like the ID of a trial, so the webhook asks for the same permissions.
	unstartedPrefix = "trial-none"
	// SkippedStamp is the stamp of a skipped trial, which no restart has.
	SkippedStamp = "skipped"
	// maxUnstartedChanges is how many checksums fit into spec.proceed.stamp.
	maxUnstartedChanges = 6
)

// AwaitsUnstarted reports whether a gate, which may be nil, waits for a canary that is Unstarted.
func AwaitsUnstarted(gate *v1alpha1.Gate) bool {
	return gate != nil && strings.HasPrefix(gate.Trial, unstartedPrefix)
}

// IsSkipped reports whether a trial only records a user's decision to go on without an Unstarted canary. It never gets a result. If the
// canary restarts after all, that restart has a trial of its own.
func IsSkipped(trial v1alpha1.Trial) bool { return trial.Stamp == SkippedStamp }

// Unstarted reports whether an awaited canary has no trial of the change, and may never get one.
func (p Peer) Unstarted() bool { return !p.UntriedAt.IsZero() && p.State != AboutToRestart }

// AwaitsSync reports whether the restart of an Unstarted canary waits for its GitOps owner.
func (p Peer) AwaitsSync() bool {
	return p.request != nil && p.request.Status.Phase == v1alpha1.PhaseWaitingForApplicationSync
}

// checksum stands for an Unstarted canary with one change, and reveals neither its name nor its namespace.
func (p Peer) checksum() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", p.UID, p.AwaitedFor.Source, p.UntriedAt.UnixMicro()))
	return fmt.Sprintf("-%x", sum[:4])
}

// unstartedWaits returns a canary once for each change that it has not started with, beginning with the given one.
func (a *Assignment) unstartedWaits(first Peer) []Peer {
	waits := []Peer{first}
	for _, peer := range a.WaitsFor {
		isSame := func(other Peer) bool { return other.checksum() == peer.checksum() }
		if peer.ID == first.ID && peer.Unstarted() && !slices.ContainsFunc(waits, isSame) {
			waits = append(waits, peer)
		}
	}
	return waits[:min(len(waits), maxUnstartedChanges)]
}

func idOfWaits(waits []Peer) string {
	parts := []string{unstartedPrefix}
	for _, peer := range waits {
		parts = append(parts, peer.checksum())
	}
	return strings.Join(parts, "")
}

// UnstartedID returns the ID that skips a canary for the newest changes in its own request. It serves a user who sees no follower.
func UnstartedID(request *v1alpha1.KickRequest) string {
	changes := requeststatus.Changes(request.Status.Causes)
	var waits []Peer
	for _, source := range changes.NewestFirst() {
		waits = append(waits, Peer{UID: request.Spec.TargetRef.UID, AwaitedFor: Change{Source: source}, UntriedAt: changes[source]})
	}
	return idOfWaits(waits[:min(len(waits), maxUnstartedChanges)])
}

// skippedUnstarted lists the Unstarted canaries that a decision names: the workload's own, or the one on the canary's request. Each has
// that decision, and the start of its skipped trial.
func (a *Assignment) skippedUnstarted(own *v1alpha1.Proceed, input Input) (skipped []Peer) {
	for _, peer := range a.WaitsFor {
		switch {
		case input.honors(own) && peer.isNamedIn(own.Stamp) && a.reaches(own, peer):
			peer.Proceed = own
		case peer.isSkippedByItsOwner(input):
			peer.Proceed = peer.request.Spec.Proceed
		default:
			continue
		}
		peer.RestartedAt = input.Now.Truncate(time.Microsecond)
		skipped = append(skipped, peer)
	}
	return skipped
}

// isSkippedByItsOwner checks the decision on the canary's request. That request shows only the newest change of a source, so a decision
// about that change covers the earlier changes of other keys too.
func (p Peer) isSkippedByItsOwner(input Input) bool {
	if !p.Unstarted() || p.request == nil || !input.honors(p.request.Spec.Proceed) {
		return false
	}
	newest := p
	newest.UntriedAt = timeutil.Latest(p.UntriedAt, requeststatus.Changes(p.request.Status.Causes)[p.AwaitedFor.Source])
	return p.isNamedIn(p.request.Spec.Proceed.Stamp) || newest.isNamedIn(p.request.Spec.Proceed.Stamp)
}

func (p Peer) isNamedIn(id string) bool {
	return p.Unstarted() && strings.HasPrefix(id, unstartedPrefix) && strings.Contains(id, p.checksum())
}
