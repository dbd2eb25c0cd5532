package main

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/hack/internal/markdown"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

const intro = `This page explains the REASON column of ~kubectl get kickrequests~, ~kickpolicies~, ~clusterkickpolicies~ and
~kicknotifications~. The message in the object's conditions gives the details. A KickRequest shows the first [check](gate.md) that blocks
the restart, and ~kubectl kick explain~ shows them all.

The common reasons: ~QuietPeriod~ and ~AwaitingCanary~ end by themselves after a good change, and
~OutsideSchedule~ with the next window. ~PodsCrashing~ and ~CanaryFailed~ usually mean a wrong value: fix it, and KICK restarts again.

- **Stalled** is the value of the request's ~Stalled~ condition. *Yes* means that you have to fix a problem. *No* means that the wait ends
  automatically, or with a normal step such as resuming a policy. For ~OutOfSync~, the time that the restart has already waited for other
  reasons counts too.
- **Override** means running [~kubectl kick restart --override~](manual-restarts.md), which needs its own RBAC permission.
- A **source** is a Secret or ConfigMap that the workload uses. A Pod is **stale** if it may still have the old content of a source.
- Names such as ~restart.quietPeriod~ are fields in the ~spec~ of a [policy](api.md#kickpolicy).`

// section is the table of one place.
type section struct {
	place string
	// phase is empty if the place is not a phase of a request.
	phase v1alpha1.Phase
	// chapter begins a new part of the page, and intro stands before the table.
	chapter, heading, intro string
}

func ofPhase(chapter string, phase v1alpha1.Phase, intro string) section {
	return section{place: string(phase), phase: phase, chapter: chapter, heading: string(phase), intro: intro}
}

func ofCondition(condition string) section { return section{place: condition, heading: condition} }

var sections = []section{
	ofPhase("Requests that wait", v1alpha1.PhasePending, ""),
	ofPhase("", v1alpha1.PhaseWaitingForGate, ""),
	ofPhase("", v1alpha1.PhaseWaitingForOwner,
		"The *owner* is the Argo CD Application, or the Flux Kustomization or HelmRelease, that deploys the workload."),
	ofPhase("", v1alpha1.PhaseWaitingForApplicationSync, ""),
	ofPhase("", v1alpha1.PhaseWaitingForRollout, ""),
	ofPhase("Requests that restart", v1alpha1.PhaseExecuting,
		"KICK triggers a restart by setting the `restartedAt` annotation on the Pod template, or `spec.restartAt` of an Argo Rollout.\n"+
			"Except with `OnDelete`, the request fails if a running rollout makes no progress for `restart.rolloutDeadline`."),
	ofPhase("Requests that have ended", v1alpha1.PhaseSucceeded, ""),
	ofPhase("", v1alpha1.PhaseNoLongerRequired, ""),
	ofPhase("", v1alpha1.PhaseFailed, "KICK does not retry a failed restart. A new change or a manual restart reopens the request."),
	{place: "Policy", chapter: "Policies", heading: v1alpha1.ConditionReady, intro: "Each table covers one condition of a policy."},
	ofCondition(v1alpha1.ConditionSelectorsMatch),
	ofCondition(v1alpha1.ConditionScopeExclusive),
	ofCondition(v1alpha1.ConditionScheduleCurrent),
	ofCondition(v1alpha1.ConditionIntegrationsAvailable),
	{place: "Notification", chapter: "Notifications"},
}

func page(entries []entry) *markdown.Page {
	text := markdown.NewPage("the comments of the reasons in api/v1alpha1", "Why does it wait?")
	text.Add(markdown.Prose(intro))
	for _, s := range sections {
		if s.chapter != "" {
			text.Add("## " + s.chapter)
		}
		if s.heading != "" {
			text.Add("### " + s.heading)
		}
		text.Add(s.intro)
		var rows [][]string
		for _, e := range entries {
			if e.place == s.place {
				meaning := markdown.Capitalize(e.meaning)
				rows = append(rows, s.row(markdown.Code(e.reason), meaning, stalled(s.phase, e.reason), e.advice))
			}
		}
		text.Table(s.row("Reason", "Meaning", "Stalled", "What to do"), rows)
	}
	return text
}

// row leaves out the columns that the place does not have.
func (s section) row(reason, meaning, stalled, advice string) []string {
	cells := []string{reason, meaning}
	if s.phase != "" {
		cells = append(cells, stalled)
	}
	return append(cells, advice)
}

// stalled asks the code that writes the conditions of a request.
func stalled(phase v1alpha1.Phase, reason string) string {
	after := func(waited time.Duration) bool {
		return meta.IsStatusConditionTrue(requeststatus.Conditions(phase, reason, waited), v1alpha1.ConditionStalled)
	}
	switch {
	case after(0):
		return "**yes**"
	case after(requeststatus.StalledAfter):
		return fmt.Sprintf("after %.0f minutes", requeststatus.StalledAfter.Minutes())
	default:
		return "no"
	}
}
