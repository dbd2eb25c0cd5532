package kubectl

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// answerPatience is how long a command waits for KICK's first decisions, and answerInterval how often it looks.
const answerPatience, answerInterval = 10 * time.Second, 100 * time.Millisecond

// answered returns a written request once KICK has decided on it. After the deadline it returns the request as last seen.
func answered(ctx context.Context, cluster *connection.Cluster, written *v1alpha1.KickRequest, deadline time.Time) *v1alpha1.KickRequest {
	last := written
	//nolint:errcheck // The write has succeeded, and the caller says that the decision is unknown.
	wait.PollUntilContextCancel(ctx, answerInterval, true, func(ctx context.Context) (bool, error) {
		read := &v1alpha1.KickRequest{}
		if err := cluster.Client.Get(ctx, client.ObjectKeyFromObject(written), read); err != nil {
			return false, err
		}
		last = read
		return concerns(read, written.Generation) && read.Status.Phase != v1alpha1.PhasePending || cluster.Now().After(deadline), nil
	})
	return last
}

// asked is a restart that the user has asked for.
type asked struct {
	// request is the version that the plugin wrote.
	request *v1alpha1.KickRequest
	scope   policy.Scope
}

// whenItRuns says when the restart runs and what it waits for, given a later version of its request. It also reports whether an
// override would shorten the wait.
func (a asked) whenItRuns(r *v1alpha1.KickRequest, now time.Time) (text string, overridable bool) {
	status, manual, ready := &r.Status, a.request.Spec.Manual, r.Status.Ready()
	switch {
	case !concerns(r, a.request.Generation):
		text = "KICK has not answered yet (run `kubectl kick doctor` to find the cause)"
	case status.Phase.Terminal():
		return "already finished: " + ready.Message, false
	case status.Gate != nil:
		return "blocked" + held(status.Gate.RequeueAt, ready.Message, now), !manual.Override && status.Gate.Overridable
	case status.Phase == v1alpha1.PhaseExecuting && covered(r, manual):
		if stored.Restarting(status) {
			return "restarting now", false
		}
		return "blocked: " + ready.Message, false
	case status.Phase == v1alpha1.PhasePending:
		text = "pending: " + ready.Message
	default:
		text = "delayed by a rollout: " + ready.Message
	}
	if block := a.closed(now); block != nil {
		return text + "; then blocked" + held(block.OpensAt, block.Message, now), block.Overridable
	}
	return text, false
}

// closed asks the links of the gate that depend on the policies alone. KICK asks them only after a running rollout.
func (a asked) closed(now time.Time) *gate.Block {
	manual := a.request.Spec.Manual
	input := gate.Input{Scope: a.scope, Now: now, Stale: true, Override: manual.Override, ClusterOverride: manual.ClusterOverride}
	for _, link := range gate.Links(input) {
		if link.Block != nil && (link.Name == gate.LinkSuspend || link.Name == gate.LinkDryRun || link.Name == gate.LinkSchedule) {
			return link.Block
		}
	}
	return nil
}

// held continues the word "blocked".
func held(opensAt, message string, now time.Time) string {
	if at, err := time.Parse(time.RFC3339, opensAt); err == nil && at.After(now) {
		return fmt.Sprintf(" for %s: %s", duration.HumanDuration(at.Sub(now)), message)
	}
	return ": " + message
}

// overrideHint names the flag and the role that bypass closed windows. The chart gives roles and Deployment the same prefix.
func overrideHint(installed *installation.Manager) string {
	role := "KICK's override role (kick-override by default)"
	if installed != nil {
		role = "the role " + installed.Deployment.Name + "-override"
	}
	return "To bypass windows, GitOps checks, Helm, disruption budgets and canaries, add --override, which needs " + role +
		". To cancel a waiting restart, use --withdraw."
}
