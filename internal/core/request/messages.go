package request

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// Messages about a stamp that is gone. Each has a place for the likely remover.
const (
	stampRemoved  = "%s; %s; it is written again if Pods are still stale"
	stampKeptAway = "%s %d times; %s"
	rolledBack    = "the restart was rolled back before it was complete, and some Pods run without the change; the next change restarts " +
		"the workload, and so does kubectl kick restart; %s"
)

// Messages about the Pods of an incomplete rollout. Each has a place for the state of that rollout.
const (
	rolloutBlocked = "no Pod of the current rollout has started, and a restart cannot change that; fix the workload or run " +
		"kubectl rollout undo, and KICK restarts the Pods that still need it: %s"
	podsCrashing = "new Pods crash since the restart; if the change is the cause, correct the source and KICK restarts again: %s"
	blockedByPod = "the workload's controller replaces no Pod while Pod %s is not ready; delete that Pod: %s"
)

// Messages about a change that may fix the new Pods. Each has a place for the message of the gate.
const (
	fixWaits     = "new Pods crash since the restart, and the restart for a newer change waits: %s"
	fixIsBlocked = "a new Pod does not get ready, and the restart for a newer change is blocked: %s"
)

// impasse says why the rollout cannot go on, and what to do.
func (d decision) impasse() string {
	if pod := d.Impasse.Pod; pod != "" {
		return fmt.Sprintf(blockedByPod, pod, awaited(d.facts))
	}
	return fmt.Sprintf(rolloutBlocked, awaited(d.facts))
}

// anyToolsRemedy is for a tool whose manifest shows no cause. An exclusion alone does not help against a tool that replaces the workload.
const anyToolsRemedy = "if a tool did that, stop it from replacing the workload (Replace=true, force) and drop an empty annotations: " +
	"from its Pod template; failing that, see docs/gitops.md for how to exclude it from what that tool resets"

// ownersRemedy is for a workload whose manifest an operator writes.
const ownersRemedy = "%s owns the workload, and its operator may reset the Pod template; restart through that owner and leave the " +
	"workload out of the policy, or set discovery.generatedSources: Ignore if the operator reloads its own sources"

// restartAtRemedy is for an Argo Rollout.
const restartAtRemedy = "if a tool did that, drop spec.restartAt from the manifest, and stop the tool from replacing the Rollout"

// removal says what is gone.
func removal(facts *assess.Facts) string {
	if facts.Rollout.Evicts {
		return "KICK's value was removed from spec.restartAt"
	}
	return "the annotation " + v1alpha1.RestartedAtAnnotation + " was removed from the Pod template"
}

// whyGone names the likely remover of the stamp, with the cause and the remedy as far as the manifest shows them.
func whyGone(facts *assess.Facts, stamp string) string {
	remedy := cmp.Or(facts.Hazard.String(), anyToolsRemedy)
	writer := remover(facts.Writes, stamp)
	if facts.Rollout.Evicts { // Its controller writes the Rollout after the remover, so the last writer proves nothing.
		writer, remedy = "the API server does not record who removed it", restartAtRemedy
	}
	if facts.Owner != "" {
		remedy = fmt.Sprintf(ownersRemedy, facts.Owner)
	}
	return writer + "; " + remedy
}

// awaited describes the progress of a rollout and its known obstacles.
func awaited(facts *assess.Facts) string {
	said := []string{facts.Rollout.Message}
	if stragglers := facts.Stragglers; stragglers.Unseen != "" {
		said = append(said, "whether their nodes are ready is not known: "+stragglers.Unseen)
	} else if len(stragglers.Down) > 0 {
		said = append(said, "not ready: "+words.Some(stragglers.Down))
	}
	if facts.Obstacle.Text != "" {
		said = append(said, facts.Obstacle.Text)
	}
	return strings.Join(said, "; ")
}

func withdrawn(person string) string {
	return fmt.Sprintf("the restart that %s asked for was withdrawn", person)
}

// remover names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func remover(writes []rollout.Write, stamp string) string {
	since := likeliest(writes, stored.TimeOf(stamp).Truncate(time.Second))
	if since != "" {
		return "the workload has been written since by " + since
	}
	const unknown = "the API server does not tell who has written the workload since"
	if before := likeliest(writes, time.Time{}); before != "" {
		return unknown + ", and before that it was " + before
	}
	return unknown
}

// likeliest returns the last field manager after an instant, empty for none. It prefers managers of the Pod template.
func likeliest(writes []rollout.Write, after time.Time) string {
	var last rollout.Write
	for _, write := range writes {
		likelier := write.Template
		if write.Template == last.Template {
			likelier = write.At.After(last.At)
		}
		if !write.At.Before(after) && likelier {
			last = write
		}
	}
	return last.Manager
}
