package histories

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// A tool copies good and bad content to the Secret db of several namespaces, each at its own time, while tenants write content of their
// own and leaders die. Bad content stops at the canaries, content that has passed needs no new canary, and in the end all Pods are fresh.
func TestRandomHistoriesOfCopies(t *testing.T) {
	met, all := map[string]bool{}, newTally()
	rapid.Check(t, func(t *rapid.T) {
		m := newCopier(t)
		actions := []action{
			m.publish, m.publish, m.publish, m.revert, m.ownContent, m.configure, m.configure, m.wait, m.wait, m.losePod, m.losePod, m.hold,
			m.kill, m.kill, m.lateWrite,
		}
		m.publish(t)()
		for range 12 {
			m.c.pass(millis(t, "pause", 90, 1300, 7000, 20000, 45000, 200000))
			for _, r := range m.c.objects.all("KickRequest") {
				met[reasonOf(&r.(*v1alpha1.KickRequest).Status)] = true
			}
			oneOf(t, "action", actions...)(t)()
		}
		m.finish(t)
		all.add(m.judge)
	})
	all.check(t)
	for _, reason := range []string{
		v1alpha1.ReasonAwaitingCanary, v1alpha1.ReasonAwaitingCopy, v1alpha1.ReasonCanaryFailed, v1alpha1.ReasonSoaking,
	} {
		if !met[reason] {
			t.Errorf("no history had a request with the reason %s", reason)
		}
	}
}

// copier acts as the tool that copies the Secret db, and as the tenants of its namespaces.
type copier struct {
	*machine
	*sharing
	// originals holds each content that the tool was given. The last one is the present one.
	originals []map[string]string
}

func newCopier(t *rapid.T) *copier {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	m := &copier{machine: &machine{judge: c.judge, c: c}, sharing: &sharing{}}
	c.ttl = 1000 * time.Hour       // Only the request of a canary remembers its restarts.
	c.pass(500 * time.Microsecond) // No date could order a start and a change that both fall on a full second.
	m.originals = append(m.originals, m.fresh("a", "b"))
	restart := v1alpha1.Restart{
		Canary: oneOf[int32](t, "canaries", 1, 1, 2), CanarySoak: drawSoak(t), SharedSources: []string{"secret/db"},
		QuietPeriod: &v1alpha1.Duration{Duration: millis(t, "quiet", 0, 5000)}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
		RolloutDeadline: &v1alpha1.Duration{Duration: 2 * time.Minute}, Downtime: v1alpha1.DowntimeAccept,
	}
	staging := oneOf(t, "canary namespaces", 0, 0, 1, 1, 2)
	if staging > 0 {
		restart.CanaryNamespaces = &metav1.LabelSelector{MatchLabels: map[string]string{"stage": "staging"}}
	}
	for i, in := range rapid.Permutation([]string{"team1", "team2", "team3", "team4", "team5"}).Draw(t, "names")[:oneOf(t, "teams", 3, 3, 4, 5)] {
		m.addNamespace(t, in, i < staging || staging == 0)
	}
	c.pass(time.Hour)
	c.impose("copies", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{Kinds: withRollouts}, Restart: restart})
	c.judge.trials = newTrials(restart)
	c.judge.trials.sharing = m.sharing
	c.startManager(drawPromptLatency(t), 0)
	c.pass(time.Minute)
	return m
}

func drawSoak(t *rapid.T) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: millis(t, "soak", 0, 15000, 15000, 150000)}
}

// addNamespace makes a namespace with its copy, up to two workloads, and perhaps a policy with a canary of its own.
func (m *copier) addNamespace(t *rapid.T, in string, supplies bool) {
	labels := map[string]string{}
	if m.namespaces = append(m.namespaces, in); supplies {
		m.suppliers, labels["stage"] = append(m.suppliers, in), "staging"
	}
	m.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in, Labels: labels}})
	m.c.write(copyIn(in, db), m.originals[0])
	m.c.write(copyIn(in, cfg), m.fresh("a"))
	m.c.pass(time.Minute)
	for i := range oneOf(t, "workloads", 1, 1, 2) {
		key := workloadKey{oneOf(t, "kind", withRollouts...), qualified(fmt.Sprint("web", i), in)}
		spec, pace := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2), id: templateID{shape: oneOf(t, "shape", 0, 0, 1, 2)}}, brisk
		pace.boot = millis(t, "boot", 0, 1000) // Without a readiness probe a Pod is ready at once.
		w := m.c.create(key, spec, pace)
		if w.parallel = true; oneIn(t, "label", 6) {
			w.labels[v1alpha1.CanaryLabel] = "true"
			w.moved()
		}
	}
	if oneIn(t, "policy of the team", 4) {
		m.c.editPolicy(qualified("own", in), func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.Kinds = withRollouts
			p.Restart = v1alpha1.Restart{Canary: 1, RolloutDeadline: &v1alpha1.Duration{Duration: 2 * time.Minute}, Downtime: v1alpha1.DowntimeAccept}
		})
	}
}

// drawContent returns new content, which may be bad. Its key b may stay as it is.
func (m *copier) drawContent(t *rapid.T) map[string]string {
	data := maps.Clone(m.originals[len(m.originals)-1])
	maps.Copy(data, m.fresh([]string{"a", "b"}[:oneOf(t, "keys", 1, 2)]...))
	data["a"] += string(oneOf(t, "flaw", flawless, flawless, flawless, crashes, unready, exits))
	return data
}

func (m *copier) publish(t *rapid.T) func() { return m.spread(t, m.drawContent(t)) }

// revert brings back the content before the present one.
func (m *copier) revert(t *rapid.T) func() {
	return m.spread(t, m.originals[max(0, len(m.originals)-2)])
}

// spread gives the tool new content. The tool looks at each copy after a delay, and writes the content that it has by then.
func (m *copier) spread(t *rapid.T, data map[string]string) func() {
	delays := oneOf(t, "tool", []int{0, 30, 1200, 3000}, []int{0, 2000, 20000, 100000}, []int{0, 0, 40000, 600000, 3600000})
	var after []time.Duration
	for range m.namespaces {
		after = append(after, millis(t, "delay", delays...))
	}
	return func() {
		m.originals = append(m.originals, data)
		for i, name := range m.copies() {
			m.c.after(after[i], func() { m.update(name) })
		}
	}
}

// update writes the present content to a copy. It makes no change that is taken back unseen, which is a known limit without canaries too.
func (m *copier) update(name deps.Source) {
	data := m.originals[len(m.originals)-1]
	recorded := m.c.contentAt[m.c.records().Get(sourceKey(name)).ResourceVersion]
	if unseen := m.c.history[name][recorded:]; len(unseen) > 1 && maps.Equal(unseen[0].data, data) {
		m.c.after(5*time.Second, func() { m.update(name) })
		return
	}
	m.c.write(name, data)
}

func (m *copier) ownContent(t *rapid.T) func() {
	name, data := oneOf(t, "copy", m.copies()...), m.drawContent(t)
	return func() { m.c.write(name, data) }
}

// configure changes a ConfigMap that is not shared.
func (m *copier) configure(t *rapid.T) func() {
	name := m.workload(t).own(cfg)
	return func() { m.c.write(name, m.fresh("a")) }
}

func (m *copier) wait(t *rapid.T) func() {
	return func() { m.c.pass(millis(t, "wait", 65000, 400000)) }
}

// hold pauses a Deployment for some minutes.
func (m *copier) hold(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.respec(func(s *workloadSpec) { s.paused = w.key.kind == v1alpha1.Deployment })
		m.c.after(4*time.Minute, func() { w.respec(func(s *workloadSpec) { s.paused = false }) })
	}
}

// kill ends the manager at one of its next writes. Copies may change before the next leader starts.
func (m *copier) kill(t *rapid.T) func() {
	return m.killAt(rapid.IntRange(1, 12).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000, 200000), drawPromptLatency(t))
}

// finish gives all copies the same good content, old or new. Nobody lets a workload proceed.
func (m *copier) finish(t *rapid.T) {
	good := slices.DeleteFunc(slices.Clone(m.originals), flawed)
	corrected := m.fresh("a")
	corrected["b"] = m.originals[len(m.originals)-1]["b"]
	m.spread(t, oneOf(t, "last content", good[len(good)-1], corrected, corrected, m.fresh("a", "b")))()
	m.leaveOneManager()
	for i := 0; i < 12 && (i < 1 || m.open() != ""); i++ {
		m.deleteBroken()
		m.c.pass(10 * time.Minute)
	}
	m.settled()
}

// deleteBroken does what a person has to do where a Pod that never gets ready blocks its controller.
func (m *machine) deleteBroken() {
	for _, w := range m.c.sortedWorkloads() {
		for _, p := range w.live() {
			if p.blocksItsSet() || w.isRollout() && p.misconfigured() {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}
