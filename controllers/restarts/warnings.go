package restarts

import (
	"hash/crc32"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/stored"
)

// warn emits the events about dangers that do not change the state of a request.
func (p *pass) warn(old, written *v1alpha1.KickRequest, step request.Step) {
	target, known := p.gathering.Workload.Object(), &p.gathering.Facts
	if at := written.Status.CertificateWarnedAt(); at != nil && !at.Equal(old.Status.CertificateWarnedAt()) {
		p.Events.CertificateEndsFirst(target, written)
	}
	if current := written.Status.CurrentRollout; step.Stamp != "" && stored.Flapping(current) {
		p.Events.SourceFlapping(target, written, current.StreakWriters)
	}
	if step.Caveat != "" {
		p.Events.ImmutableRecreated(target, written, step.Caveat)
	}
	if step.Stamp != "" && known.Budgets.Forbidden && known.Scope.RespectsBudgets() {
		p.Events.BudgetsUnseen(target, written)
	}
}

// warnOfAnnotations tells the writer of a managed workload which annotations have no effect. It says the same thing only once.
func (p *pass) warnOfAnnotations(warned uint32) {
	target, scope := p.gathering.Workload, p.gathering.Facts.Scope
	if !scope.Managed() {
		return
	}
	said := strings.Join(policy.Misread(scope.Policies, target.Described()), ". ")
	if sum := crc32.ChecksumIEEE([]byte(said)); sum != warned {
		p.memory.update(target.Key, func(r *remembered) { r.warned = sum })
		if said != "" {
			p.Events.AnnotationIgnored(target.Object(), said)
		}
	}
}
