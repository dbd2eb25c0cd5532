package assess

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// State is what an assessment derives from the status and the facts in every situation. No field repeats a fact.
type State struct {
	// Stage is the stage of the request. A request that has ended or is absent, and has to open, counts as AwaitingSourceRead.
	Stage requeststatus.Stage
	// ReopenedBy are the changes for which such a request opens, if any.
	ReopenedBy freshness.Changes
	// OpenSince is when the request was opened.
	OpenSince time.Time
	// Restart is the record of the last restart, as the next status is to store it. It is nil if there was no restart.
	Restart *v1alpha1.Rollout
	// Stamp says whether the stamp of that restart is on the template.
	Stamp StampState

	// RolloutDone is true if KICK has no Pod of the rollout left to wait for. The workload reports a complete rollout, or its missing
	// Pods are on NotReadyNodes or among UnrelatedNotReady.
	RolloutDone bool
	// NotReadyNodes names the nodes that are not ready, if the rollout would be complete without them.
	NotReadyNodes []string
	// UnrelatedNotReady are the other missing Pods, if none of them counts against the restart.
	UnrelatedNotReady progress.UnreadyPods
	// Readiness checks the unready Pods against Restart, if its stamp was written.
	Readiness *progress.Readiness
	// RolloutFailed is true if the workload's controller has given up on the current revision.
	RolloutFailed bool
	Progress      progress.Update
	Soak          progress.Soak
	// TemplateUsedElsewhere is true if another workload runs the template.
	TemplateUsedElsewhere bool

	// RequiredChanges are the changes that the Pods must have: those of the sources that adoption does not trust, and the manual restart.
	RequiredChanges freshness.Changes
	// UncoveredChanges are the required changes that Restart does not cover.
	UncoveredChanges freshness.Changes
	Adoption         Adoption
	// PendingManual is the manual restart that has not been performed yet, nil for none.
	PendingManual *v1alpha1.ManualRestart
	// WithdrawnBy names the user who withdrew a manual restart, empty for none.
	WithdrawnBy string
	// Results holds the check of the Pods for the required and the trusted changes, and for those that Restart covers.
	Results freshness.Results
	// CheckedScopes are the scopes that Results rely on. The result for a source is void once its scope widens.
	CheckedScopes freshness.Scopes
}

// IsCanary reports whether other workloads may depend on the last restart.
func (s *State) IsCanary() bool {
	if s.Restart == nil || !s.Stamp.Written() {
		return false
	}
	return s.Restart.Canary != "" || s.Restart.Soaking
}

// RequiredResults returns the check of the Pods for each required change, newest first.
func (s *State) RequiredResults() freshness.ChangeResults { return s.Results.Of(s.RequiredChanges) }

// StaleChanges returns the required changes that some Pod may lack, apart from terminating Pods. It is empty if the template is used
// elsewhere, because the workload's own Pods then say nothing about the Pods that serve.
func (s *State) StaleChanges() freshness.Changes {
	if s.TemplateUsedElsewhere {
		return nil
	}
	return s.RequiredResults().Unproven().Changes()
}
