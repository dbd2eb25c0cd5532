package argo

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// The annotations that the controller writes to ReplicaSets.
const (
	revisionAnnotation        = "rollout.argoproj.io/revision"
	revisionHistoryAnnotation = "rollout.argoproj.io/revision-history"
	scaleDownAnnotation       = "scale-down-deadline"
)

const (
	// maxApplyDuration is how much earlier than the Pod template a deploy may write a source.
	maxApplyDuration = time.Minute
	// defaultScaleDownDelay is the controller's default for scaleDownDelaySeconds.
	defaultScaleDownDelay = 30
)

// Change is a change that may belong to a release.
type Change struct {
	At time.Time
	// QuietPeriod is the quiet period of the policies.
	QuietPeriod time.Duration
	// AwaitingDeploySince is when the restart began to wait for a deploy tool, if it has waited for nothing else. It is zero otherwise.
	AwaitingDeploySince time.Time
}

// Release is a release that includes a change. A restart would deliver that change to the Pods of an earlier release too.
type Release struct {
	v1alpha1.ArgoRelease
	// Standby is true if none of the earlier Pods is stable. The controller scales them down without a promotion.
	Standby bool
	// Failed is true if some of the earlier Pods are stable, and no release is going to replace them.
	Failed bool
	// StuckOn names a Pod that the release waits for, and that is down and lacks the change. It is empty for none.
	StuckOn string
}

// ReleaseOf returns the release that a change belongs to. It is nil for none, and once no Pod from before that release is left. The
// known release is an earlier result, or nil: the cluster forgets when a release began if it deletes or reuses the ReplicaSet.
func (e *Eviction) ReleaseOf(change Change, known *v1alpha1.ArgoRelease) *Release {
	if e == nil {
		return nil
	}
	var releases []v1alpha1.ArgoRelease
	if known != nil {
		releases = append(releases, *known)
	}
	for _, start := range e.releaseStarts() {
		from := timeutil.Earliest(start.at, change.AwaitingDeploySince).Add(-max(maxApplyDuration, change.QuietPeriod))
		releases = append(releases, v1alpha1.ArgoRelease{
			PodTemplateHash: start.hash, StartedAt: metav1.NewTime(start.at), ChangesFrom: metav1.NewTime(from.Truncate(time.Second)),
		})
	}
	for _, release := range releases {
		until := release.StartedAt.Add(time.Second + change.QuietPeriod) // The start has whole seconds.
		belongs := !change.At.Before(release.ChangesFrom.Time) && !change.At.After(until)
		if old := e.earlierReleaseHashes(release, change.At); belongs && len(old) > 0 {
			stable := slices.Contains(old, e.Rollout.Status.StableRS)
			return &Release{ArgoRelease: release, Standby: !stable, Failed: stable && !e.Rollout.promotable()}
		}
	}
	return nil
}

// PodBlockingRelease returns the first of some Pods that are down and so keep a release in progress from continuing, empty for none. Each
// step waits for the stable Pods too.
func (e *Eviction) PodBlockingRelease(down []string) string {
	if !e.Rollout.promotable() {
		return ""
	}
	status := &e.Rollout.Status
	for _, pod := range activePods(e.Pods) {
		blocksStep := pod.Labels[HashLabel] == status.StableRS && len(status.PauseConditions) == 0
		blocks := blocksStep || pod.Labels[HashLabel] == status.CurrentPodHash
		if blocks && slices.Contains(down, pod.Name) {
			return pod.Name
		}
	}
	return ""
}

// earlierReleaseHashes returns the template hash of each Pod that remains from an earlier release. An older ReplicaSet may have created
// such a Pod between the start of the release and the change.
func (e *Eviction) earlierReleaseHashes(release v1alpha1.ArgoRelease, change time.Time) (hashes []string) {
	for _, pod := range activePods(e.Pods) {
		hash := pod.Labels[HashLabel]
		set := e.Rollout.replicaSet(hash)
		createdDuringRelease := set != nil && set.CreationTimestamp.Before(&release.StartedAt) && !pod.CreatedAt.After(change)
		earlier := pod.CreatedAt.Before(release.StartedAt.Time) || createdDuringRelease
		if hash != release.PodTemplateHash && earlier {
			hashes = append(hashes, hash)
		}
	}
	return hashes
}

// promotable reports whether a release is progressing or paused.
func (r *Rollout) promotable() bool {
	return r.Status.CurrentPodHash != r.Status.StableRS && !r.Status.Abort && r.Status.Phase != "Degraded"
}

// releaseStart is when a release of a template began.
type releaseStart struct {
	hash string
	at   time.Time
}

// releaseStarts lists the releases that the cluster still shows. A release begins with its ReplicaSet, unless it reuses one.
func (e *Eviction) releaseStarts() (starts []releaseStart) {
	r := e.Rollout
	for _, set := range r.ReplicaSets {
		starts = append(starts, releaseStart{set.Labels[HashLabel], set.CreationTimestamp.Time})
	}
	if current := r.replicaSet(r.Status.CurrentPodHash); current != nil && current.Annotations[revisionHistoryAnnotation] != "" {
		for _, at := range e.reuseTimes(current) {
			starts = append(starts, releaseStart{r.Status.CurrentPodHash, at})
		}
	}
	return starts
}

// reuseTimes returns the times at which the Rollout may have returned to its current ReplicaSet. No field records that time.
func (e *Eviction) reuseTimes(current *appsv1.ReplicaSet) (times []time.Time) {
	r := e.Rollout
	stable := r.replicaSet(r.Status.StableRS)
	if stable == current { // A quick rollback is promoted at once, which puts the previous Pods on standby.
		strategy := cmp.Or(r.Spec.Strategy.Canary, r.Spec.Strategy.BlueGreen, &Strategy{})
		delay := time.Duration(ptr.Deref(strategy.ScaleDownDelaySeconds, defaultScaleDownDelay)) * time.Second
		for _, set := range r.ActiveReplicaSets() {
			if deadline := parseSeconds(set.Annotations[scaleDownAnnotation]); !deadline.IsZero() {
				times = append(times, deadline.Add(-delay))
			}
		}
		return times
	}
	if completed := r.condition("Completed"); completed.Status == metav1.ConditionFalse {
		times = append(times, completed.LastTransitionTime.Time)
	}
	own := slices.DeleteFunc(activePods(e.Pods), func(pod *rollout.Pod) bool { return pod.Labels[HashLabel] != r.Status.CurrentPodHash })
	supersedes := stable != nil && revisionOf(current) > revisionOf(stable)+1 // The condition then has the time of the superseded release.
	if supersedes && len(own) > 0 {
		first := slices.MinFunc(own, func(a, b *rollout.Pod) int { return a.CreatedAt.Compare(b.CreatedAt) })
		times = append(times, first.CreatedAt)
	}
	return times
}

func revisionOf(set *appsv1.ReplicaSet) int {
	revision, _ := strconv.Atoi(set.Annotations[revisionAnnotation])
	return revision
}
