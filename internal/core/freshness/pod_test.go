package freshness_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
)

// built is a Pod that was created on its node at 0 s. Its container app requires the key password of the Secret db.
type built struct{ *corev1.Pod }

func requiring() built {
	return built{&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(at(0))},
		Spec:       corev1.PodSpec{NodeName: "node"},
	}}.reading("app", "password", false)
}

func (p built) reading(container, key string, optional bool) built {
	from := &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "db"}, Key: key, Optional: &optional}
	p.Spec.Containers = append(p.Spec.Containers, corev1.Container{
		Name: container, Env: []corev1.EnvVar{{ValueFrom: &corev1.EnvVarSource{SecretKeyRef: from}}},
	})
	return p
}

func (p built) mounting(optional bool) built {
	p.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "db"}}
	p.Spec.Volumes = []corev1.Volume{{Name: "db", VolumeSource: corev1.VolumeSource{
		Secret: &corev1.SecretVolumeSource{SecretName: "db", Optional: &optional},
	}}}
	return p
}

// runs reports a container that runs since some second. An earlier start is that of the run before.
func (p built) runs(container string, since float64, earlier ...float64) built {
	status := corev1.ContainerStatus{Name: container}
	status.State.Running = &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at(since))}
	for _, start := range earlier {
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(at(start))}
	}
	p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, status)
	return p
}

func (p built) initialized(container string, start float64, exit int32) built {
	status := corev1.ContainerStatus{Name: container}
	status.State.Terminated = &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(at(start)), ExitCode: exit}
	p.Status.InitContainerStatuses = append(p.Status.InitContainerStatuses, status)
	return p
}

func (p built) accepted(second float64) built {
	p.Status.StartTime = new(metav1.NewTime(at(second)))
	return p
}

func (p built) unplaced() built {
	p.Spec.NodeName = ""
	return p
}

// scheduled gives the Pod its condition, and one manager of the status for each set of fields.
func (p built) scheduled(second float64, owned ...string) built {
	p.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(at(second))},
	}
	for _, fields := range owned {
		entry := metav1.ManagedFieldsEntry{Subresource: "status", FieldsV1: &metav1.FieldsV1{}}
		entry.FieldsV1.SetRawString(`{"f:status":{` + fields + `}}`)
		p.ManagedFields = append(p.ManagedFields, entry)
	}
	return p
}

const (
	ownsStart   = `"f:startTime":{}`
	ownsDate    = `"f:conditions":{".":{},"k:{\"type\":\"PodScheduled\"}":{"f:lastTransitionTime":{}}}`
	ownsCounter = `"f:conditions":{"k:{\"type\":\"PodScheduled\"}":{"f:observedGeneration":{}}}`
)

type groundCase struct {
	pod  built
	want freshness.Ground
}

// checkGrounds judges each Pod against a change of a source at 20 s.
func checkGrounds(t *testing.T, source deps.Source, known freshness.Evidence, cases map[string]groundCase) {
	t.Helper()
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			read, _ := freshness.PodOf(tc.pod.Pod)
			known.Pods = []freshness.Pod{read}
			changes := freshness.Changes{source: at(20)}
			if got := check(changes, known)[0].Readings[0].Ground; got != tc.want {
				t.Errorf("ground %d, want %d", got, tc.want)
			}
			if stale := len(check(changes, known).Unproven()) > 0; stale != (tc.want == freshness.Older) {
				t.Errorf("stale: %t", stale)
			}
		})
	}
}

func TestAPodCarriesAChangeOnlyIfItCameToItsNodeAfterIt(t *testing.T) {
	checkGrounds(t, db, freshness.Evidence{}, map[string]groundCase{
		"its container started after the change":      {requiring().runs("app", 21), freshness.Older},
		"its container restarted long after":          {requiring().runs("app", 9000, 1), freshness.Older},
		"the kubelet has reported no container":       {requiring(), freshness.Older},
		"it has no node":                              {requiring().unplaced(), freshness.Unplaced},
		"it was bound before the change":              {requiring().scheduled(19, ownsStart), freshness.Older},
		"it was bound after the change":               {requiring().scheduled(20, ownsStart+","+ownsCounter), freshness.Younger},
		"it was bound after the scheduler had failed": {requiring().scheduled(20, ownsDate, ownsStart), freshness.Younger},
		"the kubelet has dated the condition":         {requiring().scheduled(20, ownsStart+","+ownsDate), freshness.Older},
		"nothing shows who has dated the condition":   {requiring().scheduled(20), freshness.Older},
	})
}

func TestARestartByHandConcernsEveryPodThatWasCreatedBefore(t *testing.T) {
	checkGrounds(t, manual, freshness.Evidence{}, map[string]groundCase{
		"it has no node":              {requiring().unplaced(), freshness.Older},
		"it was bound after the wish": {requiring().scheduled(30, ownsStart), freshness.Older},
		"it does not run":             {requiring(), freshness.Older},
	})
}

func TestAPodHasAwaitedASourceThatItRequires(t *testing.T) {
	created := freshness.Evidence{Debuts: map[deps.Source]*observation.Debut{db: {Source: true}}}
	checkGrounds(t, db, created, map[string]groundCase{
		"it still waits":                       {requiring(), freshness.Awaited},
		"it started then":                      {requiring().mounting(false).runs("app", 20), freshness.Awaited},
		"a container that reads nothing ran":   {requiring().runs("log", 1), freshness.Awaited},
		"it started then, by a clock behind":   {requiring().accepted(-60).runs("app", -40), freshness.Awaited},
		"a volume does without the source":     {requiring().mounting(true), freshness.Older},
		"a container does without the source":  {requiring().reading("log", "level", true), freshness.Older},
		"it ran before, on a former source":    {requiring().runs("app", 19), freshness.Older},
		"it had run before, and has restarted": {requiring().runs("app", 30, 19), freshness.Older},
	})
}

func TestAPodHasAwaitedAKeyThatItRequires(t *testing.T) {
	added := freshness.Evidence{Debuts: map[deps.Source]*observation.Debut{db: {Keys: []string{"password", "token"}}}}
	checkGrounds(t, db, added, map[string]groundCase{
		"its container requires the key":       {requiring().runs("app", 21), freshness.Awaited},
		"each container requires a new key":    {requiring().reading("log", "token", false), freshness.Awaited},
		"one container requires an old key":    {requiring().reading("log", "level", false), freshness.Older},
		"a volume was written without the key": {requiring().mounting(false), freshness.Older},
	})
}

func TestAPodThatRanThroughAnInterludeCarriesTheContentThatReturned(t *testing.T) {
	back := func(contentAt time.Time) freshness.Evidence {
		return freshness.Evidence{Returned: map[deps.Source][]observation.Span{db: {{Since: contentAt, Until: at(10)}}}}
	}
	checkGrounds(t, db, back(at(0)), map[string]groundCase{
		"it has run since before":                   {requiring().runs("app", 9), freshness.Undisturbed},
		"its init container had ended":              {requiring().initialized("app", 1, 0), freshness.Undisturbed},
		"its init container had failed":             {requiring().initialized("app", 1, 1), freshness.Older},
		"another container restarted in between":    {requiring().runs("app", 1).runs("log", 15), freshness.Undisturbed},
		"it started in between":                     {requiring().runs("app", 10), freshness.Older},
		"it started in between, by a clock behind":  {requiring().accepted(-60).runs("app", -45), freshness.Older},
		"it started after, perhaps fetched earlier": {requiring().runs("app", 21), freshness.Older},
		"the kubelet has reported no container":     {requiring(), freshness.Older},
	})
	checkGrounds(t, db, back(at(1)), map[string]groundCase{"it is older than the content": {requiring().runs("app", 5), freshness.Older}})
}

func TestAFinishedPodIsNoEvidence(t *testing.T) {
	for _, phase := range []corev1.PodPhase{corev1.PodSucceeded, corev1.PodFailed} {
		if _, runs := freshness.PodOf(&corev1.Pod{Status: corev1.PodStatus{Phase: phase}}); runs {
			t.Errorf("a Pod in phase %s counts as running", phase)
		}
	}
}
