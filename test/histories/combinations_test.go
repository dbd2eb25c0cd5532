package histories

import (
	"cmp"
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/test/histories/judge"
)

// The table plays each combination of a workload, a delivery, a value and a disturbance, with the pipeline of docs/rotation.md. This file
// has the right outcomes, which are the same for all cells.

var allCombinations = flag.Bool("all-combinations", false, "play every cell of the table, and not only a fixed sample")

func TestCombinations(t *testing.T) {
	t.Parallel()
	for i, c := range combinations() {
		if i%sampleStep() != 0 {
			continue
		}
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			s := newEmptyScenario(t, 1)
			p := &cellTest{s, newPlay(s.c, c)}
			s.w = p.web
			p.begin(t.TempDir())
			switch c.value {
			case goodValue:
				p.expectGoodValueToArrive()
			case breaksEveryPod:
				p.expectBadValueToBeStopped()
			case breaksOnePod:
				p.expectNoSuccessWithBrokenPod()
			case exitsLater:
				p.expectNoRevocationBetweenCrashes(p.guide)
				p.c.advance(soakTime)
				p.expectCorrectionToArrive()
			}
		})
	}
}

// cellTest checks the outcome of one cell.
type cellTest struct {
	*scenario
	*play
}

// sampleStep is a prime, so that the sample does not follow one dimension of the table.
func sampleStep() int {
	switch {
	case *allCombinations:
		return 1
	case testing.Short():
		return 211
	default:
		return 17
	}
}

// expectGoodValueToArrive: the value reaches every Pod with one restart at most, no alarm is false, and the pipeline exits with 0. Where
// Kubernetes cannot go on, KICK names the cause, and finishes when that is gone.
func (p *cellTest) expectGoodValueToArrive() {
	var falseAlarm string
	var requestNamesCause bool
	p.c.trace.onStatus = func(w *workload, status *v1alpha1.KickRequestStatus) {
		if w == p.w {
			requestNamesCause = p.namesDisturbedPod(status.Ready().Message)
		}
		justified := p.kubernetesIsBlocked() && reasonOf(status) != v1alpha1.ReasonPodsCrashing
		if requeststatus.IsStalled(status) && !justified {
			falseAlarm = cmp.Or(falseAlarm, reasonOf(status)+": "+status.Ready().Message)
		}
	}
	finished := p.finishes()
	p.c.trace.onStatus = nil
	allowedRestarts := p.neededRestarts() + p.manualRestarts
	switch fault := acceptedFaultOf(p.combination); {
	case fault == nil:
	case fault.extraRestart:
		allowedRestarts++
		p.check(p.restartsOf(p.w) == allowedRestarts, "this is no longer so: "+fault.reason)
	default:
		fails := falseAlarm != "" || !finished
		p.check(fails && strings.Contains(cmp.Or(falseAlarm, p.guide.output.String()), fault.says), "this is no longer so: "+fault.reason)
		if falseAlarm = ""; fault.wayOut != nil {
			fault.wayOut(p)
			finished = p.finishes()
		}
	}
	if !finished && p.kubernetesIsBlocked() {
		onlyPipelineWaits := !hasUnfinishedRequest(p.w) && strings.Contains(p.guide.output.String(), "/"+p.w.key.name)
		p.check(requestNamesCause || onlyPipelineWaits, "KICK does not name the cause")
		p.endDisturbance()
		finished = p.finishes()
	}
	p.check(falseAlarm == "", "a false alarm: "+falseAlarm)
	p.check(finished, "the rotation does not finish")
	p.check(p.restartsOf(p.w) <= allowedRestarts, "an extra restart")
}

// neededRestarts is zero if a deploy brings the value to all Pods. With OnDelete it replaces none, and the release of an Argo Rollout can
// leave older Pods.
func (p *cellTest) neededRestarts() int {
	if p.delivery == byDeploy && !p.strategy.onDelete && !p.w.isArgoRollout() {
		return 0
	}
	return 1
}

// expectBadValueToBeStopped: a value with which no Pod becomes ready gets no exit code of 0, until it is corrected.
func (p *cellTest) expectBadValueToBeStopped() {
	p.check(!p.guide.mayRevokeWithin(playTime), "the pipeline exits with 0")
	p.expectCorrectionToArrive()
}

// expectCorrectionToArrive: the bad value has passed no canary, and a good one finishes the rotation.
func (p *cellTest) expectCorrectionToArrive() {
	if p.follower != nil && p.restartsOf(p.w) > 0 {
		p.check(p.restartsOf(p.follower) == 0, "the value passes the canary")
	}
	p.endDisturbance()
	p.deletesBrokenPods = true
	p.deliver("3")
	p.check(p.finishes(), "the correction does not finish")
}

// expectNoSuccessWithBrokenPod: no restart by KICK succeeds beside a Pod that the value has broken.
func (p *cellTest) expectNoSuccessWithBrokenPod() {
	end := p.c.now.Add(playTime)
	p.guide.mayRevokeWithin(playTime)
	p.c.advance(end.Sub(p.c.now))
	broken := func(pod judge.Pod) bool { return pod.Broken && !pod.Terminating }
	for _, done := range p.c.trace.Completions {
		p.check(!slices.ContainsFunc(done.Pods, broken), "a restart succeeds with a broken Pod")
	}
	if p.restartsOf(p.w) > 0 && slices.ContainsFunc(p.w.live(), (*pod).broken) {
		p.check(hasUnfinishedRequest(p.w), "the request has ended beside a broken Pod")
	}
}

// finishes reports whether the pipeline exits with 0, every Pod has the value, and KICK has no request left that is open or has failed.
func (p *cellTest) finishes() bool {
	if !p.guide.mayRevokeWithin(playTime) {
		return false
	}
	unfinished := func(w *workload) bool { return len(w.lackingSources()) > 0 || hasUnfinishedRequest(w) }
	for end := p.c.now.Add(playTime); p.c.now.Before(end); {
		if p.c.advance(latestMoment); !slices.ContainsFunc(p.c.sortedWorkloads(), unfinished) {
			return true
		}
	}
	return false
}

func hasUnfinishedRequest(w *workload) bool {
	r := w.c.objects.request(w.key)
	return r != nil && r.Status.Phase != v1alpha1.PhaseSucceeded && r.Status.Phase != v1alpha1.PhaseNoLongerRequired
}

// kubernetesIsBlocked reports whether the disturbance keeps Kubernetes from replacing or creating a Pod, or from running any.
func (p *cellTest) kubernetesIsBlocked() bool {
	w := p.w
	awaitsKubernetes := func(pod *pod) bool {
		if w.spec.onDelete {
			return pod.deleted
		}
		mustBeEvicted := w.isArgoRollout() && pod.predates(db)
		blocksRecreate := w.spec.recreate && pod.onLostNode() && pod.predates(db)
		return pod.deleted || pod.outdated() || mustBeEvicted || blocksRecreate
	}
	lacksPods := len(w.live()) < int(w.desired()) || countReady(w.pods) == 0
	unfinished := lacksPods || slices.ContainsFunc(w.pods, awaitsKubernetes)
	return unfinished && slices.ContainsFunc(w.pods, p.isDisturbed)
}

// isDisturbed reports whether a Pod cannot become ready, whatever the value is.
func (p *cellTest) isDisturbed(pod *pod) bool {
	losesItsNode := p.disturbance == nodesNeverSettle && pod.node.joinedAt.After(startTime)
	return losesItsNode || pod.node.down || pod.node.full || p.w.faulty[pod.ordinal]
}

// namesDisturbedPod reports whether a message names such a Pod, or its node.
func (p *cellTest) namesDisturbedPod(message string) bool {
	return slices.ContainsFunc(p.w.pods, func(pod *pod) bool {
		named := strings.Contains(message, pod.name) || strings.Contains(message, pod.node.name)
		return named && p.isDisturbed(pod)
	})
}

func (p *cellTest) check(holds bool, fault string) {
	p.Helper()
	if !holds {
		p.Fatalf("%s\nwrong outcome: %s; the request is %s", p.c.recentLog(), fault, p.c.describeRequest(p.w))
	}
}

func (p *cellTest) restartsOf(w *workload) (count int) {
	for _, patch := range p.c.trace.Patches {
		if patch.Name == w.key.name {
			count++
		}
	}
	return count
}
