package histories

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func (p *play) disturbAtMoment() {
	newPods := slices.DeleteFunc(p.web.live(), func(pod *pod) bool { return !pod.scheduledAt.After(p.guide.storedAt) })
	allNew := len(newPods) == int(p.pods)
	switch {
	case p.moment == early && len(newPods) > 0, p.kick.now.Sub(p.guide.storedAt) >= latestMoment:
		p.disturb()
	case allNew && p.delivery == byKICKAsCanary:
		p.kick.after(lateInSoak, p.disturb)
	case allNew:
		p.disturb()
	default:
		p.kick.after(time.Second, p.disturbAtMoment)
	}
}

// disturb hits the second Pod of the rollout, which is an old one at the early moment and a new one later.
func (p *play) disturb() {
	w := p.web
	ordinal := p.ordinalAt(min(1, int(p.pods)-1))
	onPod := func(do func(*pod)) {
		if live := w.live(); len(live) > 0 {
			do(live[max(0, slices.IndexFunc(live, func(pod *pod) bool { return pod.ordinal == ordinal }))])
		}
	}
	switch p.disturbance {
	case nodeDies:
		n := w.nodeFor(ordinal)
		w.loseNode(n)
		p.endDisturbance = func() { w.replaceNode(n) }
	case fullNodeJoins:
		n := w.joinNode()
		n.full = true
		p.endDisturbance = func() { w.makeRoom(n) }
	case nodesKeepChanging:
		p.keepReplacingNode(ordinal, 97*time.Second)
	case nodesNeverSettle:
		// The node goes just before its Pod is ready. The fraction of a second keeps that out of step with KICK's timers, which could
		// otherwise always look in the instant without a Pod.
		p.keepReplacingNode(ordinal, podStartup-700*time.Millisecond)
	case scalingUp:
		w.scaleTo(p.pods + 2)
	case scalingDown:
		w.scaleTo(p.pods - 1)
	case eviction:
		onPod((*pod).evict)
	case probeFails:
		onPod(func(pod *pod) { pod.failProbe(15 * time.Second) })
	case manualRestart:
		p.manualRestarts++
		w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(p.kick.now), RequestedBy: "alice"})
	case newLeader:
		p.kick.managers[0].stop()
		p.kick.after(15*time.Second, func() { p.kick.startManager(0, 0) })
	case undisturbed, podAlwaysCrashes, sameSecond:
	}
}

func (p *play) keepReplacingNode(ordinal int, lifetime time.Duration) {
	replace := func() { p.web.replaceNode(p.web.nodeFor(ordinal)) }
	replace()
	p.endDisturbance = p.kick.repeat(lifetime, replace)
}

// breakOnePod lets the first or the last Pod of a rollout crash with any value. A value that breaks one Pod then breaks another.
func (p *play) breakOnePod() {
	w := p.web
	ordinal := p.ordinalAt(0)
	if p.moment == late {
		ordinal = w.fragile
		w.fragile = p.ordinalAt(int(p.pods) - 2)
	}
	w.makeFaulty(ordinal)
	p.endDisturbance = func() { clear(w.faulty) }
}
