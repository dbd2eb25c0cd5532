package histories

import (
	"context"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
)

// watches passes the changes of the cluster on to each manager.
type watches struct{ c *kickCluster }

func (w watches) ObjectChanged(at address, object client.Object) {
	for _, m := range w.c.managers {
		m.watch(at, object)
	}
}

func (w watches) PodRemoved(p *pod) {
	for _, m := range w.c.managers {
		if gone := m.podWatches[p]; gone != nil {
			m.deliverEvent("Pod", gone)
		}
	}
}

func (w watches) FluxChanged(key workloadKey, state fluxState) {
	for _, m := range w.c.managers {
		m.deliverEvent("owners", func() {
			m.owners[key] = state
			m.restarts.Add(queueKey(key))
		})
	}
}

func (watches) RolloutObject(state rollout) client.Object {
	r := &workloads.Rollout{}
	r.ObjectMeta = state.meta
	r.ReplicaSets = state.replicaSets
	r.Spec = argo.Spec{Replicas: &state.replicas, Selector: state.selector, RestartAt: state.restartAt}
	r.Spec.Template.PodTemplateSpec = state.template
	r.Spec.Strategy.Canary = &argo.Strategy{}
	r.Status = argo.Status{
		ObservedGeneration: state.observedGeneration, CurrentPodHash: state.currentPodHash, StableRS: state.stableRS,
		RestartedAt: state.restartedAt, Abort: state.abort,
	}
	if state.paused {
		r.Status.PauseConditions = []struct{}{{}}
	}
	return r
}

// watch delivers a write to the cache and to the handlers. The object is nil if it was deleted.
func (m *manager) watch(at address, object client.Object) {
	if m.missed != nil {
		m.missed[at] = true
		return
	}
	m.deliverEvent(at.kind, func() {
		before := m.cache[at]
		if before == nil && object == nil {
			return
		}
		delete(m.cache, at)
		if object != nil {
			m.cache[at] = slim(object)
		}
		m.changes.handle(at.kind, before, m.cache[at])
		m.restarts.handle(at.kind, before, m.cache[at])
	})
}

// deliverEvent delivers an event after the latency. The events of one watch keep their order.
func (m *manager) deliverEvent(watch string, deliver func()) {
	delay := max(m.latency, m.lastEventAt[watch].Sub(m.c.now))
	m.lastEventAt[watch] = m.c.now.Add(delay)
	m.after(delay, deliver)
}

// Watch implements restarts.PodWatcher. A watch from an older version also shows a Pod that was deleted since.
func (m *manager) Watch(_ context.Context, name types.NamespacedName, _ string, gone func()) {
	for _, w := range m.c.workloads {
		for _, p := range w.pods {
			if p.name == name.Name {
				m.podWatches[p] = gone
				return
			}
		}
	}
	m.deliverEvent("Pod", gone)
}
