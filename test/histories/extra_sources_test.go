package histories

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Every container of the model reads all sources from the API server when it starts. No template shows that, so such a read counts only
// while the annotation kick.dev/extra-sources of the workload declares the source.

// fromAPI returns the use of a source that a container reads from the API server.
func fromAPI(container string, name sourceref.Source) use {
	return use{container: container, source: name, mode: byAPI, optional: true}
}

// readFromAPI returns what a container that starts now reads from the API server.
func (w *workload) readFromAPI(k *container) []containerRead {
	reads := make([]containerRead, len(allSources))
	for i, name := range allSources {
		local := w.localSource(name)
		reads[i] = containerRead{use: fromAPI(k.name, local), content: w.c.content(local)}
	}
	return reads
}

// uses lists what new Pods of the workload read, as its templates and its annotation say.
func (w *workload) uses() uses {
	all := w.layoutOf(w.spec.id).uses
	if running := w.activeRevisions(); len(running) > 0 {
		all = nil
		for _, r := range running {
			all = append(all, w.layoutOf(r.id).uses...)
		}
	}
	if w.spec.extraSource == (sourceref.Source{}) {
		return all
	}
	return append(slices.Clone(all), fromAPI("", w.localSource(w.spec.extraSource)))
}

// declare makes a source the only entry of the annotation. The zero value removes the annotation.
func (w *workload) declare(name sourceref.Source) {
	if w.spec.extraSource == name {
		return
	}
	w.c.logf("%s declares %v", w.key, name)
	w.spec.extraSource = name
	if w.key.kind == v1alpha1.Deployment { // Only for a Deployment do annotations raise the generation.
		w.generation++
		w.resync()
	}
	w.store()
}

// The Pods are scheduled a tenth of a second after their workload is created, and all of this happens within one second.
func TestASourceThatIsCreatedInTheSecondOfItsPods(t *testing.T) {
	withExtraSource := workloadSpec{replicas: 1, extraSource: mail}
	deploy := func(s *scenario, spec workloadSpec) {
		s.w = s.c.create(workloadKey{v1alpha1.Deployment, "new"}, spec, fastTiming)
	}
	late := func(s *scenario, spec workloadSpec) {
		deploy(s, spec)
		s.c.advance(700 * time.Millisecond)
		s.c.write(mail, map[string]string{"a": contentMark, "b": contentMark})
	}
	early := func(s *scenario) {
		s.c.write(mail, map[string]string{"a": contentMark})
		s.c.advance(10 * time.Millisecond)
		deploy(s, withExtraSource)
	}
	for name, tc := range map[string]struct {
		events   func(*scenario, *manager)
		restarts int
	}{
		"after them":  {func(s *scenario, _ *manager) { late(s, withExtraSource) }, 1},
		"before them": {func(s *scenario, _ *manager) { early(s) }, 0},
		"after them, during a change of leader": {func(s *scenario, m *manager) {
			m.stop()
			late(s, withExtraSource)
			s.c.advance(20 * time.Second)
			s.startLeader()
		}, 1},
		"before them, and before the first policy": {func(s *scenario, m *manager) {
			m.stop()
			s.c.deletePolicy("all")
			early(s)
			s.c.advance(5 * time.Second)
			s.editPolicy(func(*v1alpha1.KickPolicySpec) {})
			s.startLeader()
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			m := s.startLeader()
			s.c.advance(time.Minute + 100*time.Millisecond)
			tc.events(s, m)
			s.c.advance(time.Hour)
			s.expectRestarts(tc.restarts)
			s.expectFresh()
		})
	}
}
