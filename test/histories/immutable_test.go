package histories

import (
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// fetch reads a source for the Pod. The kubelet reads an immutable source once, and serves that copy while a Pod of its node uses the name.
func (p *pod) fetch(name sourceref.Source) content {
	c := p.w.c
	found := c.content(name)
	if !c.immutable[name] {
		return p.servedByKubelet(name, found)
	}
	for _, w := range c.sortedWorkloads() {
		for _, other := range w.pods {
			if kept, keeps := other.cached[name]; keeps && other.ordinal == p.ordinal {
				found = kept
			}
		}
	}
	if found.version != c.content(name).version {
		c.trace.hazard(name)
	}
	if found.version >= 0 {
		p.cached[name] = found
	}
	return found
}

// servedByKubelet returns what the cache of a kubelet has of a source, which lags behind the API server.
func (p *pod) servedByKubelet(name sourceref.Source, current content) content {
	c := p.w.c
	for current.version > 0 && c.now.Sub(c.history[name][current.version].at) < c.kubeletLag {
		if !p.scheduledAt.Before(c.history[name][current.version].at.Truncate(time.Second)) {
			c.trace.kubeletHazard(name) // The Pod looks newer than a change that it does not get.
		}
		current.version--
		current.data = c.history[name][current.version].data
	}
	return current
}
