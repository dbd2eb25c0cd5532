package freshness

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Proof names the evidence that the Pods have a change.
type Proof string

// The proofs.
const (
	// Unproven: some Pod may not have the change.
	Unproven Proof = "Unproven"
	// ByStamp: all Pods come from a restart that KICK made after it had seen the change.
	ByStamp Proof = "Stamp"
	// ByRevision: the revision of all Pods is no older than the change.
	ByRevision Proof = "Revision"
	// ByEviction: no Pod is older than the restartAt of its Argo Rollout, which is no older than the change.
	ByEviction Proof = "Eviction"
	// ByPods: no Pod has the ground Older.
	ByPods Proof = "Pods"
	// ByTrust: the policies assume that the Pods have the change, because KICK did not see it happen.
	ByTrust Proof = "Trust"
)

// Line is the result of the check for one change.
type Line struct {
	deps.Source
	ChangedAt time.Time
	Proof     Proof
	// Bound is the time up to which a proof by the template covers changes. It is zero for other proofs.
	Bound time.Time
	// InTemplate is true if every Pod of the current template has the change. Pods of older templates may still run.
	InTemplate bool
	// InPods is true if each of the Readings proves the change by itself.
	InPods bool
	// Readings are the Pods that consume the source and are not terminating.
	Readings []Reading
	// Terminating are the terminating Pods that may not have the change. They need no restart, but may still use old credentials.
	Terminating []*Pod
}

// Reading is the result for one Pod.
type Reading struct {
	*Pod
	Ground Ground
}

// Results holds the line of each checked change.
type Results map[changeKey]*Line

type changeKey struct {
	source deps.Source
	at     time.Time
}

func keyOf(source deps.Source, at time.Time) changeKey { return changeKey{source, at.UTC().Round(0)} }

// Of returns the lines of some of the checked changes, newest first.
func (r Results) Of(changes Changes) Lines {
	lines := make(Lines, 0, len(changes))
	for _, source := range changes.Newest() {
		lines = append(lines, r[keyOf(source, changes[source])])
	}
	return lines
}

// Lines is a view of results. Its methods narrow the view.
type Lines []*Line

// Unproven keeps the changes that some Pod may not have.
func (l Lines) Unproven() Lines {
	return l.where(func(line *Line) bool { return line.Proof == Unproven })
}

// NotInPods keeps the changes that are newer than some Pod, whatever the template proves.
func (l Lines) NotInPods() Lines { return l.where(func(line *Line) bool { return !line.InPods }) }

// NotInTemplate keeps the changes that are newer than the current template. No rollout of that template is sure to deliver them.
func (l Lines) NotInTemplate() Lines {
	return l.where(func(line *Line) bool { return !line.InTemplate })
}

func (l Lines) where(keep func(*Line) bool) (kept Lines) {
	for _, line := range l {
		if keep(line) {
			kept = append(kept, line)
		}
	}
	return kept
}

// Changes returns the changes in the view.
func (l Lines) Changes() Changes {
	changes := make(Changes, len(l))
	for _, line := range l {
		changes[line.Source] = line.ChangedAt
	}
	return changes
}

// Any reports whether the result for some Pod and change matches.
func (l Lines) Any(matches func(Reading) bool) bool {
	return slices.ContainsFunc(l, func(line *Line) bool { return slices.ContainsFunc(line.Readings, matches) })
}

// Terminating returns the terminating Pods that may not have one of the changes, by name.
func (l Lines) Terminating() (pods []*Pod) {
	for _, line := range l {
		pods = append(pods, line.Terminating...)
	}
	slices.SortFunc(pods, func(a, b *Pod) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(pods)
}
