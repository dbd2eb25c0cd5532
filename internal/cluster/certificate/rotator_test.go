package certificate

import (
	"context"
	"errors"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestARenewedCertificateIsServedOnlyAfterItIsRegistered(t *testing.T) {
	const day = 24 * time.Hour
	var updateErr error
	began := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	clock := clocktesting.NewFakeClock(began)
	cluster := fake.NewClientBuilder().WithObjects(&admissionv1.ValidatingWebhookConfiguration{
		Name: "kick", Webhooks: []admissionv1.ValidatingWebhook{{Name: "guard.kick.dev"}},
	}).WithInterceptorFuncs(interceptor.Funcs{
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.UpdateOption) error {
			if _, secret := o.(*corev1.Secret); !secret && updateErr != nil {
				return updateErr
			}
			return c.Update(ctx, o, options...)
		},
	}).Build()
	rotator := &Rotator{Client: cluster, Secret: client.ObjectKey{Namespace: "a", Name: "tls"}, WebhookConfigName: "kick", Host: "b.a.svc", Now: clock.Now}
	if _, err := rotator.Expiry(); err == nil {
		t.Error("a certificate is served before the first reconcile")
	}

	refused := errors.New("refused")
	for _, step := range []struct {
		name               string
		at, expiry         time.Duration
		updateErr, failure error
	}{
		{"the first certificate is served at once", 0, 90 * day, nil, nil},
		{"an idle reconcile writes no registration", 59 * day, 90 * day, refused, nil},
		{"the renewal cannot be registered", 61 * day, 90 * day, refused, refused},
		{"nor at the next reconcile", 62 * day, 90 * day, refused, refused},
		{"it is registered", 63 * day, 90 * day, nil, nil},
		{"it is served", 63 * day, 151 * day, nil, nil},
	} {
		clock.SetTime(began.Add(step.at))
		updateErr = step.updateErr
		if err := rotator.reconcile(t.Context()); !errors.Is(err, step.failure) {
			t.Fatalf("%s: error %v, want %v", step.name, err, step.failure)
		}
		if got, err := rotator.Expiry(); err != nil || !got.Equal(began.Add(step.expiry)) {
			t.Fatalf("%s: the certificate expires at %s (%v), want %s", step.name, got, err, began.Add(step.expiry))
		}
	}
}
