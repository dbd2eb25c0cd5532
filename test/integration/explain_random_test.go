//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

const (
	// scenariosEnv and seedEnv set how many scenarios are generated, and from which seed.
	scenariosEnv = "KICK_TEST_SITUATIONS"
	seedEnv      = "KICK_TEST_SEED"
	// neighbours is how many scenarios share a namespace.
	neighbours = 10
)

// fromEnv returns a number from the environment, or the default.
func fromEnv(name string, otherwise int64) int64 {
	GinkgoHelper()
	text, set := os.LookupEnv(name)
	if !set {
		return otherwise
	}
	number, err := strconv.ParseInt(text, 10, 64)
	Expect(err).NotTo(HaveOccurred(), name)
	return number
}

// predictionRun runs all scenarios together.
type predictionRun struct {
	namespaces []string
	all        []*scenario
}

func newPredictionRun(ctx context.Context, count int, seed int64) *predictionRun {
	GinkgoHelper()
	f := &predictionRun{}
	numbers := rand.New(rand.NewPCG(uint64(seed), 0))
	for i := range count {
		if i%neighbours == 0 {
			f.namespaces = append(f.namespaces, newNamespace(ctx))
		}
		f.all = append(f.all, randomScenario(numbers, f.namespaces[len(f.namespaces)-1], fmt.Sprintf("s%d", i)))
	}
	return f
}

// prepare makes everything, and lets KICK act where it may.
func (r *predictionRun) prepare(ctx context.Context) {
	GinkgoHelper()
	for _, s := range r.all {
		create(ctx, s.sources...)
		if s.neighbour != nil {
			create(ctx, secret(s.namespace, s.neighbour.GetName(), "1"))
		}
	}
	nextSecond()
	for _, s := range r.all {
		create(ctx, s.workload, s.policy.DeepCopy())
		if s.neighbour != nil {
			create(ctx, s.neighbour)
		}
	}
	for _, s := range r.all {
		started(ctx, s.unready, s.workload)
		if s.neighbour != nil {
			started(ctx, true, s.neighbour)
		}
	}
	for _, s := range r.all {
		endsIn(ctx, s.workload, s, v1alpha1.ReasonAlreadyFresh)
	}
	nextSecond()
	for _, s := range r.all {
		if s.restarts {
			rewrite(ctx, s.sources[0], "2")
		}
		if s.neighbour != nil {
			rewrite(ctx, secret(s.namespace, s.neighbour.GetName(), ""), "2")
		}
	}
	for _, s := range r.all {
		switch {
		case !s.restarts:
		case s.unready:
			endsIn(ctx, s.workload, s, v1alpha1.ReasonRollingOut)
		case s.onDelete:
			endsIn(ctx, s.workload, s, v1alpha1.ReasonAwaitingManualReplacement)
		default:
			endsIn(ctx, s.workload, s, v1alpha1.ReasonSucceeded)
		}
		if s.neighbour != nil {
			endsIn(ctx, s.neighbour, s, v1alpha1.ReasonRollingOut)
		}
	}
}

// started waits until a new workload runs.
func started(ctx context.Context, unready bool, w client.Object) {
	GinkgoHelper()
	if unready {
		finishRollouts(ctx, w)
	} else {
		waitForRollouts(ctx, w)
	}
}

// endsIn waits until the request of a workload gives the reason.
func endsIn(ctx context.Context, w client.Object, s *scenario, reason string) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		_, found := stateOf(ctx, w)
		g.Expect(found).To(Equal(reason), "%s", s)
	}).WithContext(ctx).Should(Succeed())
}

// stateOf is the phase and the reason of the request of a workload, both empty where there is none.
func stateOf(ctx context.Context, w client.Object) (v1alpha1.Phase, string) {
	found, err := requestOf(ctx, w)
	if err != nil {
		return "", ""
	}
	ready := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady)
	if ready == nil {
		return found.Status.Phase, ""
	}
	return found.Status.Phase, ready.Reason
}

// runSuspendedSteps suspends the policies and runs the steps that KICK only observes.
func (r *predictionRun) runSuspendedSteps(ctx context.Context) {
	GinkgoHelper()
	for _, s := range r.all {
		change(ctx, s.policy.DeepCopy(), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
	}
	for _, s := range r.all {
		Eventually(func(g Gomega) {
			plan := s.policy.DeepCopy()
			refresh(ctx, plan)
			ready := meta.FindStatusCondition(plan.Status.Conditions, v1alpha1.ConditionReady)
			g.Expect(ready).NotTo(BeNil())
			g.Expect(ready.Reason).To(Equal(v1alpha1.ReasonSuspended), "%s", s)
		}).WithContext(ctx).Should(Succeed())
	}
	nextSecond()
	r.steps(ctx, func(s *scenario) []step { return s.suspendedSteps })
	barrier(ctx, r.namespaces...)
}

func (r *predictionRun) steps(ctx context.Context, of func(*scenario) []step) {
	GinkgoHelper()
	for _, s := range r.all {
		for _, step := range of(s) {
			step.do(ctx)
		}
	}
}

// runDowntimeSteps stops KICK, runs the remaining steps, lifts the suspensions and edits the policies.
func (r *predictionRun) runDowntimeSteps(ctx context.Context) {
	GinkgoHelper()
	scaleKick(ctx, 0)
	withoutWebhooks(ctx, func() {
		r.steps(ctx, func(s *scenario) []step { return s.downtimeSteps })
		for _, s := range r.all {
			plan := s.policy.DeepCopy()
			editIfExists(ctx, plan, func() {
				plan.Spec.Suspend = false
				s.edit(&plan.Spec)
			})
		}
	})
	r.waitUntilIdle(ctx)
	for _, s := range r.all {
		Eventually(podsOf).WithArguments(ctx, s.workload).WithTimeout(pollTimeout*3).ShouldNot(Satisfy(anyMayBeStarting), "%s", s)
	}
}

// anyMayBeStarting reports whether KICK still gives a running Pod time to become ready. If that time ended between explain and KICK's
// decision, both could be right and yet differ.
func anyMayBeStarting(pods []corev1.Pod) bool {
	allowed := time.Minute
	var lastStart time.Time
	for _, pod := range pods {
		ready := rollout.PodCondition(&pod, corev1.PodReady)
		for _, container := range pod.Status.ContainerStatuses {
			switch running := container.State.Running; {
			case running == nil:
			case ready.Status == corev1.ConditionTrue:
				allowed = max(allowed, ready.LastTransitionTime.Sub(running.StartedAt.Time)*3/2)
			default:
				lastStart = timeutil.Latest(lastStart, running.StartedAt.Time)
			}
		}
	}
	return time.Since(lastStart) < allowed+5*time.Second // explain knows the API server's clock only roughly.
}

// waitUntilIdle waits until nothing has changed for a few seconds, which is also long enough for every short deadline to expire.
func (r *predictionRun) waitUntilIdle(ctx context.Context) {
	GinkgoHelper()
	last := ""
	Eventually(func(g Gomega) {
		for _, s := range r.all {
			refresh(ctx, s.workload)
			wrapped, _ := workload.Of(s.workload)
			g.Expect(wrapped.RolloutState().Message).NotTo(ContainSubstring("has not observed the current spec"), "%s", s)
		}
		var versions []string
		for _, namespace := range r.namespaces {
			var pods corev1.PodList
			g.Expect(k8s.List(ctx, &pods, client.InNamespace(namespace))).To(Succeed())
			for i := range pods.Items {
				versions = append(versions, pods.Items[i].Name+pods.Items[i].ResourceVersion)
			}
		}
		for _, s := range r.all {
			versions = append(versions, s.workload.GetResourceVersion())
		}
		now := strings.Join(versions, " ")
		before := last
		last = now
		g.Expect(now).To(Equal(before), "Pods and workloads still move")
	}).WithContext(ctx).WithPolling(4 * time.Second).Should(Succeed())
}

// predict asks explain about every workload.
func (r *predictionRun) predict(ctx context.Context) {
	GinkgoHelper()
	r.runExplain(ctx, r.all, func(s *scenario, explanation explain.Report) { s.predicted = explanation })
	for _, s := range r.all {
		s.revisions = revisions(ctx, s.workload)
		s.stamp = stampOf(ctx, s.workload)
	}
}

// runExplain runs explain for several workloads, two at a time.
func (r *predictionRun) runExplain(ctx context.Context, about []*scenario, tell func(*scenario, explain.Report)) {
	GinkgoHelper()
	var asking sync.WaitGroup
	var mu sync.Mutex
	var failures []string
	queue := make(chan *scenario)
	for range 2 {
		asking.Go(func() {
			defer GinkgoRecover()
			for s := range queue {
				out, stderr, err := kick(ctx, "explain", kubectlName(s.workload), "-n", s.namespace, "-o", "json")
				var explanation explain.Report
				if err == nil {
					err = json.Unmarshal([]byte(out), &explanation)
				}
				mu.Lock()
				if err != nil {
					failures = append(failures, fmt.Sprintf("%s: %v: %s", s, err, stderr))
				} else {
					tell(s, explanation)
				}
				mu.Unlock()
			}
		})
	}
	for _, s := range about {
		queue <- s
	}
	close(queue)
	asking.Wait()
	Expect(failures).To(BeEmpty())
}

var _ = Describe("kubectl kick explain in random scenarios", func() {
	It("predicts KICK's decisions", longSpec, func(ctx SpecContext) {
		count := int(fromEnv(scenariosEnv, shortOrFull[int64](40, 200)))
		seed := fromEnv(seedEnv, shortOrFull(1, GinkgoRandomSeed())) // The sample is the same each time.
		AddReportEntry("seed", fmt.Sprintf("%s=%d %s=%d", seedEnv, seed, scenariosEnv, count))
		GinkgoWriter.Printf("%s=%d %s=%d\n", seedEnv, seed, scenariosEnv, count)
		installGitOps(ctx, append(argoKinds, fluxKinds...)...)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) }, NodeTimeout(pollTimeout))

		f := newPredictionRun(ctx, count, seed)
		By("letting KICK act")
		f.prepare(ctx)
		By("suspending the policies")
		f.runSuspendedSteps(ctx)
		By("stopping KICK")
		f.runDowntimeSteps(ctx)
		By("asking explain")
		f.predict(ctx)
		table, kinds := f.table()
		AddReportEntry("foretold", table)
		GinkgoWriter.Println(table)
		By("starting KICK again")
		scaleKick(ctx, 2)
		wrong := f.compare(ctx)
		By("asking explain again")
		wrong = append(wrong, f.compareAgain(ctx)...)
		Expect(wrong).To(BeEmpty(), "%d of %d, %s=%d:\n%s", len(wrong), count, seedEnv, seed, strings.Join(wrong, "\n"))
		Expect(len(kinds)).To(BeNumerically(">=", min(6, count/4)), "too much alike to prove anything:\n%s", table)
	}, NodeTimeout(pollTimeout*10))
})
