package request

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// soak waits while the new Pods of a canary have to stay ready. Pods in a crash loop are ready for moments, which does not clear the reason
// PodsCrashing.
func (d decision) soak() Step {
	goal := "become ready"
	if length := d.facts.Policy.CanarySoak(); length > 0 {
		goal = fmt.Sprintf("stay ready for %s (the soak time)", length)
	}
	message := "this workload is a canary, so its new Pods have to " + goal + " before other workloads restart"
	if d.Restart.Canary == "" { // No workload was waiting when the restart began.
		message = "this workload is the first with the change, so its new Pods have to " + goal
	}
	if d.facts.Policy.Canaries() == 0 && d.facts.HasCanaryLabel {
		message = textutil.JoinParts(fmt.Sprintf("this workload has the label %s, so its new Pods have to %s", v1alpha1.CanaryLabel, goal),
			"other workloads wait for it only if their policy has canaries")
	}
	if pod := d.Soak.RestartedPod; pod != "" {
		message = textutil.JoinParts(message, "a container of Pod "+pod+" has restarted, so the soak time starts again")
	}
	phase := v1alpha1.PhaseExecuting
	if d.Stamp != assess.OnTemplate || !d.Stage.Executing() {
		phase = v1alpha1.PhaseWaitingForRollout
	}
	switch {
	case d.facts.Rollout.OnDelete && d.Soak.OverduePod != "": // No deadline ends such a restart.
		return d.advise(phase, v1alpha1.ReasonRolloutBlocked, soakOverdueMessage(d.Soak.OverduePod, goal), onDeleteAdvice)
	case d.facts.Rollout.OnDelete && d.Readiness.OverduePod() != nil:
		return d.awaitOverduePod(phase)
	case phase == v1alpha1.PhaseWaitingForRollout:
		return d.wait(phase, v1alpha1.ReasonRolloutInProgress, message)
	case d.Soak.RestartedPod != "" && d.before.Ready().Reason == v1alpha1.ReasonPodsCrashing:
		return d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonPodsCrashing, message)
	default:
		return d.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonSoaking, message)
	}
}

// soakingSince returns since when the canary has been soaking without a fault, nil if it has not. After a fault, a later Pod may be the
// replacement of the broken one, and must not be taken for one that scaling has added.
func (d decision) soakingSince() *metav1.Time {
	draining := d.Situation == assess.Draining && d.Soak.Pending()
	soaks := d.Situation == assess.Soaking || draining
	switch {
	case d.Soak.RestartedPod != "", d.Readiness.Unready.AnyFailing():
		return nil
	case !d.Readiness.SoakingSince().IsZero():
		return d.Restart.SoakingSince.DeepCopy()
	case soaks:
		return new(metav1.NewTime(d.now.Truncate(time.Second)))
	default:
		return nil
	}
}
