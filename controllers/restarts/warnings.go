package restarts

import (
	"context"
	"hash/crc32"
	"strings"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// warn emits the warning events that do not change the state of a request. It also logs those that can end in an outage.
func (r *reconciliation) warn(ctx context.Context, old, written *v1alpha1.KickRequest, step request.Step) {
	target := r.gathering.Workload.Object()
	gathered := &r.gathering.Facts
	if at := written.Status.CertificateWarnedAt(); at != nil && !at.Equal(old.Status.CertificateWarnedAt()) {
		r.Events.CertificateExpiresFirst(target, written)
		ctrl.LoggerFrom(ctx).Error(nil, "the Pods' certificate may expire before their restart", "message", written.Status.Ready().Message)
	}
	if current := written.Status.CurrentRollout; step.Stamp != "" && requeststatus.Flapping(current) {
		r.Events.SourceFlapping(target, written, current.StreakWriters)
	}
	if step.ImmutableWarning != "" {
		r.Events.ImmutableRecreated(target, written, step.ImmutableWarning)
		ctrl.LoggerFrom(ctx).Error(nil, "Pods may have the old content of an immutable source", "message", step.ImmutableWarning)
	}
	if step.Stamp != "" && gathered.Budgets.Forbidden && gathered.Policy.RespectsBudgets() {
		r.Events.BudgetsForbidden(target, written)
	}
}

// warnAboutAnnotations emits an event that names the annotations of a managed workload that have no effect. It emits the same message only
// once.
func (r *reconciliation) warnAboutAnnotations(lastChecksum uint32) {
	target := r.gathering.Workload
	effective := r.gathering.Facts.Policy
	if !effective.Managed() {
		return
	}
	message := strings.Join(policy.AnnotationWarnings(effective.Policies, target.ForPolicy()), ". ")
	if sum := crc32.ChecksumIEEE([]byte(message)); sum != lastChecksum {
		r.state.update(target.Key, func(state *workloadState) { state.warningChecksum = sum })
		if message != "" {
			r.Events.AnnotationIgnored(target.Object(), message)
		}
	}
}
