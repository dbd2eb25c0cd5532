//go:build cluster

package integration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// isTransient reports whether a decision is transient, so that only the next state can be compared.
func isTransient(decision explain.Decision) bool {
	if decision.Action != explain.ActionWait {
		return false
	}
	return decision.Phase == "" || decision.Phase == string(v1alpha1.PhasePending) || decision.Reason == v1alpha1.ReasonStamping
}

// predictionMismatch describes how KICK departed from explain's prediction, or returns the empty string.
func (s *scenario) predictionMismatch(ctx context.Context) string {
	phase, reason := stateOf(ctx, s.workload)
	made := revisions(ctx, s.workload) - s.revisions
	state := fmt.Sprintf("the request is %s, %s with %d more revisions", phase, reason, made)
	decision := s.predicted.Decision
	switch decision.Action {
	case explain.ActionRestart:
		if made != 1 || stampOf(ctx, s.workload) == s.stamp || !s.restartEnds(phase, reason) {
			return state
		}
	case explain.ActionUnknown:
		return "explain could not predict the decision for an administrator"
	case explain.ActionNothing, explain.ActionWait, explain.ActionFollow:
		sameState := string(phase) == decision.Phase && reason == decision.Reason
		switch {
		case made != 0 || stampOf(ctx, s.workload) != s.stamp:
			return state
		case decision.Phase == "" && phase != "" && s.predicted.Request == nil:
			return "there is a request: " + state
		case decision.Phase != "" && !sameState:
			return state
		}
	}
	return ""
}

// restartEnds reports whether a restart of the workload gets as far as it can.
func (s *scenario) restartEnds(phase v1alpha1.Phase, reason string) bool {
	switch {
	case s.onDelete:
		return reason == v1alpha1.ReasonAwaitingManualReplacement
	case s.unready, s.rolling:
		return reason == v1alpha1.ReasonRollingOut || phase == v1alpha1.PhaseFailed
	default:
		missedShortDeadline := s.hasShortDeadline && reason == v1alpha1.ReasonRolloutDeadlineExceeded
		return phase == v1alpha1.PhaseSucceeded || missedShortDeadline
	}
}

// compare waits for the predictions to come true, and returns the failed predictions.
func (r *predictionRun) compare(ctx context.Context) []string {
	GinkgoHelper()
	wrong := map[*scenario]string{}
	look := func() int {
		clear(wrong)
		for _, s := range r.all {
			if isTransient(s.predicted.Decision) {
				continue
			}
			if state := s.predictionMismatch(ctx); state != "" {
				wrong[s] = state
			}
		}
		return len(wrong)
	}
	begun := time.Now()
	for look() > 0 && time.Since(begun) < pollTimeout {
		time.Sleep(time.Second)
	}
	barrier(ctx, r.namespaces...)
	look() // A prediction that has come true is not checked again.
	var texts []string
	for s, state := range wrong {
		d := s.predicted.Decision
		texts = append(texts, fmt.Sprintf("%s\n  predicted: %s (%s, %s): %s\n  but %s", s, d.Action, d.Phase, d.Reason, d.Message, state))
	}
	slices.Sort(texts)
	return texts
}

// compareAgain runs explain after KICK has finished. Its answers must match the requests.
func (r *predictionRun) compareAgain(ctx context.Context) []string {
	GinkgoHelper()
	var texts []string
	left := r.all
	begun := time.Now()
	for {
		var again []*scenario
		texts = nil
		r.runExplain(ctx, left, func(s *scenario, explanation explain.Report) {
			phase, reason := stateOf(ctx, s.workload)
			d := explanation.Decision
			sameReason := phase == "" || d.Reason == reason
			sameState := d.Phase == string(phase) && sameReason
			isFinal := !isTransient(d) && d.Action != explain.ActionRestart
			agrees := sameState && isFinal
			nothingToDo := phase == "" && d.Action == explain.ActionNothing
			if agrees || nothingToDo {
				return
			}
			again = append(again, s)
			texts = append(texts, fmt.Sprintf("%s\n  is explained as %s (%s, %s): %s\n  and is %s, %s", s, d.Action, d.Phase, d.Reason,
				d.Message, phase, reason))
		})
		if left = again; len(left) == 0 || time.Since(begun) > pollTimeout {
			return texts
		}
		time.Sleep(time.Second)
	}
}

// table counts the predictions by kind.
func (r *predictionRun) table() (string, map[string]int) {
	counts := map[string]int{}
	for _, s := range r.all {
		d := s.predicted.Decision
		counts[strings.Join([]string{string(d.Action), d.Phase, d.Reason}, " ")]++
	}
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		lines = append(lines, fmt.Sprintf("%4d %s", counts[key], key))
	}
	return strings.Join(lines, "\n"), counts
}
