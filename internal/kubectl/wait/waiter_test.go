package wait

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

// runWait checks the Deployment web, which reads eight Secrets, three times and returns the output.
func runWait(t *testing.T, objects ...client.Object) (string, error) {
	t.Helper()
	web := &appsv1.Deployment{Namespace: "shop", Name: "web", UID: "web"}
	app := corev1.Container{Name: "app"}
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		app.EnvFrom = append(app.EnvFrom, corev1.EnvFromSource{
			SecretRef: &corev1.SecretEnvSource{Name: name},
		})
		objects = append(objects, &corev1.Secret{Namespace: "shop", Name: name})
	}
	web.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web.Spec.Template.Spec.Containers = []corev1.Container{app}
	web.Status.AvailableReplicas = 1
	objects = append(objects, web, &v1alpha1.KickPolicy{Namespace: "shop", Name: "all"})
	var out bytes.Buffer
	s := plugintest.NewSession(fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(objects...).Build(), time.Unix(0, 0), &out, &out)
	rounds := 0
	stopAfterThreeRounds := func(context.Context, time.Duration) bool {
		rounds++
		return rounds < 3
	}
	keys := []workload.Key{{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}}
	err := ForWorkloads(t.Context(), s, keys, connection.SingleNamespace("shop"), Options{StartedAt: s.Now(), Sleep: stopAfterThreeRounds})
	return out.String(), err
}

func TestWaitingSaysOnceWhatItWaitsFor(t *testing.T) {
	out, err := runWait(t, plugintest.ManagerDeployment("--watch-namespaces=bank,shop"))
	if err == nil || out != "waiting for KICK to read secret/a"+podreport.UnreadHint+"\n" {
		t.Errorf("it says\n%s%v", out, err)
	}
}

func TestWaitFailsWithoutKICK(t *testing.T) {
	for want, objects := range map[string][]client.Object{
		"KICK was not found in namespace kick-system": nil,
		"--watch-namespaces":                          {plugintest.ManagerDeployment("--watch-namespaces=bank")},
	} {
		t.Run(want, func(t *testing.T) {
			if out, err := runWait(t, objects...); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("it says\n%s%v", out, err)
			}
		})
	}
}

// Several users may request a restart, and the request keeps only the last manual restart.
func TestWaitFailsIfALaterManualRestartFails(t *testing.T) {
	requestedAt := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	w := &waiter{
		workloadsWait:   waitAt(requestedAt.Add(time.Hour)),
		manual:          &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(requestedAt), RequestedBy: "alice"},
		requiredChanges: &assess.Observed{},
	}
	managed := assess.Facts{Policy: policy.Effective{Policies: []policy.Policy{{Name: "all"}}}}
	failed := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseFailed, CurrentRollout: &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{
			{Kind: v1alpha1.Manual, Name: "bob", ChangedAt: metav1.NewMicroTime(requestedAt.Add(time.Minute))},
		}},
	}}
	if result, err := w.evaluate(explain.Input{Request: failed, Facts: managed}); err == nil {
		t.Errorf("it waits on: %+v", result)
	}
}

// A user who changed a password waits before revoking the old one.
func TestWaitContinuesWhileOldPodTerminates(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	w := &waiter{
		workloadsWait:   waitAt(noon.Add(10 * time.Second)),
		requiredChanges: &assess.Observed{Changes: freshness.Changes{db: noon}},
	}
	old := freshness.Pod{
		Name: "web-1-a", GracePeriodStart: noon.Add(5 * time.Second), ScheduledAt: noon.Add(-time.Hour),
		SourceRefs: []sourceref.Reference{{Source: db, Readers: []sourceref.Reader{{Container: "app"}}}},
	}
	for gracePeriodEnd, done := range map[time.Time]bool{noon.Add(35 * time.Second): false, noon.Add(-time.Hour): true} {
		old.GracePeriodEnd = gracePeriodEnd
		facts := assess.Facts{
			Policy:  policy.Effective{Policies: []policy.Policy{{Name: "all"}}},
			Rollout: rollout.State{Complete: true}, Pods: []freshness.Pod{old},
		}
		result, err := w.evaluate(explain.Input{Facts: facts})
		wrongLine := !done && !strings.Contains(result.line, "1 old Pod is still shutting down")
		if err != nil || result.done != done || wrongLine {
			t.Errorf("to be gone by %s: %+v, %v", gracePeriodEnd, result, err)
		}
	}
}
