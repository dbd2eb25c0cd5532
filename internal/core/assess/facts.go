package assess

import (
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Facts are what a decision looks at.
type Facts struct {
	// Generation of the request's spec.
	RequestGeneration int64

	// Namespace and Name are those of the workload.
	Namespace, Name string
	// Scope is what the policies say about the workload.
	Scope policy.Scope
	// References are the sources that the Pod template names.
	References []deps.Reference
	Observed
	// Mounts are the results for the classes of the Secrets Store CSI driver. Changes and the Pods' fetches include their rotations.
	Mounts []csi.Finding
	// Reverts holds the Secrets of that driver that have earlier content again.
	Reverts map[deps.Source]observation.Revert
	// Manual is the restart that a person asked for, nil for none.
	Manual *v1alpha1.ManualRestart
	// Proceed is a person's word on the workload as a canary, nil for none.
	Proceed *v1alpha1.Proceed
	// Target names the workload, such as deployment/web.
	Target string

	// Owners is what the GitOps tools say about the workload, where a policy asks them.
	Owners gitops.Facts
	// Release is the Helm release that owns the workload, where a policy waits for it. Its records are supplied for NeedHelmRecords.
	Release helm.Release

	// TemplateUser is the workload that runs this one's template.
	TemplateUser TemplateUser
	// Eviction and Referenced come with the Pods of an Argo Rollout, and are zero for other kinds.
	Eviction   *argo.Eviction
	Referenced Referenced

	// Stamp is the restartedAt annotation on the Pod template or the restartAt of a Rollout, whoever wrote it.
	Stamp string
	// Live is true if the workload was read from the API server, or if the stamp will be bound to the cached version.
	Live bool
	// Writes are the last writes of others to the workload, where they are known.
	Writes []rollout.Write
	// Owner names the object that owns the workload, such as the resource of an operator. It is empty for none.
	Owner string
	// Hazard is what works against the stamp in the manifest of the workload. It is known when Writes are.
	Hazard gitops.Hazard
	// ProgressedAt is when the counts of the rollout last got better, or later. It is zero if unknown.
	ProgressedAt time.Time
	// Room is supplied for NeedRoom.
	Room    Room
	Budgets Budgets
	// Labelled is true if the workload has the label of a canary.
	Labelled bool
	// Peers are supplied for NeedPeers.
	Peers *canary.Peers
	// Obstacle is supplied for NeedObstacle.
	Obstacle Obstacle

	// CreatedAt is when the workload was created.
	CreatedAt time.Time
	// Rollout is the state of the current rollout.
	Rollout rollout.State
	// Snapshot holds the Pods and the current revision. It is empty for an Idle workload.
	freshness.Snapshot
	// Stragglers describes the Pods of an incomplete rollout. The state of their nodes comes with Obstacle.
	Stragglers rollout.Stragglers
	// Preceding are the changes that were written before the current template.
	Preceding freshness.Changes
	// Checked are the changes that need no further check while no request is open.
	Checked freshness.Coverage

	// Issued is the stamp that this process has written to the template, if any. It tells a stamp that was removed
	// from one that was never written.
	Issued   string
	IssuedAt time.Time
	// Denied is the API server's last refusal of the stamp, the zero value for none.
	Denied Denial
}

// Concerning returns the facts as they would be if only some changes had been made.
func (f Facts) Concerning(observed Observed, manual *v1alpha1.ManualRestart) Facts {
	f.Observed, f.Manual = observed, manual
	return f
}

// Restarted returns the facts right after KICK has written a stamp. The workload's controller has not seen it, so the Pods are the same.
func (f Facts) Restarted(stamp string, now time.Time) Facts {
	f.Stamp, f.Issued, f.IssuedAt, f.Denied = stamp, stamp, now, Denial{}
	f.Rollout = rollout.State{OnDelete: f.Rollout.OnDelete, Evicts: f.Rollout.Evicts, Message: "the restart has just begun"}
	f.Revision, f.Stragglers = nil, rollout.Stragglers{}
	return f
}

// Observed holds the records of the sources in the scope of a workload.
type Observed struct {
	// Changes are the recorded change times.
	Changes freshness.Changes
	// Debuts holds the source or keys that each change created, nil for nothing.
	Debuts map[deps.Source]*observation.Debut
	// Reborn lists the sources that replaced an immutable source of the same name.
	Reborn []deps.Source
	// Returned holds the earlier times in which each source had its present content.
	Returned map[deps.Source][]observation.Span
	// LastChanges are the times of the last few changes of each source, newest first.
	LastChanges map[deps.Source][]time.Time
	// FirstSights are the changes that KICK has not seen happen. They are only the timestamps of content that it found.
	FirstSights freshness.Changes
	// FoundAt holds those timestamps also for the sources that have changed since.
	FoundAt freshness.Changes
	// Renewals are the certificates that each source has held.
	Renewals map[deps.Source][]observation.Certificate
	// Keys are the change times of the consumed keys, for sources with granularity Key.
	Keys map[deps.Source]map[string]time.Time
	// Writers are the field managers that own the content of the sources.
	Writers map[deps.Source]string
	// Missing names the absent sources and keys that new Pods need to start.
	Missing []string
	// Unchecked are the references that require keys of a source with too many keys to record. NeedKeys checks them.
	Unchecked []deps.Reference
	// Unread names the sources that were written after KICK last read them.
	Unread []string
	// Unobserved names the sources that KICK has yet to read for the first time.
	Unobserved []string
	// Unreadable names the Secrets of the workload, if KICK runs without permission on Secrets.
	Unreadable []string
}

// ToRead says which sources KICK has to read before its decision is final, empty for none.
func (o *Observed) ToRead() string {
	switch {
	case len(o.Unread) > 0:
		return "KICK has not yet read the latest version of " + strings.Join(o.Unread, ", ")
	case len(o.Unobserved) > 0:
		return "KICK has not read " + o.Unobserved[0] + " yet"
	default:
		return ""
	}
}

// Room is the answer to the question whether one more workload may restart now.
type Room struct {
	Asked bool
	// Full says which limit is reached, empty for none.
	Full string
}

// Budgets are the PodDisruptionBudgets of a workload.
type Budgets struct {
	Selecting []disruption.Budget
	// Counted is true once NeedBudgetPods is supplied.
	Counted bool
	// Forbidden is true if the budgets may not be listed.
	Forbidden bool
}

// Obstacle is the answer to the question why a rollout does not complete.
type Obstacle struct {
	Asked bool
	// Text is empty if nothing is to be seen.
	Text string
}

// Denial is a refusal that is not worth another try for a while.
type Denial struct {
	Stamp   string
	Message string
	Until   time.Time
}

// Need names what a decision lacks.
type Need int

// What a decision may ask for.
const (
	// NeedNothing: the step is complete.
	NeedNothing Need = iota
	// NeedLive: the workload has to be read from the API server.
	NeedLive
	// NeedRoom: the restart has to be counted against the limits on concurrent restarts.
	NeedRoom
	// NeedObstacle: nodes and events have to be read, to say why a rollout does not complete.
	NeedObstacle
	// NeedBudgetPods: the Pods under the doubtful budgets have to be listed.
	NeedBudgetPods
	// NeedPeers: the workloads that share a change have to be looked up.
	NeedPeers
	// NeedCanaryPods: the Pods of the awaited canaries have to be listed.
	NeedCanaryPods
	// NeedHelmRecords: the records of the Helm release have to be read.
	NeedHelmRecords
	// NeedKeys: the sources of the unchecked references have to be read.
	NeedKeys
)
