package restarts

import (
	"hash/crc32"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// warn emits the events about dangers that do not change the state of a request.
func (p *reconciliation) warn(old, written *v1alpha1.KickRequest, step request.Step) {
	target := p.gathering.Workload.Object()
	known := &p.gathering.Facts
	if at := written.Status.CertificateWarnedAt(); at != nil && !at.Equal(old.Status.CertificateWarnedAt()) {
		p.Events.CertificateExpiresFirst(target, written)
	}
	if current := written.Status.CurrentRollout; step.Stamp != "" && requeststatus.Flapping(current) {
		p.Events.SourceFlapping(target, written, current.StreakWriters)
	}
	if step.ImmutableWarning != "" {
		p.Events.ImmutableRecreated(target, written, step.ImmutableWarning)
	}
	if step.Stamp != "" && known.Budgets.Forbidden && known.Policy.RespectsBudgets() {
		p.Events.BudgetsForbidden(target, written)
	}
}

// warnAboutAnnotations tells the writer of a managed workload which annotations have no effect. It says the same thing only once.
func (p *reconciliation) warnAboutAnnotations(warned uint32) {
	target := p.gathering.Workload
	effective := p.gathering.Facts.Policy
	if !effective.Managed() {
		return
	}
	message := strings.Join(policy.AnnotationWarnings(effective.Policies, target.ForPolicy()), ". ")
	if sum := crc32.ChecksumIEEE([]byte(message)); sum != warned {
		p.state.update(target.Key, func(r *workloadState) { r.warningChecksum = sum })
		if message != "" {
			p.Events.AnnotationIgnored(target.Object(), message)
		}
	}
}
