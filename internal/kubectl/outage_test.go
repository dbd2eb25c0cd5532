package kubectl

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

// blockedRestartObjects returns the objects of a namespace in which no wait ends.
func blockedRestartObjects() []client.Object {
	in := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name), CreationTimestamp: metav1.Unix(100, 0)}
	}
	pods := corev1.PodSpec{Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{
		{SecretRef: &corev1.SecretEnvSource{Name: "db"}},
	}}}}
	web := &appsv1.Deployment{ObjectMeta: in("web")}
	web.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web.Spec.Template.Spec = pods
	db := &corev1.Secret{ObjectMeta: in("db")}
	db.ManagedFields = []metav1.ManagedFieldsEntry{{
		Manager: "kubectl", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", Time: new(metav1.Unix(200, 0)),
		FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:data":{"f:password":{}}}`),
	}}
	return []client.Object{
		plugintest.ManagerDeployment(), web, db, &v1alpha1.KickPolicy{ObjectMeta: in("all")}, &v1alpha1.KickNotification{ObjectMeta: in("chat")},
		&corev1.Namespace{Name: "shop"},
	}
}

// waits each return an error with "timed out" if they run until their timeout.
var waits = map[string]func(context.Context, *session.Session) error{
	"wait for a workload": func(ctx context.Context, s *session.Session) error {
		return waitForWorkloads(ctx, s, waitOptions{}, []string{"deployment/web"})
	},
	"wait for a source": func(ctx context.Context, s *session.Session) error {
		var options waitOptions
		if err := options.changedSince.Set("1s"); err != nil {
			return err
		}
		return waitForSource(ctx, s, options, []string{"secret/db"})
	},
	"status -w": func(ctx context.Context, s *session.Session) error {
		if err := showStatus(ctx, s, statusOptions{watch: true, format: formatText}, nil); err != nil {
			return err
		}
		return errors.New(session.StopReason(ctx))
	},
	"test-notification": func(ctx context.Context, s *session.Session) error {
		_, err := testNotification(ctx, s, "chat", time.Hour)
		if strings.Contains(err.Error(), "no result within") {
			return errors.New(session.StopReason(ctx))
		}
		return err
	},
}

func TestEveryWaitSurvivesAnOutageAndEndsAtItsTimeout(t *testing.T) {
	for name, wait := range waits {
		t.Run(name, func(t *testing.T) { plugintest.CheckOutages(t, wait, blockedRestartObjects) })
	}
}
