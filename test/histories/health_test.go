package histories

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// What keeps a Pod from getting ready: bad content, an image that does not exist, or a server with another password.

// flaw is the suffix of a value that containers cannot work with.
type flaw string

const (
	flawless flaw = ""
	crashes  flaw = "-crashes"
	unready  flaw = "-unready"
	// exits lets a container get ready before it crashes.
	exits flaw = "-exits"
)

const (
	// parsing is how long a container runs before it crashes on bad content.
	parsing = 300 * time.Millisecond
	// lifetime is how long it runs before it exits.
	lifetime = 8 * time.Second
	// longestBackOff is where the kubelet stops doubling its pause.
	longestBackOff = 5 * time.Minute
	// reconnect is how often a client tries its server.
	reconnect = 5 * time.Second
)

func (f flaw) in(data map[string]string) bool {
	for _, value := range data {
		if strings.HasSuffix(value, string(f)) {
			return true
		}
	}
	return false
}

// flawed reports whether containers cannot work with some content.
func flawed(data map[string]string) bool {
	return crashes.in(data) || unready.in(data) || exits.in(data)
}

// hasRead reports whether the container has started on a value with a flaw.
func (k *container) hasRead(f flaw) bool {
	return slices.ContainsFunc(k.reads, func(r reading) bool { return r.use.way != byAPI && f.in(part(r.data, r.use.keys())) })
}

// parse lets a container that has just started crash on bad content. Each further run reads the sources again.
func (p *pod) parse(k *container) {
	runs := parsing
	if k.hasRead(exits) {
		runs = lifetime
	} else if !k.hasRead(crashes) {
		return
	}
	restarts := k.restarts
	p.after(runs, func() {
		if k.restarts != restarts {
			return
		}
		p.die(k)
		if restarts > 0 {
			pause := min(backOff<<min(restarts-1, 5), longestBackOff)
			k.waitsUntil, k.waitsFor = p.w.c.now.Add(pause), "CrashLoopBackOff"
			p.after(pause, p.look)
		}
		p.look()
	})
}

// failPull ends a sync of a Pod whose image does not exist. Its containers never start.
func (p *pod) failPull(down []*container) {
	for _, k := range down {
		k.waitsFor = "ImagePullBackOff"
	}
	p.publish()
	p.rest()
}

// misconfigured reports whether the Pod runs on content with which it never gets ready.
func (p *pod) misconfigured() bool {
	return slices.ContainsFunc(p.containers, func(k *container) bool { return k.hasRead(unready) })
}

// password is the key "a" of the Secret db, as the Pod has read it.
func (p *pod) password() string {
	for _, k := range p.containers {
		for _, r := range k.reads {
			if r.use.source == p.w.own(db) && r.use.way != byAPI {
				return r.data["a"]
			}
		}
	}
	return ""
}

// refused reports whether the Pod needs a server, and no ready Pod of that server has the same password. It counts only before the Pod is
// ready, because an open connection stays open.
func (p *pod) refused() bool {
	accepts := func(other *pod) bool { return other.ready && other.password() == p.password() }
	return p.w.server != nil && !slices.ContainsFunc(p.w.server.pods, accepts)
}

// blocksItsSet reports whether a broken Pod stops all updates of its StatefulSet, also its own. Kubernetes does that under the default
// podManagementPolicy, until the Pod gets ready or somebody deletes it.
func (p *pod) blocksItsSet() bool {
	if p.w.key.kind != v1alpha1.StatefulSet || p.w.parallel || p.ready {
		return false
	}
	crashed := slices.ContainsFunc(p.containers, func(k *container) bool { return k.hasRead(crashes) })
	return crashed || p.revision.id.missing || p.misconfigured() || p.refused()
}

// probeAfter tries a failed readiness probe again.
func (p *pod) probeAfter(d time.Duration) {
	p.probing = true
	p.after(d, func() {
		p.probing = false
		p.probe()
	})
}
