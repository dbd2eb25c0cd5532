package progress

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// onNodes makes a Pod with its own node for each letter. r is ready, and u fails its probe. d does so on a dead node. m has the mark of the
// node controller, and s still has it although its node is back. p is still pulling its image.
func onNodes(letters string) (r *Rollout, down map[string]bool) {
	r = newRollout()
	down = map[string]bool{}
	for i, letter := range letters {
		pod := notReadyPod(fmt.Sprint("web-", i), "web-2", freshness.Health{StartedAt: ago(time.Hour), Failing: letter != 'r'})
		pod.NotReady = letter != 'r'
		pod.Node = fmt.Sprint("node-", i)
		if strings.ContainsRune("ms", letter) {
			pod.NodeLostAt = noon
		}
		if letter == 'p' {
			pod.Health = freshness.Health{}
		}
		down[pod.Node] = strings.ContainsRune("dm", letter)
		r.Pods = append(r.Pods, pod)
	}
	r.State.Replicas = int32(len(letters))
	r.Nodes.ByName = map[string]rollout.Node{}
	return r, down
}

func TestNodesAreReadUntilFurtherAnswersWouldChangeNothing(t *testing.T) {
	times := strings.Repeat
	for name, tc := range map[string]struct {
		pods                    string
		live, recreates         bool
		added                   int32
		downBefore, reads, dead int
	}{
		"all Pods are ready":                {pods: times("r", 1000), live: true, recreates: true},
		"none is, and the request waits":    {pods: times("u", 1000)},
		"none is, just before the restart":  {pods: times("u", 1000), live: true, reads: 16},
		"none is, and the nodes are dead":   {pods: times("d", 1000), live: true, reads: 16, dead: 16},
		"one is":                            {pods: "r" + times("u", 999), live: true, reads: 16},
		"a zone dies":                       {pods: times("rrm", 333), reads: 16, dead: 333},
		"one of its Pods has no mark":       {pods: times("rrm", 333) + "d", reads: 17, dead: 334},
		"none of its Pods has":              {pods: times("rrd", 40), reads: 40, dead: 40},
		"the zone is back":                  {pods: "rss", reads: 2},
		"behind Pods that were down before": {pods: "r" + times("u", 40) + "d", downBefore: 40, reads: 41, dead: 1},
		"behind Pods that scaling added":    {pods: "r" + times("p", 40) + "d", added: 40, reads: 41, dead: 1},
		"Recreate after the zone is back":   {pods: times("s", 40), recreates: true, reads: 40},
		"Recreate with a marked Pod":        {pods: times("u", 999) + "m", live: true, recreates: true, reads: 16, dead: 1},
		"Recreate without one":              {pods: times("u", 99) + "d", live: true, recreates: true, reads: 100, dead: 1},
	} {
		r, down := onNodes(tc.pods)
		r.Live = tc.live
		r.State.Recreates = tc.recreates
		before := &v1alpha1.Health{Replicas: r.State.Replicas - tc.added, Unready: make([]string, tc.downBefore)}
		status := &v1alpha1.KickRequestStatus{CurrentRollout: &v1alpha1.Rollout{Before: before}}
		for names := r.NodesToRead(status); len(names) > 0; names = r.NodesToRead(status) {
			for _, node := range names {
				r.Nodes.ByName[node] = rollout.Node{NotReady: down[node]}
			}
		}
		reads := len(r.Nodes.ByName)
		if dead := len(r.NotReadyNodes()); reads != tc.reads || dead != tc.dead {
			t.Errorf("%s: %d reads found %d dead nodes, want %d and %d", name, reads, dead, tc.reads, tc.dead)
		}
	}
}

// BenchmarkUnreadyPods reports the time for each Pod, which should not depend on their number.
func BenchmarkUnreadyPods(b *testing.B) {
	for _, pods := range []int{500, 5000} {
		b.Run(fmt.Sprint(pods), func(b *testing.B) {
			unready, _ := onNodes("r" + strings.Repeat("u", pods))
			changes := lackedBy(unready.Pods...)
			for b.Loop() {
				r := *unready
				r.NodesToRead(nil)
				r.DownStalePods(changes)
				readiness := r.Readiness(Restart{})
				readiness.Soak(time.Minute)
				readiness.Unready.ToDelete(changes)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*pods), "ns/Pod")
		})
	}
}

func TestARestartSucceedsOnlyAfterAllNodesThatExcuseItsPodsAreRead(t *testing.T) {
	r, down := onNodes(strings.Repeat("rm", 100) + "s")
	status := &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseExecuting}
	readNodes := func() {
		for names := r.NodesToRead(status); len(names) > 0; names = r.NodesToRead(status) {
			for _, node := range names {
				r.Nodes.ByName[node] = rollout.Node{NotReady: down[node]}
			}
		}
	}
	r.Pods[0].Origin.Controller = "web-1"
	if readNodes(); len(r.Nodes.ByName) != nodeSample {
		t.Errorf("%d nodes are read while an old Pod is left", len(r.Nodes.ByName))
	}
	r.Pods[0].Origin = r.Pods[2].Origin
	if readNodes(); len(r.Readiness(Restart{}).Counting) != 1 {
		t.Error("the Pod whose node is back is excused")
	}
}

func TestAPodWithAnUnreadNodeExcusesNoReplacement(t *testing.T) {
	r, _ := onNodes("r" + strings.Repeat("u", 20))
	r.State.Missing = 20
	r.State.Progress = rollout.Progress{}
	for i := range r.Pods {
		if r.Pods[i].StartedAt = (time.Time{}); i <= nodeSample {
			r.Nodes.ByName[r.Pods[i].Node] = rollout.Node{}
		}
	}
	if health := r.Health(nil); len(health.Unready) != 20 || len(health.Starting) != 4 {
		t.Errorf("of %d unready Pods, %d may not have failed by themselves", len(health.Unready), len(health.Starting))
	}
}
