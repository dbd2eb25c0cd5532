package assess

import (
	"fmt"
	"strings"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// Ending says how the Pods got the changes.
type Ending int

// The endings.
const (
	NoRestartNeeded Ending = iota
	RestartComplete
	CompleteAfterAll
	ReplacedManually
)

// ownEnding is the ending of KICK's own restart.
func ownEnding(s *subject) Ending {
	history := s.status.History
	inHistory := s.Restart != nil && s.Restart.Draft == nil
	hadFailed := len(history) > 0 && history[0].Failure != ""
	switch {
	case s.Rollout.OnDelete:
		return ReplacedManually
	case s.Stage == stored.Failed, inHistory && hadFailed:
		return CompleteAfterAll
	default:
		return RestartComplete
	}
}

// Restarted reports whether KICK's own restart brought the changes.
func (e Ending) Restarted() bool { return e >= RestartComplete }

// endings holds a claim with a place for its limits, and words that claim nothing.
var endings = map[Ending]struct{ claim, done string }{
	NoRestartNeeded: {"every running Pod%s is up to date", "no Pod is older than the latest change"},
	RestartComplete: {"the restart is complete and every Pod%s is up to date", "the restart is complete"},
	CompleteAfterAll: {"the restart recovered from a failure and is complete, and every Pod%s is up to date",
		"the restart recovered from a failure and is complete"},
	ReplacedManually: {"every Pod%s was replaced and is up to date", "the Pods were replaced"},
}

// Exceptions are the Pods that KICK cannot verify.
type Exceptions struct {
	// Partition is true if Pods below a partition may lack a change.
	Partition bool
	// SilentNodes are the nodes that are not ready. An old Pod may still run there.
	SilentNodes []string
	// Overdue are the old Pods that have outlasted their grace period.
	Overdue []string
	// Reborn are the sources of which a kubelet may serve the copy of an immutable predecessor.
	Reborn []deps.Source
	// Doubts say what could go unnoticed: a rotation by the Secrets Store CSI driver, or the Pods on the other side of a workloadRef.
	Doubts []string
	// Unreadable names the Secrets that KICK may not read. Any Pod may have an old value of them.
	Unreadable []string
	// Unready are the Pods that are not ready, through no fault of the restart. None of them is old.
	Unready []string
}

// Any reports whether some Pod may run with old content.
func (e Exceptions) Any() bool {
	return e.Partition || len(e.SilentNodes)+len(e.Overdue)+len(e.Reborn)+len(e.Doubts)+len(e.Unreadable) > 0
}

// Caveat says why no Pod provably has the recreated sources, empty if there is none.
func (e Exceptions) Caveat() string {
	if len(e.Reborn) == 0 {
		return ""
	}
	names := make([]string, len(e.Reborn))
	for i, source := range e.Reborn {
		names[i] = fmt.Sprintf("%s %s", source.Kind, source.Name)
	}
	return "Pods may still have the old value of " + words.Some(names) + ": it was immutable and was recreated with the same name, and " +
		"a kubelet keeps serving its cached copy while any Pod on its node uses that name; create it under a new name instead"
}

// Sentence says which changes the Pods have, with all exceptions. The request, explain and wait all end with it.
func (a Assessment) Sentence() string {
	if a.TemplateUsedElsewhere {
		return templateUse(a.subject)
	}
	sentence := a.claim()
	if secrets := a.Except.Unreadable; len(secrets) > 0 {
		unverified := policy.SecretsNotFollowed + ", so it cannot verify " + words.Some(secrets)
		if len(a.Changes)+len(a.Adoption.Trusted) == 0 && !a.Ending.Restarted() {
			return unverified
		}
		sentence = "apart from Secrets, " + sentence + "; " + unverified
	}
	if pods := a.Except.Unready; len(pods) > 0 {
		sentence += "; these Pods were already down before the restart or were added after it, and are not ready: " + words.Some(pods)
	}
	return sentence
}

func (a Assessment) claim() string {
	if len(a.Changes) == 0 && len(a.Adoption.Trusted) > 0 {
		return "KICK assumes that the Pods are up to date without checking, because the policies have adoption: Trust"
	}
	if caveat := a.Except.Caveat(); caveat != "" {
		return endings[a.Ending].done + ", but " + caveat
	}
	if doubts := a.Except.Doubts; len(doubts) > 0 {
		return endings[a.Ending].done + ", but " + strings.Join(doubts, "; ")
	}
	var which, overdue string
	if a.Except.Partition {
		which = " above the partition"
	}
	if nodes := a.Except.SilentNodes; len(nodes) > 0 {
		which += " except on nodes that are not ready (" + words.Some(nodes) + ")"
	}
	if pods := a.Except.Overdue; len(pods) > 0 {
		overdue = ", except for " + strings.Join(pods, ", ") + ": the termination grace period is over, but the node has not confirmed " +
			"the shutdown, so the old value may still be in use"
	}
	return fmt.Sprintf(endings[a.Ending].claim, which) + a.asFetched() + overdue
}

// asFetched limits a claim to what the cluster knows of an external store.
func (a Assessment) asFetched() string {
	if len(a.subject.facts.Mounts) == 0 {
		return ""
	}
	return " with what the Secrets Store CSI driver has fetched so far"
}
