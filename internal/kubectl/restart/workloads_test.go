package restart

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

// A request in a namespace that KICK does not watch would never be processed.
func TestRestartFailsInAnUnwatchedNamespace(t *testing.T) {
	web := &appsv1.Deployment{Namespace: "shop", Name: "web", UID: "web"}
	all := &v1alpha1.KickPolicy{Namespace: "shop", Name: "all"}
	cluster := interceptor.NewClient(
		fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(web, all, plugintest.ManagerDeployment("--watch-namespaces=bank")).Build(), interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
				if _, who := object.(*authenticationv1.SelfSubjectReview); who {
					return nil
				}
				return c.Create(ctx, object, options...)
			},
		})
	var out bytes.Buffer
	s := plugintest.NewSession(cluster, time.Unix(0, 0), &out, &out)
	err := Workloads(t.Context(), s, Options{}, selection.Workloads{
		Named: []workload.Key{{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}}, Namespaces: connection.SingleNamespace("shop"),
	})
	if err == nil || !strings.Contains(err.Error(), "--watch-namespaces") {
		t.Errorf("%v\n%s", err, &out)
	}
}
