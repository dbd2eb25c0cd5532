package inspect

import (
	"context"
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

func TestAForbiddenSecretDoesNotCountWithoutAPolicy(t *testing.T) {
	if got := stateOfForbiddenSecret(t); got.Status != explain.NotCovered {
		t.Errorf("the Secret is %+v, want %s", got, explain.NotCovered)
	}
}

func TestAForbiddenSecretDoesNotCountUnderAPolicyForConfigMaps(t *testing.T) {
	only := &v1alpha1.KickPolicy{Namespace: "shop", Name: "only"}
	only.Spec.Discovery.SourceKinds = []v1alpha1.SourceKind{v1alpha1.ConfigMap}
	if got := stateOfForbiddenSecret(t, only); got.Status != explain.NotCovered || !got.KindExcluded {
		t.Errorf("the Secret is %+v, want it left out for its kind", got)
	}
}

func stateOfForbiddenSecret(t *testing.T, policies ...client.Object) explain.SourceState {
	t.Helper()
	web, _ := consumerOfMany()
	app := &web.Spec.Template.Spec.Containers[0]
	app.EnvFrom = app.EnvFrom[:1]
	c := fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(append(policies, web)...).WithInterceptorFuncs(interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			if _, is := object.(*metav1.PartialObjectMetadata); is {
				return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, key.Name, errors.New("no permission"))
			}
			return c.Get(ctx, key, object, options...)
		},
	}).Build()
	inspector, err := New(t.Context(), &connection.Cluster{
		Config: &rest.Config{Host: "https://127.0.0.1:1"}, KickNamespace: "kick-system", Client: c,
		Clock: servertime.New(testingclock.NewFakePassiveClock(epoch)),
	}, "shop")
	if err != nil {
		t.Fatal(err)
	}
	target, _ := workload.Of(web)
	input, err := inspector.Gather(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	return input.SourceStates[target.References()[0].Source]
}
