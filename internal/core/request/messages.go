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
	stampRemoved  = "%s, and KICK sets it again if Pods are still stale; %s"
	stampKeptAway = "%s %d times, so KICK has stopped trying; %s"
	rolledBack    = "the restart was rolled back before it finished, so some Pods are still stale; KICK tries again at the next change, " +
		"or when you run kubectl kick restart; %s"
)

// Messages about the Pods of an incomplete rollout. Each has a place for the state of that rollout.
const (
	rolloutBlocked = "no Pod of the current rollout has started, and a restart cannot fix that; fix the workload or run kubectl rollout " +
		"undo, and KICK then restarts the Pods that are still stale: %s"
	podsCrashing = "the new Pods are crashing after the restart; if the new value is the cause, fix the Secret or ConfigMap and KICK " +
		"restarts the workload again: %s"
	blockedByPod = "the workload's controller does not replace any Pod while Pod %s is not ready; delete that Pod to let the rollout " +
		"continue: %s"
)

// Messages about a change that may fix the new Pods. Each has a place for the message of the gate.
const (
	fixWaits     = "the new Pods are crashing after the restart; a newer change may fix them, but its restart has to wait: %s"
	fixIsBlocked = "a new Pod is not becoming ready; a newer change may fix it, but its restart is blocked: %s"
)

// impasse says why the rollout cannot go on, and what to do.
func (d decision) impasse() string {
	if pod := d.Impasse.Pod; pod != "" {
		return fmt.Sprintf(blockedByPod, pod, awaited(d.facts))
	}
	return fmt.Sprintf(rolloutBlocked, awaited(d.facts))
}

// anyToolsRemedy is for a tool whose manifest shows no cause. An exclusion alone does not help against a tool that replaces the workload.
const anyToolsRemedy = "if a deployment tool removed the restartedAt annotation, stop the tool from replacing the workload " +
	"(Replace=true, force) and remove any empty annotations: key from the Pod template in the manifest; if that does not help, " +
	"configure the tool to ignore the annotation (Argo CD: ignoreDifferences)"

// ownersRemedy is for a workload whose manifest an operator writes.
const ownersRemedy = "%s owns the workload, and its operator may reset the Pod template; restart the workload through that operator " +
	"and exclude it from the policy, or set discovery.generatedSources: Ignore if the operator reloads its own Secrets and ConfigMaps"

// restartAtRemedy is for an Argo Rollout.
const restartAtRemedy = "if a deployment tool did, remove spec.restartAt from the manifest, and stop the tool from replacing the Rollout"

// removal says what is gone.
func removal(facts *assess.Facts) string {
	if facts.Rollout.Evicts {
		return "KICK's restart time was removed from the Rollout's spec.restartAt"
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
		said = append(said, "KICK cannot check whether the Pods' nodes are ready: "+stragglers.Unseen)
	} else if len(stragglers.Down) > 0 {
		said = append(said, "nodes that are not ready: "+words.Some(stragglers.Down))
	}
	if facts.Obstacle.Text != "" {
		said = append(said, facts.Obstacle.Text)
	}
	return strings.Join(said, "; ")
}

func withdrawn(person string) string {
	return fmt.Sprintf("the manual restart that %s requested was withdrawn", person)
}

// remover names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func remover(writes []rollout.Write, stamp string) string {
	since := likeliest(writes, stored.TimeOf(stamp).Truncate(time.Second))
	if since != "" {
		return "after the restart, the workload was modified by " + since
	}
	const unknown = "the API server does not record who modified the workload after the restart"
	if before := likeliest(writes, time.Time{}); before != "" {
		return unknown + "; before the restart, it was last modified by " + before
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
