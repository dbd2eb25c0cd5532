package scan

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// expiringPages has two pages, and the token of the second has expired.
type expiringPages struct{ client.WithWatch }

func (expiringPages) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	pods := list.(*corev1.PodList)
	switch (&client.ListOptions{}).ApplyOptions(options).Continue {
	case "":
		pods.Items = []corev1.Pod{{Name: "first"}}
		pods.Continue = "expired"
	case "expired":
		err := apierrors.NewResourceExpired("the token is too old")
		err.ErrStatus.Continue = "renewed"
		return err
	default:
		pods.Items = []corev1.Pod{{Name: "second"}}
	}
	return nil
}

func TestAListContinuesAfterItsTokenHasExpired(t *testing.T) {
	i := &inventory{Cluster: &connection.Cluster{Client: expiringPages{}}}
	var names []string
	err := i.each(t.Context(), &corev1.PodList{}, func(pod client.Object) { names = append(names, pod.GetName()) })
	if err != nil || !slices.Equal(names, []string{"first", "second"}) {
		t.Errorf("listed %v: %v", names, err)
	}
}
