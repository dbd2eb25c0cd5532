package request

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

const (
	// certificateWarningPeriod is how long before a running certificate expires KICK warns about a wait with no known end.
	certificateWarningPeriod = 7 * 24 * time.Hour
	// shortWait is how long a wait that usually ends by itself may last without that warning.
	shortWait = 5 * time.Minute
)

// withCertificateWarning adds a warning to a waiting step if the running certificate may expire before the restart delivers the renewed
// certificate.
func (d decision) withCertificateWarning(step Step) Step {
	status := &step.Status
	if !d.RenewsCertificate {
		return step
	}
	if from := d.certificateWarningStart(status); d.now.Before(from) {
		step.RecheckAt = timeutil.Earliest(step.RecheckAt, from)
		return step
	}
	status.Certificate = d.Certificate.DeepCopy()
	from, risk := d.expiryWarning(cmp.Or(status.Gate, &v1alpha1.Gate{}))
	if risk == "" || d.now.Before(from) {
		step.RecheckAt = timeutil.Earliest(step.RecheckAt, from)
		return step
	}
	status.Certificate.WarnedAt = cmp.Or(status.Certificate.WarnedAt, new(metav1.NewMicroTime(d.now)))
	ready := status.Ready()
	warning := d.certificateMessage() + risk
	added := len(textutil.JoinParts(ready.Message, warning)) - len(ready.Message)
	message := textutil.JoinParts(textutil.Truncate(ready.Message, maxMessage-added), warning)
	d.setState(status, status.Phase, ready.Reason, message)
	if status.Gate != nil {
		status.Gate.Message = message
	}
	step.Cause = textutil.JoinParts(step.Cause, warning)
	return step
}

// certificateWarningStart is when a wait has lasted long enough for a warning, zero for at once.
func (d decision) certificateWarningStart(status *v1alpha1.KickRequestStatus) time.Time {
	stage := requeststatus.StageOf(status)
	reason := status.Ready().Reason
	switch {
	case stage == requeststatus.InQuietPeriod, stage == requeststatus.Queued,
		stage == requeststatus.WaitingForCanary, stage == requeststatus.AwaitingRollout,
		reason == v1alpha1.ReasonSyncInProgress, reason == v1alpha1.ReasonMinInterval:
		return cmp.Or(d.OpenSince, d.now).Add(shortWait)
	default:
		return time.Time{}
	}
}

// expiryWarning says why the running certificate may expire during a wait, and from when KICK warns. The text is empty if the wait ends
// before the certificate expires.
func (d decision) expiryWarning(gate *v1alpha1.Gate) (from time.Time, risk string) {
	const needsRestart = ", and they get the renewed certificate only with this restart"
	expiresAt := d.Certificate.EndsAt.Time
	opensAt := requeststatus.ParseRFC3339(cmp.Or(gate.RequeueAt, gate.EndsAt))
	switch {
	case !opensAt.IsZero() && opensAt.Before(expiresAt):
		return time.Time{}, ""
	case gate.Reason == v1alpha1.ReasonOutsideSchedule, gate.Reason == v1alpha1.ReasonNeverOpens:
		return time.Time{}, textutil.JoinParts(", before the schedule opens", "set schedule.expiry in the policy to restart in time")
	case !opensAt.IsZero():
		return time.Time{}, needsRestart
	default:
		return expiresAt.Add(-certificateWarningPeriod), needsRestart
	}
}

// certificateMessage names the running certificate.
func (d decision) certificateMessage() string {
	running := d.Certificate
	return fmt.Sprintf("the Pods use a certificate from %s that expires at %s",
		textutil.ObjectName(running.Kind, running.Name), running.EndsAt.UTC().Format(time.RFC3339))
}
