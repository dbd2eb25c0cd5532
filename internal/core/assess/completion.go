package assess

import (
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Completion says how the Pods got the changes.
type Completion int

// The completions.
const (
	NoRestartNeeded Completion = iota
	RestartComplete
	CompleteAfterFailure
	ReplacedManually
)

// ownCompletion says how KICK's own restart completed.
func ownCompletion(in *input) Completion {
	history := in.status.History
	inHistory := in.Restart != nil && in.Restart.Draft == nil
	hadFailed := len(history) > 0 && history[0].Failure != ""
	switch {
	case in.facts.Rollout.OnDelete && in.rollout().KeptPodsSince(in.baseline().StartedAt): // The change was reverted, for example.
		return NoRestartNeeded
	case in.facts.Rollout.OnDelete:
		return ReplacedManually
	case in.Stage == requeststatus.Failed, inHistory && hadFailed:
		return CompleteAfterFailure
	default:
		return RestartComplete
	}
}

// Restarted reports whether KICK's own restart delivered the changes.
func (c Completion) Restarted() bool { return c >= RestartComplete }

// Unverified are the Pods that KICK cannot verify.
type Unverified struct {
	// Partition is true if Pods below a partition may lack a change.
	Partition bool
	// NotReadyNodes are the nodes that are not ready. An old Pod may still run there.
	NotReadyNodes []string
	// PastGracePeriod are the old Pods that are still terminating after their grace period.
	PastGracePeriod []string
	// ImmutableRecreated are the sources that replaced an immutable source, which a kubelet may still have cached.
	ImmutableRecreated []sourceref.Source
	// Mounts says for each SecretProviderClass why a rotation could go unnoticed.
	Mounts []string
	// MayBeReferenced is true if the workload has no Pods, and KICK may not list the Argo Rollouts that could use its template.
	MayBeReferenced bool
	// ReferencedPods are the stale Pods of the Deployment behind the workloadRef of an Argo Rollout.
	ReferencedPods []string
	// ForbiddenSecrets names the Secrets that KICK may not read. Any Pod may have an old value of them.
	ForbiddenSecrets []string
	// NotReadyPods are the Pods that are not ready, for a reason that is unrelated to the restart. None of them is old.
	NotReadyPods []string
}

// Any reports whether some Pod may run with old content.
func (u Unverified) Any() bool {
	listed := len(u.NotReadyNodes) + len(u.PastGracePeriod) + len(u.ImmutableRecreated) + len(u.ForbiddenSecrets) + len(u.Mounts) +
		len(u.ReferencedPods)
	return u.Partition || u.MayBeReferenced || listed > 0
}
