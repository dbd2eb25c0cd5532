package histories

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// Every container of the model reads all sources from the API server when it starts. No template shows that, so such a read counts only
// while the annotation kick.dev/extra-sources of the workload declares the source.

// fromAPI is the use of a source that a container reads from the API server.
func fromAPI(container string, name deps.Source) use {
	return use{container: container, source: name, way: byAPI, optional: true}
}

// readFromAPI returns what a container that starts now reads from the API server.
func (c *cluster) readFromAPI(k *container) []reading {
	reads := make([]reading, len(allSources))
	for i, name := range allSources {
		reads[i] = reading{fromAPI(k.name, name), c.content(name)}
	}
	return reads
}

// uses lists what new Pods of the workload read, as its templates and its annotation say.
func (w *workload) uses() uses {
	all := w.shapeOf(w.spec.id).uses
	if running := w.running(); len(running) > 0 {
		all = nil
		for _, r := range running {
			all = append(all, w.shapeOf(r.id).uses...)
		}
	}
	if w.spec.declared == (deps.Source{}) {
		return all
	}
	return append(slices.Clone(all), fromAPI("", w.spec.declared))
}

// drawDeclared draws the source that a workload declares, which is mostly none.
func drawDeclared(t *rapid.T) deps.Source {
	if oneIn(t, "declares", 3) {
		return oneOf(t, "declared", allSources...)
	}
	return deps.Source{}
}

// declare sets or removes the annotation of a workload. No Pod is replaced for that.
func (m *machine) declare(t *rapid.T) func() {
	w, name := m.workload(t), drawDeclared(t)
	return func() {
		if w.spec.declared == name {
			return
		}
		m.judge.tell("%s declares %v", w.key, name)
		w.spec.declared, w.bornFresh, w.rescopedAt = name, false, m.c.now
		if w.key.kind == v1alpha1.Deployment { // Only its annotations count as a part of the spec.
			w.generation++
			w.resync()
		}
		m.c.disturb(0)
		w.moved()
	}
}

// The Pods are scheduled a tenth of a second after their workload is created, and all of this happens within one second.
func TestASourceThatIsCreatedInTheSecondOfItsPods(t *testing.T) {
	declaring := workloadSpec{replicas: 1, declared: mail}
	deploy := func(s *scene, spec workloadSpec) {
		s.w = s.c.create(workloadKey{v1alpha1.Deployment, "new"}, spec, brisk)
	}
	late := func(s *scene, spec workloadSpec) {
		deploy(s, spec)
		s.c.pass(700 * time.Millisecond)
		s.c.write(mail, map[string]string{"a": contentMark, "b": contentMark})
	}
	early := func(s *scene) {
		s.c.write(mail, map[string]string{"a": contentMark})
		s.c.pass(10 * time.Millisecond)
		deploy(s, declaring)
	}
	for name, tc := range map[string]struct {
		story    func(*scene, *manager)
		restarts int
	}{
		"after them":  {func(s *scene, _ *manager) { late(s, declaring) }, 1},
		"before them": {func(s *scene, _ *manager) { early(s) }, 0},
		"after them, during a change of leader": {func(s *scene, m *manager) {
			m.stop()
			late(s, declaring)
			s.c.pass(20 * time.Second)
			s.lead()
		}, 1},
		"before them, and before the first policy": {func(s *scene, m *manager) {
			m.stop()
			s.c.deletePolicy("all")
			early(s)
			s.c.pass(5 * time.Second)
			s.policy(func(*v1alpha1.KickPolicySpec) {})
			s.lead()
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, v1alpha1.Deployment, 1)
			m := s.lead()
			s.c.pass(time.Minute + 100*time.Millisecond)
			tc.story(s, m)
			s.c.pass(time.Hour)
			s.expectRestarts(tc.restarts)
			s.expectCurrent()
		})
	}
}
