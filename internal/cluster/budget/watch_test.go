package budget_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	discoveryfake "k8s.io/client-go/discovery/fake"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"

	"github.com/kick-dev/kick/internal/cluster/budget"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/core/disruption"
)

func TestOnlyAMissingPermissionTurnsOffTheBudgetsOfItsNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resource := policyv1.SchemeGroupVersion.WithResource("poddisruptionbudgets")
		objects := dynamicfake.NewSimpleDynamicClient(scheme.Scheme,
			&policyv1.PodDisruptionBudget{Namespace: "shop", Name: "web"})
		errByNamespace := map[string]error{
			"forbidden":    apierrors.NewForbidden(resource.GroupResource(), "", errors.New("no role")),
			"unauthorized": apierrors.NewUnauthorized("the token has expired"),
		}
		objects.PrependReactor("list", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
			err := errByNamespace[action.GetNamespace()]
			return err != nil, nil, err
		})
		watcher := dynamiccache.NewWithClients(objects, &discoveryfake.FakeDiscovery{Fake: &clienttesting.Fake{
			Resources: []*metav1.APIResourceList{{GroupVersion: "policy/v1", APIResources: []metav1.APIResource{{Name: resource.Resource}}}},
		}})
		budgets := budget.NewWatch(watcher, []string{"shop", "forbidden", "unauthorized"})
		changed := make(chan string, 1)
		budgets.OnChange = func(namespace string, before disruption.Budget) { changed <- namespace + "/" + before.Name }
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if err := watcher.Discover(ctx); err != nil {
			t.Fatal(err)
		}

		if _, err := budgets.In(ctx, "forbidden"); !apierrors.IsForbidden(err) {
			t.Errorf("without the permission: %v", err)
		}
		if _, err := budgets.In(ctx, "unauthorized"); !apierrors.IsUnauthorized(err) {
			t.Errorf("with rejected credentials: %v", err)
		}
		if found, err := budgets.In(ctx, "shop"); len(found) != 1 || err != nil {
			t.Errorf("with the permission: %v, %v", found, err)
		}
		if err := objects.Resource(resource).Namespace("shop").Delete(ctx, "web", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		if got := <-changed; got != "shop/web" {
			t.Errorf("reported the deletion of %s", got)
		}
	})
}
