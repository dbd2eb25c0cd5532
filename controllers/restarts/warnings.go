package restarts

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/request"
)

// warn emits the events about dangers that do not change the state of a request.
func (p *pass) warn(old, stored *v1alpha1.KickRequest, step request.Step) {
	target, known := p.gathering.Workload.Object(), &p.gathering.Facts
	if at := stored.Status.CertificateWarnedAt(); at != nil && !at.Equal(old.Status.CertificateWarnedAt()) {
		p.Events.CertificateEndsFirst(target, stored)
	}
	if step.Caveat != "" {
		p.Events.ImmutableRecreated(target, stored, step.Caveat)
	}
	if step.Stamp != "" && known.Budgets.Forbidden && known.Scope.RespectsBudgets() {
		p.Events.BudgetsUnseen(target, stored)
	}
}
