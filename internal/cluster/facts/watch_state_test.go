package facts

import (
	"strconv"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// Timestamps do not show whether a change came before the template that was written in the same second.
func TestASourceIsWrittenBeforeANotObservedTemplate(t *testing.T) {
	var seen WatchState
	at := func(version, image string, generation, observed int64) *workload.Workload {
		w := deployment(t, "web", "1", generation)
		object := w.Object().(*appsv1.Deployment)
		object.ResourceVersion = version
		object.Spec.Template = running(image)
		object.Status.ObservedGeneration = observed
		w, _ = workload.Of(object)
		return w
	}
	for _, step := range []struct {
		name string
		seen *workload.Workload
		// The sources with a version between after and before precede the template.
		after, before int
	}{
		{"it was there at the start", at("100", "app:1", 4, 4), 0, 0},
		{"it has another template", at("200", "app:2", 5, 4), 100, 200},
		{"its controller has made the ReplicaSet", at("210", "app:2", 5, 4), 100, 200},
		{"its controller has seen the template", at("220", "app:2", 5, 5), 100, 200},
		{"it was scaled", at("300", "app:2", 6, 5), 100, 200},
		{"it was seen late with another template", at("400", "app:3", 7, 7), 0, 0},
		{"it has the earlier template again", at("500", "app:2", 8, 7), 400, 500},
	} {
		seen = seen.Next(step.seen, time.Now())
		for _, version := range []int{99, 101, 199, 200, 209, 210, 219, 299, 399, 401} {
			want := step.after < version && version < step.before
			if got := seen.templateWrittenAfter(strconv.Itoa(version), step.seen); got != want {
				t.Errorf("%s: a source at version %d precedes its template: %v, want %v", step.name, version, got, want)
			}
		}
	}
	for generation, want := range map[int64]bool{1: true, 2: false} {
		first := at("100", "app:1", generation, generation-1)
		if got := (WatchState{}).Next(first, time.Now()).templateWrittenAfter("99", first); got != want {
			t.Errorf("first seen at generation %d: an older source precedes its template: %v, want %v", generation, got, want)
		}
	}
	if seen.templateWrittenAfter("401", at("600", "app:4", 9, 7)) {
		t.Error("a template that the watch has not shown yet has sources before it")
	}
}

func deployment(t *testing.T, name, uid string, generation int64) *workload.Workload {
	t.Helper()
	w, ok := workload.Of(&appsv1.Deployment{
		Namespace: "shop", Name: name, UID: types.UID(uid), Generation: generation,
	})
	if !ok {
		t.Fatal("a Deployment is no workload")
	}
	return w
}

func TestWatchStateRecordsTheLastProgressOfARollout(t *testing.T) {
	var seen WatchState
	start := time.Now()
	for second, step := range []struct {
		name               string
		generation         int64
		updated, available int32
		progressedAt       int
	}{
		{"the rollout begins", 5, 0, 0, 0},
		{"a Pod is created", 5, 1, 0, 1},
		{"it is ready", 5, 1, 1, 2},
		{"it is not ready any more", 5, 1, 0, 2},
		{"it is ready again", 5, 1, 1, 2},
		{"the spec changes", 6, 1, 0, 5},
	} {
		w := deployment(t, "web", "1", step.generation)
		object := w.Object().(*appsv1.Deployment)
		object.ResourceVersion = strconv.Itoa(second + 1)
		object.Spec.Replicas = new(int32(3))
		object.Status = appsv1.DeploymentStatus{
			ObservedGeneration: step.generation, Replicas: step.updated, UpdatedReplicas: step.updated, AvailableReplicas: step.available,
		}
		w, _ = workload.Of(object)
		seen = seen.Next(w, start.Add(time.Duration(second)*time.Second))
		if got := int(seen.progressedAt.Sub(start).Seconds()); got != step.progressedAt {
			t.Errorf("%s: the last step was in second %d, want %d", step.name, got, step.progressedAt)
		}
	}
}
