package moment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

var teams = []string{"a", "b", "c", "d", "e"}

// counted is a cluster with a Deployment web and a Pod in each team's namespace. It notes each request, which fail may then refuse.
func counted(requests *[]string, fail func(request string) error) *Client {
	objects := fake.NewClientBuilder()
	for _, team := range teams {
		meta := metav1.ObjectMeta{Namespace: team, Name: "web", Labels: map[string]string{"app": "web"}}
		objects.WithObjects(&appsv1.Deployment{ObjectMeta: meta}, &corev1.Pod{ObjectMeta: meta})
	}
	note := func(request string) error {
		*requests = append(*requests, request)
		return fail(request)
	}
	return &Client{WithWatch: interceptor.NewClient(objects.Build(), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
			if err := note("get " + key.String()); err != nil {
				return err
			}
			return c.Get(ctx, key, object)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			if err := note(fmt.Sprintf("%T in %q", list, (&client.ListOptions{}).ApplyOptions(options).Namespace)); err != nil {
				return err
			}
			return c.List(ctx, list, options...)
		},
	})}
}

func TestEachUserGetsTheWidestReadThatIsPermitted(t *testing.T) {
	const ofCluster, ofNamespace = `*v1.DeploymentList in ""`, `*v1.DeploymentList in "a"`
	all := []string{ofCluster, ofNamespace, "get a/web"}
	for refused := range all {
		var requests []string
		c := counted(&requests, func(request string) error {
			if slices.Contains(all[:refused], request) {
				return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
			}
			return nil
		})
		c.Begin(teams)
		for range 3 {
			var found appsv1.Deployment
			if err := c.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "web"}, &found); err != nil || found.Labels["app"] != "web" {
				t.Fatalf("got %+v, %v", found.ObjectMeta, err)
			}
			found.Labels["app"] = "changed by the caller"
		}
		if !slices.Equal(requests, all[:refused+1]) {
			t.Errorf("with %d refusals: %q", refused, requests)
		}
	}
}

func TestPodsAreNeverOlderThanTheWorkloads(t *testing.T) {
	var requests []string
	c := counted(&requests, func(string) error { return nil })
	c.Begin(teams)
	for _, team := range teams {
		var pods corev1.PodList
		err := c.List(t.Context(), &pods, client.InNamespace(team), client.MatchingLabels{"app": "web"})
		if err != nil || len(pods.Items) != 1 || pods.Items[0].Namespace != team {
			t.Fatalf("got %+v, %v", pods.Items, err)
		}
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: team, Name: "db"}, &appsv1.StatefulSet{}); !apierrors.IsNotFound(err) {
			t.Fatal(err)
		}
	}
	if want := []string{`*v1.PodList in ""`, `*v1.StatefulSetList in ""`, `*v1.PodList in ""`}; !slices.Equal(requests, want) {
		t.Errorf("got %q", requests)
	}
}

func TestAnErrorThatMayPassIsNotKept(t *testing.T) {
	var requests []string
	failure := error(apierrors.NewServiceUnavailable("starting"))
	c := counted(&requests, func(string) error { return failure })
	c.Begin(teams)
	var pods corev1.PodList
	if err := c.List(t.Context(), &pods); !apierrors.IsServiceUnavailable(err) {
		t.Fatal(err)
	}
	failure = nil
	if err := c.List(t.Context(), &pods); err != nil || len(pods.Items) != len(teams) {
		t.Errorf("got %d Pods, %v", len(pods.Items), err)
	}
}

func TestTheContentOfSecretsIsNeverListed(t *testing.T) {
	var requests []string
	c := counted(&requests, func(string) error { return nil })
	c.Begin(teams)
	_ = c.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "db"}, &corev1.Secret{})
	if !slices.Equal(requests, []string{"get a/db"}) {
		t.Errorf("got %q", requests)
	}
}
