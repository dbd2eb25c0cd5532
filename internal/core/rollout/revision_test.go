package rollout_test

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
)

func ownedBy(owner metav1.Object, kind string) []metav1.OwnerReference {
	return []metav1.OwnerReference{{Kind: kind, Name: owner.GetName(), UID: owner.GetUID(), Controller: new(true)}}
}

// podTemplate is a Pod template of an image.
func podTemplate(image string, labels map[string]string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{
		Labels: labels, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: image}}},
	}
}

func TestDeploymentRevisionIsTheOwnedReplicaSetOfTheSameTemplate(t *testing.T) {
	owner := deployment(func(*appsv1.Deployment) {})
	set := func(name, number, image string, owner metav1.Object) appsv1.ReplicaSet {
		hashed := map[string]string{"app": "web", "pod-template-hash": name}
		return appsv1.ReplicaSet{
			Name: name, CreationTimestamp: metav1.NewTime(created), OwnerReferences: ownedBy(owner, "Deployment"),
			Annotations: map[string]string{"deployment.kubernetes.io/revision": number},
			Spec:        appsv1.ReplicaSetSpec{Template: podTemplate(image, hashed)},
		}
	}
	otherOwner := deployment(func(o *appsv1.Deployment) { o.UID = "other" })
	sets := []appsv1.ReplicaSet{
		set("web-1", "1", "app:1", owner), set("foreign", "3", "app:3", otherOwner), set("web-2", "2", "app:2", owner),
		set("web-4", "4", "app:4", owner), set("web-5", "5", "app:4", owner),
	}
	has := func(image, number string) func(*appsv1.Deployment) {
		return func(d *appsv1.Deployment) {
			d.Spec.Template = podTemplate(image, map[string]string{"app": "web"})
			d.Annotations["deployment.kubernetes.io/revision"] = number
		}
	}
	for name, tc := range map[string]struct {
		change func(*appsv1.Deployment)
		want   string // empty for none
	}{
		"rolled out":                  {has("app:2", "2"), "web-2"},
		"back at an earlier template": {has("app:1", "2"), "web-1"},
		"the template of another Deployment": {func(d *appsv1.Deployment) {
			has("app:3", "2")(d)
			d.Status.UpdatedReplicas = 0
		}, ""},
		"two ReplicaSets with one digest": {has("app:4", "5"), "web-5"},
		"equal only to the controller":    {has("app:2, in other words", "2"), "web-2"},
		"scaled before the ReplicaSet is made": {func(d *appsv1.Deployment) {
			has("app:new", "2")(d)
			d.Status.UpdatedReplicas = 0
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := deployment(tc.change)
			got := rollout.DeploymentRevision(d, rollout.TemplateDigest(&d.Spec.Template), d.Status.UpdatedReplicas > 0, sets)
			if got == nil && tc.want == "" {
				return
			}
			if got == nil || got.Name != tc.want || !got.CreatedAt.Equal(created) {
				t.Errorf("revision %+v, want %q", got, tc.want)
			}
		})
	}
}

func TestFailedOnIgnoresFailuresOfOtherRevisions(t *testing.T) {
	failed := func(revision string, at time.Time) rollout.State {
		return rollout.State{Failed: true, FailedAt: at, FailedRevision: revision}
	}
	for name, tc := range map[string]struct {
		state   rollout.State
		current *rollout.Revision
		want    bool
	}{
		"a failure of the current revision": {
			failed("web-2", noon.Add(time.Minute)), &rollout.Revision{Name: "web-2", CreatedAt: noon}, true,
		},
		"a failure that names no revision": {
			failed("", noon.Add(time.Minute)), &rollout.Revision{Name: "web-2", CreatedAt: noon}, true,
		},
		"a failure that names no revision and predates the current one": {
			failed("", noon.Add(-1)), &rollout.Revision{Name: "web-2", CreatedAt: noon}, false,
		},
		"a failure of a revision that was rolled back": {
			failed("web-3", noon.Add(time.Minute)), &rollout.Revision{Name: "web-2", CreatedAt: noon}, false,
		},
		"a failure of the previous revision, before the current one exists": {
			failed("web-1", noon), nil, false,
		},
		"none": {rollout.State{}, &rollout.Revision{Name: "web-2", CreatedAt: noon}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := tc.state.FailedOn(tc.current); got != tc.want {
				t.Errorf("failed is %v, want %v", got, tc.want)
			}
		})
	}
}

func TestStatefulSetAndDaemonSetRevisions(t *testing.T) {
	set := statefulSet(func(*appsv1.StatefulSet) {})
	daemons := daemonSet(func(*appsv1.DaemonSet) {})
	revision := func(name string, number int64, owner metav1.Object) appsv1.ControllerRevision {
		return appsv1.ControllerRevision{
			Name: name, CreationTimestamp: metav1.NewTime(created), OwnerReferences: ownedBy(owner, "X"),
			Revision: number,
		}
	}
	revisions := []appsv1.ControllerRevision{
		revision("db-1", 1, set), revision("db-2", 2, set),
		revision("log-1", 3, daemons), revision("log-2", 2, daemons),
	}
	if got := rollout.StatefulSetRevision(set, set.Status.UpdateRevision, revisions); got == nil || got.Name != "db-2" {
		t.Errorf("StatefulSet: %+v, want the update revision db-2", got)
	}
	if got := rollout.DaemonSetRevision(daemons, revisions); got == nil || got.Name != "log-1" {
		t.Errorf("DaemonSet: %+v, want log-1, which was renumbered by a rollback", got)
	}
}
