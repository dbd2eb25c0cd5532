package histories

import (
	"cmp"
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/test/histories/combinations"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The table plays each combination of a workload, a delivery, a value and a disturbance, with the pipeline of docs/rotation.md. This file
// has the right outcomes, which are the same for all cells.

var allCombinations = flag.Bool("all-combinations", false, "play every cell of the table, and not only a fixed sample")

func TestCombinations(t *testing.T) {
	t.Parallel()
	for i, c := range combinations.All() {
		if i%sampleStep() != 0 {
			continue
		}
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			s := newEmptyScenario(t, 1)
			p := &cellTest{s, combinations.NewPlay(s.c, c)}
			s.w = p.Web
			p.Begin(t.TempDir())
			switch c.Value {
			case combinations.GoodValue:
				p.expectGoodValueToArrive()
			case combinations.BreaksEveryPod:
				p.expectBadValueToBeStopped()
			case combinations.BreaksOnePod:
				p.expectNoSuccessWithBrokenPod()
			case combinations.ExitsLater:
				p.expectNoRevocationBetweenCrashes(p.Guide)
				p.c.Advance(combinations.SoakTime)
				p.expectCorrectionToArrive()
			}
		})
	}
}

// cellTest checks the outcome of one cell.
type cellTest struct {
	*scenario
	*combinations.Play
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
	p.c.Trace.OnStatus = func(w *simulator.Workload, status *v1alpha1.KickRequestStatus) {
		if w == p.w {
			requestNamesCause = p.namesDisturbedPod(status.Ready().Message)
		}
		justified := p.kubernetesIsBlocked() && simulator.ReasonOf(status) != v1alpha1.ReasonPodsCrashing
		if requeststatus.IsStalled(status) && !justified {
			falseAlarm = cmp.Or(falseAlarm, simulator.ReasonOf(status)+": "+status.Ready().Message)
		}
	}
	finished := p.finishes()
	p.c.Trace.OnStatus = nil
	allowedRestarts := p.neededRestarts() + p.ManualRestarts
	switch fault := acceptedFaultOf(p.Cell); {
	case fault == nil:
	case fault.extraRestart:
		allowedRestarts++
		p.check(p.restartsOf(p.w) == allowedRestarts, "this is no longer so: "+fault.reason)
	default:
		fails := falseAlarm != "" || !finished
		p.check(fails && strings.Contains(cmp.Or(falseAlarm, p.Guide.Output.String()), fault.says), "this is no longer so: "+fault.reason)
		if falseAlarm = ""; fault.wayOut != nil {
			fault.wayOut(p)
			finished = p.finishes()
		}
	}
	if !finished && p.kubernetesIsBlocked() {
		onlyPipelineWaits := !hasUnfinishedRequest(p.w) && strings.Contains(p.Guide.Output.String(), "/"+p.w.Key.Name)
		p.check(requestNamesCause || onlyPipelineWaits, "KICK does not name the cause")
		p.EndDisturbance()
		finished = p.finishes()
	}
	p.check(falseAlarm == "", "a false alarm: "+falseAlarm)
	p.check(finished, "the rotation does not finish")
	p.check(p.restartsOf(p.w) <= allowedRestarts, "an extra restart")
}

// neededRestarts is zero if a deploy brings the value to all Pods. With OnDelete it replaces none, and the release of an Argo Rollout can
// leave older Pods.
func (p *cellTest) neededRestarts() int {
	if p.Delivery == combinations.ByDeploy && !p.Strategy.OnDelete && !p.w.IsArgoRollout() {
		return 0
	}
	return 1
}

// expectBadValueToBeStopped: a value with which no Pod becomes ready gets no exit code of 0, until it is corrected.
func (p *cellTest) expectBadValueToBeStopped() {
	p.check(!p.Guide.MayRevokeWithin(combinations.PlayTime), "the pipeline exits with 0")
	p.expectCorrectionToArrive()
}

// expectCorrectionToArrive: the bad value has passed no canary, and a good one finishes the rotation.
func (p *cellTest) expectCorrectionToArrive() {
	if p.Follower != nil && p.restartsOf(p.w) > 0 {
		p.check(p.restartsOf(p.Follower) == 0, "the value passes the canary")
	}
	p.EndDisturbance()
	p.DeletesBrokenPods = true
	p.Deliver("3")
	p.check(p.finishes(), "the correction does not finish")
}

// expectNoSuccessWithBrokenPod: no restart by KICK succeeds beside a Pod that the value has broken.
func (p *cellTest) expectNoSuccessWithBrokenPod() {
	end := p.c.Now.Add(combinations.PlayTime)
	p.Guide.MayRevokeWithin(combinations.PlayTime)
	p.c.Advance(end.Sub(p.c.Now))
	broken := func(pod judge.Pod) bool { return pod.Broken && !pod.Terminating }
	for _, done := range p.c.Trace.Completions {
		p.check(!slices.ContainsFunc(done.Pods, broken), "a restart succeeds with a broken Pod")
	}
	if p.restartsOf(p.w) > 0 && slices.ContainsFunc(p.w.Live(), (*simulator.Pod).Broken) {
		p.check(hasUnfinishedRequest(p.w), "the request has ended beside a broken Pod")
	}
}

// finishes reports whether the pipeline exits with 0, every Pod has the value, and KICK has no request left that is open or has failed.
func (p *cellTest) finishes() bool {
	if !p.Guide.MayRevokeWithin(combinations.PlayTime) {
		return false
	}
	unfinished := func(w *simulator.Workload) bool { return len(w.LackingSources()) > 0 || hasUnfinishedRequest(w) }
	for end := p.c.Now.Add(combinations.PlayTime); p.c.Now.Before(end); {
		if p.c.Advance(combinations.LatestMoment); !slices.ContainsFunc(p.c.SortedWorkloads(), unfinished) {
			return true
		}
	}
	return false
}

func hasUnfinishedRequest(w *simulator.Workload) bool {
	r := w.Cluster.Objects.Request(w.Key)
	return r != nil && r.Status.Phase != v1alpha1.PhaseSucceeded && r.Status.Phase != v1alpha1.PhaseNoLongerRequired
}

// kubernetesIsBlocked reports whether the disturbance keeps Kubernetes from replacing or creating a Pod, or from running any.
func (p *cellTest) kubernetesIsBlocked() bool {
	w := p.w
	awaitsKubernetes := func(pod *simulator.Pod) bool {
		if w.Spec.OnDelete {
			return pod.Deleted
		}
		mustBeEvicted := w.IsArgoRollout() && pod.Predates(simulator.DB)
		blocksRecreate := w.Spec.Recreate && pod.OnLostNode() && pod.Predates(simulator.DB)
		return pod.Deleted || pod.Outdated() || mustBeEvicted || blocksRecreate
	}
	lacksPods := len(w.Live()) < int(w.Desired()) || simulator.CountReady(w.Pods) == 0
	unfinished := lacksPods || slices.ContainsFunc(w.Pods, awaitsKubernetes)
	return unfinished && slices.ContainsFunc(w.Pods, p.isDisturbed)
}

// isDisturbed reports whether a Pod cannot become ready, whatever the value is.
func (p *cellTest) isDisturbed(pod *simulator.Pod) bool {
	losesItsNode := p.Disturbance == combinations.NodesNeverSettle && pod.Node.JoinedAt.After(simulator.StartTime)
	return losesItsNode || pod.Node.Down || pod.Node.Full || p.w.Faulty[pod.Ordinal]
}

// namesDisturbedPod reports whether a message names such a Pod, or its node.
func (p *cellTest) namesDisturbedPod(message string) bool {
	return slices.ContainsFunc(p.w.Pods, func(pod *simulator.Pod) bool {
		named := strings.Contains(message, pod.Name) || strings.Contains(message, pod.Node.Name)
		return named && p.isDisturbed(pod)
	})
}

func (p *cellTest) check(holds bool, fault string) {
	p.Helper()
	if !holds {
		p.Fatalf("%s\nwrong outcome: %s; the request is %s", p.c.RecentLog(), fault, p.c.DescribeRequest(p.w))
	}
}

func (p *cellTest) restartsOf(w *simulator.Workload) (count int) {
	for _, patch := range p.c.Trace.Patches {
		if patch.Name == w.Key.Name {
			count++
		}
	}
	return count
}
