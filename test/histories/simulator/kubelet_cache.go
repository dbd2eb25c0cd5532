package simulator

import (
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// fetch reads a source for the Pod. The kubelet reads an immutable source once, and serves that copy while a Pod of its node uses the name.
func (p *Pod) fetch(name sourceref.Source) content {
	c := p.Workload.Cluster
	found := c.content(name)
	if !c.Immutable[name] {
		return p.servedByKubelet(name, found)
	}
	for _, w := range c.SortedWorkloads() {
		for _, other := range w.Pods {
			if kept, keeps := other.cached[name]; keeps && other.Ordinal == p.Ordinal {
				found = kept
			}
		}
	}
	if found.version != c.content(name).version {
		c.Trace.Hazard(name)
	}
	if found.version >= 0 {
		p.cached[name] = found
	}
	return found
}

// servedByKubelet returns what the cache of a kubelet has of a source, which lags behind the API server.
func (p *Pod) servedByKubelet(name sourceref.Source, current content) content {
	c := p.Workload.Cluster
	for current.version > 0 && c.Now.Sub(c.history[name][current.version].at) < c.KubeletLag {
		if !p.ScheduledAt.Before(c.history[name][current.version].at.Truncate(time.Second)) {
			c.Trace.kubeletHazard(name) // The Pod looks newer than a change that it does not get.
		}
		current.version--
		current.data = c.history[name][current.version].data
	}
	return current
}
