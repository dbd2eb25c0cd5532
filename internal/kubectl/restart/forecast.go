package restart

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// decisionTimeout is how long a command waits for KICK's first decisions, and decisionPollInterval how often it polls.
const (
	decisionTimeout      = 10 * time.Second
	decisionPollInterval = 100 * time.Millisecond
)

// waitForDecision polls a request that was just written, and returns it once KICK has decided on it. After the deadline it returns the last
// version that it read.
func waitForDecision(
	ctx context.Context, cluster *connection.Cluster, written *v1alpha1.KickRequest, deadline time.Time,
) *v1alpha1.KickRequest {
	last := written
	//nolint:errcheck // The write has succeeded, and the caller says that the decision is unknown.
	wait.PollUntilContextCancel(ctx, decisionPollInterval, true, func(ctx context.Context) (bool, error) {
		read := &v1alpha1.KickRequest{}
		if err := cluster.Client.Get(ctx, client.ObjectKeyFromObject(written), read); err != nil {
			return false, err
		}
		last = read
		decided := observedGeneration(read, written.Generation) && read.Status.Phase != v1alpha1.PhasePending
		return decided || cluster.Now().After(deadline), nil
	})
	return last
}

// requestedRestart is a restart that the user has asked for.
type requestedRestart struct {
	// name is the name of the workload, as the command prints it.
	name string
	// request is the version that the plugin wrote. If the restart existed before, it is the version that the plugin read.
	request *v1alpha1.KickRequest
	existed bool
	policy  policy.Effective
	// dropsOverrideOf names the user whose waiting restart had an override that this restart lacks, empty for none.
	dropsOverrideOf string
	// overruledWait is the message of the wait for a release that this restart ends, empty for none.
	overruledWait string
}

// restartForecast says when a restart runs, and what it waits for.
type restartForecast struct {
	text   string
	dryRun bool
	// overridable is true if an override would shorten the wait. needsAction is true if the wait does not soon end by itself.
	overridable, needsAction bool
	// stalled is true if a rollout has stopped, which no policy and no override changes.
	stalled bool
}

// waitForForecast waits until the deadline for KICK's first decision. In a dry run, the forecast comes from the policies alone.
func (r requestedRestart) waitForForecast(ctx context.Context, s *session.Session, dryRun bool, deadline time.Time) restartForecast {
	if dryRun && !r.existed {
		forecast := r.forecastFromPolicies("", s.Now())
		forecast.dryRun = true
		return forecast
	}
	return r.forecastFromStatus(waitForDecision(ctx, s.Cluster, r.request, deadline), s.Now())
}

func (r requestedRestart) print(out session.Console, forecast restartForecast) {
	if r.dropsOverrideOf != "" {
		out.PrintErrLine("Warning: %s: this replaces %s's waiting restart, and drops its override", r.name, r.dropsOverrideOf)
	}
	if r.overruledWait != "" {
		out.PrintErrLine("Warning: %s: this restart overrules the wait for a release, so the old code starts with the new settings. "+
			"KICK was waiting because %s", r.name, r.overruledWait)
	}
	switch {
	case forecast.dryRun:
		out.PrintLine("%s", strings.TrimSuffix(r.name+": restart requested (dry run); "+forecast.text, "; "))
	case r.existed:
		out.PrintLine("%s: already has its restart (kickrequest/%s); %s", r.name, r.request.Name, forecast.text)
	default:
		out.PrintLine("%s: restart requested (kickrequest/%s); %s", r.name, r.request.Name, forecast.text)
	}
}

// forecastFromStatus makes the forecast from a later version of the request.
func (r requestedRestart) forecastFromStatus(request *v1alpha1.KickRequest, now time.Time) restartForecast {
	status := &request.Status
	manual := r.request.Spec.Manual
	ready := request.Status.Ready()
	overrides := manual != nil && manual.Override
	switch {
	case !observedGeneration(request, r.request.Generation):
		return r.forecastFromPolicies("KICK has not answered yet (if this lasts, run `kubectl kick doctor` to find the cause)", now)
	case status.Phase.Terminal():
		return restartForecast{text: "already finished: " + ready.Message}
	case status.Gate != nil:
		return restartForecast{
			text:        "blocked" + blockedSuffix(status.Gate.RequeueAt, ready.Message, now),
			overridable: !overrides && status.Gate.Overridable,
			needsAction: !requeststatus.WaitFor(status.Gate.Reason).EndsSoon(),
		}
	case ready.Reason == v1alpha1.ReasonRolloutBlocked:
		return restartForecast{text: "blocked: " + ready.Message, needsAction: true, stalled: true}
	case status.Phase == v1alpha1.PhaseExecuting && manualRestartCovered(request, manual) && requeststatus.Restarting(status):
		return restartForecast{text: "restarting now"}
	case status.Phase == v1alpha1.PhaseExecuting && manualRestartCovered(request, manual), ready.Reason == v1alpha1.ReasonPaused:
		return restartForecast{text: "blocked: " + ready.Message, needsAction: true}
	case status.Phase == v1alpha1.PhasePending:
		return r.forecastFromPolicies("pending: "+ready.Message, now)
	default:
		return r.forecastFromPolicies("delayed by a rollout: "+ready.Message, now)
	}
}

// forecastFromPolicies appends to a text the first blocking check of the gate that depends on the policies alone. KICK itself runs these
// checks only after a running rollout has finished.
func (r requestedRestart) forecastFromPolicies(text string, now time.Time) restartForecast {
	manual := r.request.Spec.Manual
	if manual == nil {
		return restartForecast{text: text}
	}
	effective := r.policy.AfterSuspendOverride(manual)
	input := gate.Input{Policy: effective, Now: now, Stale: true, Override: manual.Override, ClusterOverride: manual.ClusterOverride}
	for _, check := range gate.RunChecks(input) {
		block := check.Block
		if block == nil || !slices.Contains([]gate.CheckName{gate.CheckSuspend, gate.CheckDryRun, gate.CheckSchedule}, check.Name) {
			continue
		}
		if text != "" {
			text += "; then "
		}
		text += "blocked" + blockedSuffix(block.OpensAt, block.Message, now)
		if check.Name == gate.CheckSuspend {
			text += ", or until a user who may edit the policy adds --override --override-suspend"
		}
		return restartForecast{text: text, overridable: block.Overridable && !manual.Override, needsAction: true}
	}
	return restartForecast{text: text}
}

// blockedSuffix returns the text that follows the word "blocked".
func blockedSuffix(opensAt, message string, now time.Time) string {
	if at, err := time.Parse(time.RFC3339, opensAt); err == nil && at.After(now) {
		return fmt.Sprintf(" for %s: %s", duration.HumanDuration(at.Sub(now)), message)
	}
	return ": " + message
}

// overrideHint names the flag and the role that bypass closed windows. The chart gives the roles and the Deployment the same name prefix.
func overrideHint(installed *installation.Manager) string {
	role := "KICK's override role (kick-override by default)"
	if installed != nil {
		role = "the role " + installed.Deployment.Name + "-override"
	}
	return "To bypass maintenance windows and some other checks, add --override, which needs " + role +
		". Add --dry-run first to see what it bypasses. To cancel a waiting restart, use --withdraw."
}
