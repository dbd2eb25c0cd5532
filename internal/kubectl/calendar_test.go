package kubectl

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestCalendarReportsMisspeltPolicyToTenant(t *testing.T) {
	cluster := interceptor.NewClient(fake.NewClientBuilder().WithScheme(connection.Scheme()).Build(), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			if key.Namespace == "" {
				return apierrors.NewForbidden(schema.GroupResource{Resource: "clusterkickpolicies"}, key.Name, errors.New("no role"))
			}
			return c.Get(ctx, key, object, options...)
		},
	})
	_, err := getPolicy(t.Context(), plugintest.NewSession(cluster, time.Unix(0, 0), io.Discard, io.Discard).Cluster, "nihgts")
	if !apierrors.IsForbidden(err) || !strings.HasPrefix(err.Error(), "there is no KickPolicy nihgts in namespace shop") {
		t.Errorf("got %v", err)
	}
}
