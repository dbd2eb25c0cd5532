package inspect

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

var epoch = time.Unix(0, 0).UTC()

// explained is what the plugin says about the Deployment web of the namespace shop, under a KICK with an argument.
func explained(t *testing.T, argument string, objects ...client.Object) explain.Report {
	t.Helper()
	web := &appsv1.Deployment{Namespace: "shop", Name: "web", UID: "web"}
	web.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	manager := &appsv1.Deployment{
		Namespace: "kick-system", Name: "kick", Labels: map[string]string{"helm.sh/chart": "kick-0.1.0"}}
	manager.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{argument}}}
	inspector, err := New(t.Context(), &connection.Cluster{
		Config: &rest.Config{Host: "https://127.0.0.1:1"}, KickNamespace: "kick-system",
		Client: fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(append(objects, manager, web)...).Build(),
		Clock:  servertime.New(testingclock.NewFakePassiveClock(epoch)),
	}, "shop")
	if err != nil {
		t.Fatal(err)
	}
	target, _ := workload.Of(web)
	report, err := inspector.Report(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// manualRequest is a manual restart of web by anna, with an override.
func manualRequest() *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{Namespace: "shop", Name: "deployment-web", Spec: v1alpha1.KickRequestSpec{
		TargetRef: v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: "web", UID: "web"},
		Manual:    &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(epoch), RequestedBy: "anna", Override: true},
	}}
}

// Without the webhook that authorizes overrides, KICK ignores them.
func TestAnOverrideThatKICKIgnoresIsNotExplainedAsOne(t *testing.T) {
	nights := &v1alpha1.KickPolicy{Namespace: "shop", Name: "nights"}
	nights.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "1h"}}
	for argument, open := range map[string]bool{"--webhook=true": true, "--webhook=false": false} {
		t.Run(argument, func(t *testing.T) {
			report := explained(t, argument, nights, manualRequest())
			at := slices.IndexFunc(report.Gate, func(check explain.GateCheck) bool { return check.Name == "schedule" })
			if at < 0 || report.Gate[at].Passed != open {
				t.Errorf("the gate: %+v", report.Gate)
			}
		})
	}
}

func TestNoActionIsExpectedInAnUnwatchedNamespace(t *testing.T) {
	all := &v1alpha1.KickPolicy{Namespace: "shop", Name: "all"}
	for argument, want := range map[string]explain.Action{
		"--watch-namespaces=shop": explain.ActionWait, "--watch-namespaces=bank": explain.ActionNothing,
	} {
		t.Run(argument, func(t *testing.T) {
			if decision := explained(t, argument, all, manualRequest()).Decision; decision.Action != want {
				t.Errorf("%+v, want %s", decision, want)
			}
		})
	}
}
