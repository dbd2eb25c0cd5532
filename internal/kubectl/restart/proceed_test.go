package restart

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestProceedSaysWhyItWouldNotHelp(t *testing.T) {
	request := func(name string, status v1alpha1.KickRequestStatus) v1alpha1.KickRequest {
		return v1alpha1.KickRequest{Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}}, Status: status}
	}
	waitingFor := func(canary, policy string) v1alpha1.KickRequestStatus {
		reason := map[string]string{"failed": v1alpha1.ReasonCanaryFailed, "frozen": v1alpha1.ReasonAwaitingCanary, "gone": v1alpha1.ReasonCanaryFailed}[canary]
		return v1alpha1.KickRequestStatus{Gate: &v1alpha1.Gate{Reason: reason, Canary: "deployment/" + canary, Policies: []string{policy}}}
	}
	restartRecord := &v1alpha1.Rollout{Stamp: "then"}
	requests := []v1alpha1.KickRequest{
		request("failed", v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseFailed, CurrentRollout: restartRecord}), request("a", waitingFor("failed", "ClusterKickPolicy/p")),
		request("frozen", v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, CurrentRollout: restartRecord}), request("b", waitingFor("frozen", "KickPolicy/p")),
		request("c", waitingFor("gone", "KickPolicy/p")),
	}
	for name, want := range map[string]string{
		"other": "no workload waits", "a": "add --override", "failed": "add --override", "b": "has not started", "gone": "to restart only this workload without its canary",
	} {
		if _, err := findCanaryGroup(requests, workload.Key{Kind: v1alpha1.Deployment, Name: name}, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	if group, err := findCanaryGroup(requests, workload.Key{Kind: v1alpha1.Deployment, Name: "a"}, true); err != nil || group.canary != &requests[0] || len(group.followers) != 1 {
		t.Errorf("with --override: %v, %d followers, %v", group.canary, len(group.followers), err)
	}
}

func TestProceedFailsIfAnOldCRDWouldDropTheDecision(t *testing.T) {
	oldCRD := func(_ context.Context, _ client.WithWatch, _ client.Object, _ client.Patch, options ...client.PatchOption) error {
		if (&client.PatchOptions{}).ApplyOptions(options).FieldValidation != metav1.FieldValidationStrict {
			return nil
		}
		refusal := field.Invalid(field.NewPath("patch"), "{}", `strict decoding error: unknown field "spec.proceed"`)
		return apierrors.NewInvalid(schema.GroupKind{}, "", field.ErrorList{refusal})
	}
	s := &session.Session{Cluster: &connection.Cluster{Client: interceptor.NewClient(nil, interceptor.Funcs{Patch: oldCRD})}}
	err := writeProceed(t.Context(), s, &v1alpha1.KickRequest{}, v1alpha1.Proceed{})
	if err == nil || isProceedRefused(err) || !strings.Contains(err.Error(), "older than this plugin") {
		t.Errorf("got %v", err)
	}
}

func TestProceedWarnsOfACanaryThatMayBeFailingOnTheChange(t *testing.T) {
	for pods, warns := range map[int32]bool{1: false, 2: true} {
		follower := plugintest.Request("web", v1alpha1.PhaseWaitingForGate)
		follower.Status.Gate = &v1alpha1.Gate{Reason: v1alpha1.ReasonAwaitingCanary, Canary: "deployment/canary", Trial: "trial-none-1"}
		canary := &appsv1.Deployment{
			Namespace: follower.Namespace, Name: "canary",
			Status: appsv1.DeploymentStatus{Replicas: pods, UpdatedReplicas: 1, AvailableReplicas: 1},
		}
		cluster := fake.NewClientBuilder().WithScheme(connection.Scheme()).
			WithObjects(follower, canary, plugintest.Request("canary", v1alpha1.PhaseWaitingForRollout)).
			WithInterceptorFuncs(interceptor.Funcs{
				Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return nil }, // Who am I?
			}).Build()
		var out strings.Builder
		err := Proceed(t.Context(), plugintest.NewSession(cluster, time.Now(), &out, &out), workload.TargetOf(follower), false)
		if err != nil || strings.Contains(out.String(), "deployment/canary may be failing on this change") != warns {
			t.Errorf("with %d Pods: %v, %s", pods, err, &out)
		}
	}
}

func TestProceedWritesToAFollowerWhileTheRequestOfADeletedCanaryIsLeft(t *testing.T) {
	follower := plugintest.Request("web", v1alpha1.PhaseWaitingForGate)
	follower.Status.Gate = &v1alpha1.Gate{Reason: v1alpha1.ReasonCanaryFailed, Canary: "deployment/canary", Trial: "trial-1"}
	orphan := plugintest.Request("canary", v1alpha1.PhaseFailed)
	orphan.Status.CurrentRollout = &v1alpha1.Rollout{Stamp: "then"}
	cluster := fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(follower, orphan).
		WithInterceptorFuncs(interceptor.Funcs{
			Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return nil }, // Who am I?
		}).Build()
	var out strings.Builder
	if err := Proceed(t.Context(), plugintest.NewSession(cluster, time.Now(), &out, &out), workload.TargetOf(orphan), false); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Get(t.Context(), client.ObjectKeyFromObject(follower), follower); err != nil {
		t.Fatal(err)
	}
	if decision := follower.Spec.Proceed; decision == nil || decision.Stamp != "trial-1" {
		t.Errorf("the follower has the decision %+v after: %s", decision, &out)
	}
}
