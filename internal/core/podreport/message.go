package podreport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// completionMessages holds two wordings of each completion. The claim has a placeholder for its limits. done claims nothing about content.
var completionMessages = map[assess.Completion]struct{ claim, done string }{
	assess.NoRestartNeeded: {"every running Pod%s is up to date", "no Pod is older than the latest change"},
	assess.RestartComplete: {"the restart is complete and every Pod%s is up to date", "the restart is complete"},
	assess.CompleteAfterFailure: {"the restart recovered from a failure and is complete, and every Pod%s is up to date",
		"the restart recovered from a failure and is complete"},
	assess.ReplacedManually: {"every Pod%s was replaced and is up to date", "the Pods were replaced"},
}

// Message says which changes the Pods have, with all exceptions. The request, explain and wait all end with this message.
func Message(a *assess.Assessment, facts *assess.Facts) string {
	if a.TemplateUsedElsewhere {
		return templateUserMessage(a.OwnPods, facts)
	}
	message := upToDateMessage(a, facts)
	if secrets := a.Unverified.ForbiddenSecrets; len(secrets) > 0 {
		unverified := policy.SecretsNotFollowed + ", so it cannot verify " + textutil.JoinShort(secrets)
		if len(a.RequiredChanges)+len(a.Adoption.Trusted) == 0 && !a.Completion.Restarted() {
			return unverified
		}
		message = textutil.JoinParts("apart from Secrets, "+message, unverified)
	}
	if pods := a.Unverified.NotReadyPods; len(pods) > 0 {
		message = textutil.JoinParts(message,
			"these Pods do not count against the restart, and are not ready: "+textutil.JoinShort(pods))
	}
	if a.Completion == assess.CompleteAfterFailure && facts.Rollout.Replicas == 0 {
		message = textutil.JoinParts(message, "the workload has no replicas now, so its Pods may fail again when you scale it up")
	}
	return message
}

func upToDateMessage(a *assess.Assessment, facts *assess.Facts) string {
	if len(a.RequiredChanges) == 0 && len(a.Adoption.Trusted) > 0 {
		return "KICK assumes that the Pods are up to date without checking, because the policies have adoption: Trust"
	}
	wording := completionMessages[a.Completion]
	if warning := ImmutableWarning(a.Unverified); warning != "" {
		return wording.done + ", but " + warning
	}
	if caveats := slices.Concat(a.Unverified.Mounts, workloadRefCaveats(a.Unverified, facts)); len(caveats) > 0 {
		return wording.done + ", but " + textutil.JoinParts(caveats...)
	}
	if facts.Rollout.Replicas == 0 && len(facts.Pods) == 0 && facts.Revision != nil {
		return "the workload has no Pods, and its next Pods will read the current content"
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
	return fmt.Sprintf(wording.claim, which) + csiQualifier(facts) + overdue
}

// ImmutableWarning says why no Pod provably has the recreated immutable sources. It is empty if there is no such source.
func ImmutableWarning(unverified assess.Unverified) string {
	if len(unverified.ImmutableRecreated) == 0 {
		return ""
	}
	names := make([]string, len(unverified.ImmutableRecreated))
	for i, source := range unverified.ImmutableRecreated {
		names[i] = source.DisplayName()
	}
	return textutil.JoinParts("Pods may still have the old value of "+textutil.JoinShort(names)+immutableMarker+
		", and a kubelet keeps serving its cached copy while any Pod on its node uses that name", "create it under a new name instead")
}

// immutableMarker stands for status.immutableSourceRecreated in the requests that were stored without that field.
const immutableMarker = ": it was immutable and was recreated with the same name"

// EndedWithImmutableWarning reports whether a request has ended with that warning. It is all that a user without access to the ledger can
// see of a recreated source.
func EndedWithImmutableWarning(status *v1alpha1.KickRequestStatus) bool {
	return status.ImmutableSourceRecreated || strings.Contains(status.Ready().Message, immutableMarker)
}

// csiQualifier limits a claim to what the cluster knows of an external store.
func csiQualifier(facts *assess.Facts) string {
	if len(facts.Mounts) == 0 {
		return ""
	}
	return " with what the Secrets Store CSI driver has fetched so far"
}
