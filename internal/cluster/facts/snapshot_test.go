package facts

import (
	"cmp"
	"maps"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The ReplicaSet of a new template may be created some time after the Deployment controller has observed the template. With the strategy
// Recreate, it is created when the old Pods are gone.
func TestALateRevisionIsReadAgainUntilItExists(t *testing.T) {
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "1", Generation: 4},
		Spec:       appsv1.DeploymentSpec{Selector: selector, Template: running("app:2")},
		Status:     appsv1.DeploymentStatus{ObservedGeneration: 4},
	}
	live := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).Build()
	gatherer := &Gatherer{Resolver: &Resolver{Workloads: &workload.Client{Live: live}, OwnNamespace: "shop"}, Now: time.Now}
	var cache ReconcileCache
	target, _ := workload.Of(web)
	for _, step := range []struct{ image, want string }{{"app:1", ""}, {"app:2", "app-2"}, {"app:3", "app-2"}} {
		set := &appsv1.ReplicaSet{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "shop", Name: strings.ReplaceAll(step.image, ":", "-"), Labels: selector.MatchLabels,
				OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(web, appsv1.SchemeGroupVersion.WithKind("Deployment"))},
			},
			Spec: appsv1.ReplicaSetSpec{Template: running(step.image)},
		}
		if err := live.Create(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		g := gatherer.Begin(target)
		g.ReconcileCache = cache
		if err := cmp.Or(g.readWorkload(t.Context()), g.ReadSnapshot(t.Context())); err != nil {
			t.Fatal(err)
		}
		if got := cmp.Or(g.Facts.Revision, &rollout.Revision{}).Name; got != step.want {
			t.Errorf("with the ReplicaSet of %s: revision %q, want %q", step.image, got, step.want)
		}
		cache = g.ReconcileCache
	}
}

func TestANewLeaderSkipsOnlyUnchangedSourcesThatARequestHasChecked(t *testing.T) {
	created := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	found := sourceref.Source{Name: "found"}
	observed := sourceref.Source{Name: "observed"}
	changed := sourceref.Source{Name: "changed"}
	later := sourceref.Source{Name: "later"}
	unchecked := sourceref.Source{Name: "unchecked"}
	changes := freshness.Changes{found: created, observed: created, changed: created, later: created.Add(time.Second), unchecked: created}
	status := v1alpha1.KickRequestStatus{CurrentRollout: &v1alpha1.Rollout{}}
	for _, name := range []sourceref.Source{found, observed, changed, later} {
		covered := v1alpha1.SourceChange{Name: name.Name, ChangedAt: metav1.NewMicroTime(changes[name])}
		status.CurrentRollout.Covers = append(status.CurrentRollout.Covers, covered)
	}
	for leaderSince, want := range map[time.Time]freshness.Changes{
		created.Add(time.Hour):  {changed: changes[changed], later: changes[later], unchecked: created},
		created.Add(-time.Hour): changes,
	} {
		g := &Gathering{Gatherer: &Gatherer{StartedAt: leaderSince}}
		g.Facts.CreatedAt = created
		g.Facts.Changes = changes
		g.Facts.FirstReadChanges = freshness.Changes{found: changes[found], later: changes[later], unchecked: created}
		g.Facts.Creations = map[sourceref.Source]*sourcerecord.Creation{observed: {Source: true, Observed: true}}
		g.Remember(request.Step{Checked: changes, Status: status})
		if !maps.Equal(g.ReconcileCache.checked, want) {
			t.Errorf("a leader since %s had to check %v, want %v", leaderSince, g.ReconcileCache.checked, want)
		}
	}
}

func running(image string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: image}}}}
}
