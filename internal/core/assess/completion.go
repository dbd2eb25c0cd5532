package assess

import (
	"fmt"
	"strings"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Completion says how the Pods got the changes.
type Completion int

// The endings.
const (
	NoRestartNeeded Completion = iota
	RestartComplete
	CompleteAfterFailure
	ReplacedManually
)

// ownCompletion is the ending of KICK's own restart.
func ownCompletion(s *input) Completion {
	history := s.status.History
	inHistory := s.Restart != nil && s.Restart.Draft == nil
	hadFailed := len(history) > 0 && history[0].Failure != ""
	switch {
	case s.Rollout.OnDelete:
		return ReplacedManually
	case s.Stage == requeststatus.Failed, inHistory && hadFailed:
		return CompleteAfterFailure
	default:
		return RestartComplete
	}
}

// Restarted reports whether KICK's own restart brought the changes.
func (e Completion) Restarted() bool { return e >= RestartComplete }

// completionMessages holds a claim with a place for its limits, and words that claim nothing.
var completionMessages = map[Completion]struct{ claim, done string }{
	NoRestartNeeded: {"every running Pod%s is up to date", "no Pod is older than the latest change"},
	RestartComplete: {"the restart is complete and every Pod%s is up to date", "the restart is complete"},
	CompleteAfterFailure: {"the restart recovered from a failure and is complete, and every Pod%s is up to date",
		"the restart recovered from a failure and is complete"},
	ReplacedManually: {"every Pod%s was replaced and is up to date", "the Pods were replaced"},
}

// Unverified are the Pods that KICK cannot verify.
type Unverified struct {
	// Partition is true if Pods below a partition may lack a change.
	Partition bool
	// NotReadyNodes are the nodes that are not ready. An old Pod may still run there.
	NotReadyNodes []string
	// PastGracePeriod are the old Pods that have outlasted their grace period.
	PastGracePeriod []string
	// ImmutableRecreated are the sources of which a kubelet may serve the copy of an immutable predecessor.
	ImmutableRecreated []sourceref.Source
	// Caveats say what could go unnoticed: a rotation by the Secrets Store CSI driver, or the Pods on the other side of a workloadRef.
	Caveats []string
	// ForbiddenSecrets names the Secrets that KICK may not read. Any Pod may have an old value of them.
	ForbiddenSecrets []string
	// Unready are the Pods that are not ready, through no fault of the restart. None of them is old.
	Unready []string
}

// Any reports whether some Pod may run with old content.
func (e Unverified) Any() bool {
	return e.Partition || len(e.NotReadyNodes)+len(e.PastGracePeriod)+len(e.ImmutableRecreated)+len(e.Caveats)+len(e.ForbiddenSecrets) > 0
}

// ImmutableWarning says why no Pod provably has the recreated sources, empty if there is none.
func (e Unverified) ImmutableWarning() string {
	if len(e.ImmutableRecreated) == 0 {
		return ""
	}
	names := make([]string, len(e.ImmutableRecreated))
	for i, source := range e.ImmutableRecreated {
		names[i] = fmt.Sprintf("%s %s", source.Kind, source.Name)
	}
	return "Pods may still have the old value of " + textutil.JoinShort(names) + ": it was immutable and was recreated with the same name, and " +
		"a kubelet keeps serving its cached copy while any Pod on its node uses that name; create it under a new name instead"
}

// Message says which changes the Pods have, with all exceptions. The request, explain and wait all end with it.
func (a Assessment) Message() string {
	if a.TemplateUsedElsewhere {
		return templateUserMessage(a.input)
	}
	sentence := a.upToDateMessage()
	if secrets := a.Unverified.ForbiddenSecrets; len(secrets) > 0 {
		unverified := policy.SecretsNotFollowed + ", so it cannot verify " + textutil.JoinShort(secrets)
		if len(a.Changes)+len(a.Adoption.Trusted) == 0 && !a.Completion.Restarted() {
			return unverified
		}
		sentence = "apart from Secrets, " + sentence + "; " + unverified
	}
	if pods := a.Unverified.Unready; len(pods) > 0 {
		sentence += "; these Pods were already down before the restart or were added after it, and are not ready: " + textutil.JoinShort(pods)
	}
	return sentence
}

func (a Assessment) upToDateMessage() string {
	if len(a.Changes) == 0 && len(a.Adoption.Trusted) > 0 {
		return "KICK assumes that the Pods are up to date without checking, because the policies have adoption: Trust"
	}
	if warning := a.Unverified.ImmutableWarning(); warning != "" {
		return completionMessages[a.Completion].done + ", but " + warning
	}
	if caveats := a.Unverified.Caveats; len(caveats) > 0 {
		return completionMessages[a.Completion].done + ", but " + strings.Join(caveats, "; ")
	}
	var which, overdue string
	if a.Unverified.Partition {
		which = " above the partition"
	}
	if nodes := a.Unverified.NotReadyNodes; len(nodes) > 0 {
		which += " except on nodes that are not ready (" + textutil.JoinShort(nodes) + ")"
	}
	if pods := a.Unverified.PastGracePeriod; len(pods) > 0 {
		overdue = ", except for " + strings.Join(pods, ", ") + ": the termination grace period is over, but the node has not confirmed " +
			"the shutdown, so the old value may still be in use"
	}
	return fmt.Sprintf(completionMessages[a.Completion].claim, which) + a.csiQualifier() + overdue
}

// csiQualifier limits a claim to what the cluster knows of an external store.
func (a Assessment) csiQualifier() string {
	if len(a.input.facts.Mounts) == 0 {
		return ""
	}
	return " with what the Secrets Store CSI driver has fetched so far"
}
