package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/schedule"
)

func linksOf(in Input, explanation request.Explanation) []Link {
	if !in.Facts.Scope.Managed() || explanation.Lends() {
		return nil
	}
	var links []Link
	for _, answer := range explanation.Gate {
		if unused(answer.Name, in) {
			continue
		}
		link := Link{Name: string(answer.Name), Open: answer.Block == nil}
		switch {
		case answer.Block != nil:
			link.Reason, link.Detail = answer.Block.Reason, answer.Block.Message
			link.OpensAt = cmp.Or(answer.Block.OpensAt, answer.Block.EndsAt)
		case answer.Overridden:
			link.Detail = "closed, and overridden by " + in.Facts.Manual.RequestedBy
		default:
			link.Detail = whyOpen(answer.Name, in, explanation.Asked)
		}
		links = append(links, link)
	}
	return links
}

// whyOpen says why a link allows a restart.
func whyOpen(name gate.Name, in Input, asked gate.Input) string {
	switch name {
	case gate.LinkDryRun:
		if asked.Scope.DryRun() {
			return "a dry run, and nothing to restart"
		}
		return "no dry run"
	case gate.LinkSchedule:
		return openSchedule(asked)
	case gate.LinkMissing:
		if len(asked.Missing) > 0 {
			return "asked only for stale Pods; missing: " + strings.Join(asked.Missing, ", ")
		}
		return "all that new Pods need exists"
	case gate.LinkOwner, gate.LinkSyncWindows, gate.LinkSync:
		return ownerAllows(asked)
	case gate.LinkHelm:
		return releaseAllows(asked)
	case gate.LinkQuiet:
		period, _ := asked.Scope.Quiet()
		return waited(asked, period, fmt.Sprintf("the last change came %s ago, and the quiet period is %s",
			asked.Now.Sub(asked.Latest).Truncate(time.Second), period))
	case gate.LinkMinInterval:
		if asked.Last.At.IsZero() {
			return waited(asked, asked.Scope.MinInterval(), "no restart came before")
		}
		return waited(asked, asked.Scope.MinInterval(), fmt.Sprintf("the last restart was at %s, and the minimum interval has passed",
			asked.Last.At.UTC().Format(time.RFC3339)))
	case gate.LinkEviction:
		return cmp.Or(asked.Eviction.Blocked(), asked.Eviction.Downtime(), "Argo Rollouts can evict the Pods while others serve")
	case gate.LinkBudget:
		return budgetsAllow(asked)
	case gate.LinkCanary:
		return canariesAllow(in, asked)
	default:
		return plainlyOpen[name]
	}
}

// plainlyOpen has the reasons that do not depend on the facts.
var plainlyOpen = map[gate.Name]string{
	gate.LinkSuspend:     "a policy that is not suspended selects the workload",
	gate.LinkConcurrency: "no limit is reached",
}

// waited says why a timed link allows a restart: its time has passed, or there is nothing to wait for.
func waited(asked gate.Input, period time.Duration, passed string) string {
	switch {
	case period == 0:
		return "none asked for"
	case asked.Latest.IsZero():
		return "no change waits for a restart"
	case asked.Manual:
		return "does not hold back a restart by hand"
	default:
		return passed
	}
}

func openSchedule(asked gate.Input) string {
	horizon := asked.Now.Add(schedule.Horizon)
	until, closes, windows := horizon, false, 0
	for _, p := range asked.Scope.Policies {
		windows += len(p.Schedule.Windows())
		if !p.Schedule.Open(asked.Now) {
			return "closed, and passed by schedule.expiry: the certificate ends at " + asked.CertificateEndsAt.UTC().Format(time.RFC3339)
		}
		if closing, found := p.Schedule.NextClosing(asked.Now, until); closing.Before(until) {
			until, closes = closing, found
		}
	}
	switch {
	case windows == 0:
		return "no windows, so always open"
	case until.Equal(horizon):
		return "open, and does not close within 366 days"
	case !closes: // The search ran out of effort.
		return "open at least until " + until.Format(time.RFC3339)
	default:
		return "open until " + until.Format(time.RFC3339)
	}
}

func ownerAllows(asked gate.Input) string {
	if len(asked.Scope.Providers()) == 0 {
		return "no policy asks a GitOps tool"
	}
	if owner := gate.OwnerOf(asked.Scope, &asked.Owners); owner != nil {
		return fmt.Sprintf("%s %s/%s allows it", owner.Kind, owner.Namespace, owner.Name)
	}
	return "answered by the link before"
}

// unused reports whether a link has nothing to ask for this workload.
func unused(name gate.Name, in Input) bool {
	return name == gate.LinkBudget && len(in.Facts.Budgets.Selecting) == 0 || name == gate.LinkCanary && in.Facts.Scope.Canaries() == 0 ||
		name == gate.LinkHelm && in.Facts.Release.Name == "" || name == gate.LinkEviction && !in.Facts.Evidence.Rollout.Evicts
}

func releaseAllows(asked gate.Input) string {
	release := asked.Release
	state := fmt.Sprintf("revision %d of the release %s is %s", release.Revision, release.ID, release.Status)
	switch {
	case release.Unseen:
		return "the request shows no wait for the release " + release.String()
	case release.Revision == 0:
		return "Helm has no record of the release " + release.String()
	case !release.Pending():
		return state
	case !asked.Stale:
		return "asked only for stale Pods; " + state
	case asked.Failing:
		return state + ", and Helm may be waiting for the Pods that fail"
	case asked.Now.Before(release.WrittenAt.Add(asked.Scope.RolloutDeadline())):
		return state + ", and its hook may be waiting for the restart"
	default:
		return state + ", and has not moved for " + asked.Scope.RolloutDeadline().String()
	}
}

func budgetsAllow(asked gate.Input) string {
	switch {
	case !asked.Scope.RespectsBudgets():
		return "the policies ignore budgets"
	case asked.Budget != "":
		return "asked only for stale Pods; " + asked.Budget
	default:
		return "no missing Pod stands in the way"
	}
}

func canariesAllow(in Input, asked gate.Input) string {
	role := asked.Canaries.Role()
	if r := in.Request; role == "" && r != nil && r.Status.CurrentRollout != nil && r.Status.Ready().Status != metav1.ConditionTrue &&
		!r.Status.Phase.Waiting() {
		role = r.Status.CurrentRollout.Canary
		if word := r.Spec.Proceed; word != nil && word.Stamp == r.Status.CurrentRollout.ID() {
			return word.RequestedBy + " has let the others go on"
		}
	}
	return cmp.Or(role, "it waits for no canary")
}
