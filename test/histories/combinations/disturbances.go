package combinations

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func (p *Play) disturbAtMoment() {
	newPods := slices.DeleteFunc(p.Web.Live(), func(pod *simulator.Pod) bool { return !pod.ScheduledAt.After(p.Guide.StoredAt) })
	allNew := len(newPods) == int(p.pods)
	switch {
	case p.moment == early && len(newPods) > 0, p.kick.Now.Sub(p.Guide.StoredAt) >= LatestMoment:
		p.disturb()
	case allNew && p.Delivery == byKICKAsCanary:
		p.kick.After(lateInSoak, p.disturb)
	case allNew:
		p.disturb()
	default:
		p.kick.After(time.Second, p.disturbAtMoment)
	}
}

// disturb hits the second Pod of the rollout, which is an old one at the early moment and a new one later.
func (p *Play) disturb() {
	w := p.Web
	ordinal := p.ordinalAt(min(1, int(p.pods)-1))
	onPod := func(do func(*simulator.Pod)) {
		if live := w.Live(); len(live) > 0 {
			do(live[max(0, slices.IndexFunc(live, func(pod *simulator.Pod) bool { return pod.Ordinal == ordinal }))])
		}
	}
	switch p.Disturbance {
	case nodeDies:
		n := w.NodeFor(ordinal)
		w.LoseNode(n)
		p.EndDisturbance = func() { w.ReplaceNode(n) }
	case fullNodeJoins:
		n := w.JoinNode()
		n.Full = true
		p.EndDisturbance = func() { w.MakeRoom(n) }
	case nodesKeepChanging:
		p.keepReplacingNode(ordinal, 97*time.Second)
	case NodesNeverSettle:
		// The node goes just before its Pod is ready. The fraction of a second keeps that out of step with KICK's timers, which could
		// otherwise always look in the instant without a Pod.
		p.keepReplacingNode(ordinal, podStartup-700*time.Millisecond)
	case scalingUp:
		w.ScaleTo(p.pods + 2)
	case scalingDown:
		w.ScaleTo(p.pods - 1)
	case eviction:
		onPod((*simulator.Pod).Evict)
	case probeFails:
		onPod(func(pod *simulator.Pod) { pod.FailProbe(15 * time.Second) })
	case manualRestart:
		p.ManualRestarts++
		w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(p.kick.Now), RequestedBy: "alice"})
	case newLeader:
		p.kick.Managers[0].Stop()
		p.kick.After(15*time.Second, func() { p.kick.StartManager(0, 0) })
	case undisturbed, podAlwaysCrashes, sameSecond:
	}
}

func (p *Play) keepReplacingNode(ordinal int, lifetime time.Duration) {
	replace := func() { p.Web.ReplaceNode(p.Web.NodeFor(ordinal)) }
	replace()
	p.EndDisturbance = p.kick.Repeat(lifetime, replace)
}

// breakOnePod lets the first or the last Pod of a rollout crash with any value. A value that breaks one Pod then breaks another.
func (p *Play) breakOnePod() {
	w := p.Web
	ordinal := p.ordinalAt(0)
	if p.moment == late {
		ordinal = w.Fragile
		w.Fragile = p.ordinalAt(int(p.pods) - 2)
	}
	w.MakeFaulty(ordinal)
	p.EndDisturbance = func() { clear(w.Faulty) }
}
