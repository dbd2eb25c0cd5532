package workload_test

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestNodesAreReadOnlyIfPermitted(t *testing.T) {
	node := func(name string, status corev1.ConditionStatus) *corev1.Node {
		return &corev1.Node{
			Name: name, CreationTimestamp: metav1.Unix(1000, 0),
			Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status}}},
		}
	}
	for name, tc := range map[string]struct {
		forbidden, namespaced bool
		down, unseen          string
	}{
		"in the whole cluster":   {down: "gone silent"},
		"without the permission": {forbidden: true, unseen: "permission to get nodes"},
		"in some namespaces":     {namespaced: true, unseen: "limited to some namespaces"},
	} {
		t.Run(name, func(t *testing.T) {
			requests := 0
			live := interceptor.NewClient(
				fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).WithObjects(
					node("up", corev1.ConditionTrue), node("silent", corev1.ConditionUnknown)).Build(),
				interceptor.Funcs{Get: func(
					ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
				) error {
					requests++
					if tc.forbidden {
						return apierrors.NewForbidden(schema.GroupResource{Resource: "nodes"}, key.Name, nil)
					}
					return c.Get(ctx, key, object, options...)
				}})
			w, _ := workload.Of(&appsv1.DaemonSet{})
			inspection := (&workload.Client{Live: live, Namespaced: tc.namespaced}).Inspect(w)
			found, err := inspection.Nodes(t.Context(), []string{"up", "silent", "gone"}, rollout.Nodes{})
			if err != nil {
				t.Fatal(err)
			}
			if strings.Join(found.NotReady(), " ") != tc.down || !strings.Contains(found.Forbidden, tc.unseen) {
				t.Errorf("%+v, want down %q, unseen %q", found, tc.down, tc.unseen)
			}
			knowsAge := found.ByName["up"].CreatedAt.Equal(time.Unix(1000, 0))
			if knowsAge != (tc.unseen == "") {
				t.Errorf("the age of a node is known: %t", knowsAge)
			}
			if tc.namespaced && requests > 0 {
				t.Errorf("%d requests beyond the namespaces", requests)
			}
		})
	}
}
