package runner

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	sources "github.com/kick-dev/kick/internal/cluster/source"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// watches passes the changes of the cluster on to each manager.
type watches struct{ c *Cluster }

func (w watches) ObjectChanged(at simulator.Address, object client.Object) {
	for _, m := range w.c.Managers {
		m.watch(at, object, false)
	}
}

func (w watches) PodRemoved(p *simulator.Pod) {
	for _, m := range w.c.Managers {
		if gone := m.podWatches[p]; gone != nil {
			m.deliverEvent("Pod", gone)
		}
	}
}

func (w watches) FluxChanged(key simulator.WorkloadKey, state simulator.FluxState) {
	for _, m := range w.c.Managers {
		m.deliverEvent("owners", func() {
			m.owners[key] = state
			m.Restarts.Add(QueueKey(key))
		})
	}
}

func (watches) RolloutObject(state simulator.Rollout) client.Object {
	r := &workloads.Rollout{}
	r.ObjectMeta = state.Meta
	r.ReplicaSets = state.ReplicaSets
	r.Spec = argo.Spec{Replicas: &state.Replicas, Selector: state.Selector, RestartAt: state.RestartAt}
	r.Spec.Template.PodTemplateSpec = state.Template
	r.Spec.Strategy.Canary = &argo.Strategy{}
	r.Status = argo.Status{
		ObservedGeneration: state.ObservedGeneration, CurrentPodHash: state.CurrentPodHash, StableRS: state.StableRS,
		RestartedAt: state.RestartedAt, Abort: state.Abort,
	}
	if state.Paused {
		r.Status.PauseConditions = []struct{}{{}}
	}
	return r
}

// watch delivers a write to the cache and to the handlers. The object is nil if it was deleted. A listed object may follow versions
// that the watch has missed.
func (m *Manager) watch(at simulator.Address, object client.Object, listed bool) {
	if m.missed != nil {
		m.missed[at] = true
		return
	}
	m.deliverEvent(at.Kind, func() {
		before := m.cache[at]
		if before == nil && object == nil {
			return
		}
		delete(m.cache, at)
		if object != nil {
			m.cache[at] = slim(object)
		}
		if metadata, isSource := m.cache[at].(*metav1.PartialObjectMetadata); isSource && before != nil && !listed {
			sources.MarkWatchedUpdate(metadata)
		}
		m.Changes.handle(at.Kind, before, m.cache[at])
		m.Restarts.handle(at.Kind, before, m.cache[at])
	})
}

// deliverEvent delivers an event after the latency. The events of one watch keep their order.
func (m *Manager) deliverEvent(watch string, deliver func()) {
	delay := max(m.latency, m.LastEventAt[watch].Sub(m.c.Now))
	m.LastEventAt[watch] = m.c.Now.Add(delay)
	m.after(delay, deliver)
}

// Watch implements restarts.PodWatcher. A watch from an older version also shows a Pod that was deleted since.
func (m *Manager) Watch(_ context.Context, name types.NamespacedName, _ string, gone func()) {
	for _, w := range m.c.Workloads {
		for _, p := range w.Pods {
			if p.Name == name.Name {
				m.podWatches[p] = gone
				return
			}
		}
	}
	m.deliverEvent("Pod", gone)
}
