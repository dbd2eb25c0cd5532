package notifications

import (
	"strings"
	"testing"

	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
)

func TestAMissingSecretIsNoErrorInATerminatingNamespace(t *testing.T) {
	for phase, wantError := range map[corev1.NamespacePhase]bool{corev1.NamespaceActive: true, corev1.NamespaceTerminating: false} {
		f := newFixture(t)
		f.reconciler.ClusterWide = true
		namespace := &corev1.Namespace{Name: "shop", Status: corev1.NamespaceStatus{Phase: phase}}
		if err := f.client.Create(t.Context(), namespace); err != nil {
			t.Fatal(err)
		}
		if err := f.client.Delete(t.Context(), &corev1.Secret{Namespace: "shop", Name: "hook"}); err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		logger := funcr.NewJSON(func(line string) { log.WriteString(line) }, funcr.Options{})
		if _, err := f.reconciler.Reconcile(ctrl.LoggerInto(t.Context(), logger), notificationName); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(log.String(), `"error":`) != wantError {
			t.Errorf("the log in a namespace that is %s: %s", phase, log.String())
		}
	}
}
