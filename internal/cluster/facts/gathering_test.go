package facts

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/budget"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// noOwners is a cluster in which no GitOps object lists anything.
type noOwners struct{ Owners }

func (noOwners) Facts(context.Context, *workload.Workload, []v1alpha1.GitOpsProvider) gitops.Facts {
	return gitops.Facts{}
}

func TestOnlyAWorkloadAtRestIsJudgedFromCaches(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		unchanged time.Duration
		phase     v1alpha1.Phase
		provider  v1alpha1.GitOpsProvider
		// running is how long the Pods count as running without a list.
		running time.Duration
	}{
		"it has just changed":        {unchanged: restedAfter},
		"it has rested a little":     {unchanged: restedAfter + 3*time.Second, running: 3 * time.Second},
		"it has rested for long":     {unchanged: time.Hour, running: time.Hour - restedAfter},
		"a restart may be under way": {unchanged: time.Hour, phase: v1alpha1.PhaseExecuting},
		"a GitOps tool is asked":     {unchanged: time.Hour, provider: v1alpha1.ProviderFlux},
	} {
		t.Run(name, func(t *testing.T) {
			all := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "all"}}
			all.Spec.GitOps.Provider = tc.provider
			cache, lagging := fake.NewClientBuilder().WithScheme(scheme).WithObjects(all).Build(), false
			live := interceptor.NewClient(cache, interceptor.Funcs{
				List: func(_ context.Context, _ client.WithWatch, _ client.ObjectList, options ...client.ListOption) error {
					lagging = (&client.ListOptions{}).ApplyOptions(options).AsListOptions().ResourceVersion == "0"
					return nil
				},
			})
			clock := clocktesting.NewFakeClock(time.Now())
			web, _ := workload.Of(&appsv1.Deployment{
				ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", ResourceVersion: "7", Generation: 1},
				Status:     appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: 1, AvailableReplicas: 1},
			})
			scopes := &Scopes{Cache: cache, Budgets: budget.Reader{Client: cache}, Workloads: &workload.Client{Live: live}}
			g := (&Gatherer{Scopes: scopes, Owners: noOwners{}, Now: clock.Now, Local: clock}).Begin(web)
			g.Sighting = g.Sighting.Next(web, clock.Now().Add(-tc.unchanged))
			if err := g.ForRequest(t.Context(), &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: tc.phase}}); err != nil {
				t.Fatal(err)
			}
			if since := g.Facts.Evidence.RunsSince; since.IsZero() != (tc.running == 0) || tc.running > 0 && clock.Since(since) != tc.running {
				t.Errorf("the Pods run since %s, want for %s", since, tc.running)
			}
			for i, want := range []bool{tc.running > 0, false} {
				if err := g.Supply(t.Context(), assess.NeedPods); err != nil || lagging != want || g.Facts.Evidence.PodsLate != want {
					t.Errorf("list %d may lag: %t, is marked so: %t, want %t (%v)", i+1, lagging, g.Facts.Evidence.PodsLate, want, err)
				}
			}
		})
	}
}

// The ReplicaSet of a new template may be made some time after the Deployment controller has seen the template: with strategy Recreate
// when the Pods of the former one are gone.
func TestARevisionThatIsMadeLateIsLookedForUntilItIsThere(t *testing.T) {
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "1", Generation: 4},
		Spec:       appsv1.DeploymentSpec{Selector: selector, Template: running("app:2")},
		Status:     appsv1.DeploymentStatus{ObservedGeneration: 4},
	}
	live := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).Build()
	gatherer := &Gatherer{Scopes: &Scopes{Workloads: &workload.Client{Live: live}, Reserved: "shop"}}
	var notes Notes
	target, _ := workload.Of(web)
	for _, step := range []struct{ made, want string }{{"app:1", ""}, {"app:2", "app-2"}, {"app:3", "app-2"}} {
		set := &appsv1.ReplicaSet{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "shop", Name: strings.ReplaceAll(step.made, ":", "-"), Labels: selector.MatchLabels,
				OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(web, appsv1.SchemeGroupVersion.WithKind("Deployment"))},
			},
			Spec: appsv1.ReplicaSetSpec{Template: running(step.made)},
		}
		if err := live.Create(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		g := gatherer.Begin(target)
		g.Notes = notes
		if err := g.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		if remembered := g.Facts.Evidence.RevisionRead; remembered != (step.made == "app:3") {
			t.Errorf("with the ReplicaSet of %s the revision is known without a look: %t", step.made, remembered)
		}
		if err := g.Supply(t.Context(), assess.NeedRevision); err != nil {
			t.Fatal(err)
		}
		if got := cmp.Or(g.Facts.Evidence.Revision, &rollout.Revision{}).Name; got != step.want {
			t.Errorf("with the ReplicaSet of %s: revision %q, want %q", step.made, got, step.want)
		}
		notes = g.Notes
	}
}

func running(image string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: image}}}}
}
