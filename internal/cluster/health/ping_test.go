package health_test

import (
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/cluster/health"
)

func TestOnlyKICKsOwnWebhookMakesThePingTimeOutTwiceInARow(t *testing.T) {
	for _, ownIsSlow := range []bool{true, false} {
		create := func(_ context.Context, _ client.WithWatch, ping client.Object, _ ...client.CreateOption) error {
			if !ownIsSlow && ping.GetName() == health.Ping {
				return apierrors.NewInvalid(schema.GroupKind{}, ping.GetName(), nil)
			}
			return context.DeadlineExceeded
		}
		pinger := &health.Pinger{Writer: fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{Create: create}).Build()}
		if pinger.Check(t.Context()) == nil {
			t.Error("the first timeout is no error")
		}
		if err := pinger.Check(t.Context()); (err != nil) != ownIsSlow {
			t.Errorf("KICK's webhook is slow: %t; the second check says %v", ownIsSlow, err)
		}
	}
}
