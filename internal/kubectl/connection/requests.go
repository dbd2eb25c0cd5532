package connection

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
)

// RequestType is the kind and version of a request, which a typed client leaves empty.
var RequestType = metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickRequest"}

// NewRequest returns a new request of a workload.
func NewRequest(target *workload.Workload) *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{
		TypeMeta:  RequestType,
		Namespace: target.Key.Namespace, Name: request.Name(target.Key.Kind, target.Key.Name), Labels: request.Labels(),
		Spec: v1alpha1.KickRequestSpec{TargetRef: target.TargetRef()},
	}
}

// Request returns the request of a workload, nil if there is none. It ignores the request of an earlier workload with the same name.
func (c *Cluster) Request(ctx context.Context, target *workload.Workload) (*v1alpha1.KickRequest, error) {
	existing := &v1alpha1.KickRequest{}
	switch err := c.Client.Get(ctx, client.ObjectKeyFromObject(NewRequest(target)), existing); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err == nil && !target.IsTargetOf(existing):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("get the KickRequest of %s: %w", target.Key, err)
	default:
		return existing, nil
	}
}

// Requests lists the requests of the user's namespace, or of all namespaces.
func (c *Cluster) Requests(ctx context.Context, allNamespaces bool) (*v1alpha1.KickRequestList, error) {
	list := &v1alpha1.KickRequestList{}
	if err := c.Client.List(ctx, list, c.In(allNamespaces)); err != nil {
		return nil, fmt.Errorf("list KickRequests: %w", err)
	}
	return list, nil
}

// RequestLists holds the requests by namespace. The empty namespace stands for all.
type RequestLists map[string]*v1alpha1.KickRequestList

// RequestsIn lists the requests of some namespaces. If some of them are forbidden, it returns the lists of the others with the error.
func (c *Cluster) RequestsIn(ctx context.Context, selected Namespaces) (RequestLists, error) {
	c, namespaces, err := c.ResolveAtOneMoment(ctx, selected)
	if err != nil {
		return nil, err
	}
	lists := RequestLists{}
	var forbidden Namespaces
	var refusal error
	for _, namespace := range namespaces {
		list := &v1alpha1.KickRequestList{}
		switch err := c.Client.List(ctx, list, client.InNamespace(namespace)); {
		case apierrors.IsForbidden(err) && len(namespaces) > 1:
			forbidden.Names = append(forbidden.Names, namespace)
			refusal = cmp.Or(refusal, err)
		case err != nil:
			return nil, fmt.Errorf("list KickRequests: %w", err)
		default:
			lists[namespace] = list
		}
	}
	if refusal != nil {
		return lists, fmt.Errorf("list KickRequests in %s: %w", forbidden, refusal)
	}
	return lists, nil
}

// MissingNamespaces has an error for each named namespace whose list is empty because the namespace does not exist.
func (c *Cluster) MissingNamespaces(ctx context.Context, selected Namespaces, lists RequestLists) (missing []error) {
	for _, namespace := range selected.Names {
		if list := lists[namespace]; list != nil && len(list.Items) == 0 {
			if err := c.CheckNamespace(ctx, namespace); err != nil {
				missing = append(missing, err)
			}
		}
	}
	return missing
}

// Sorted returns all requests, by namespace and name.
func (l RequestLists) Sorted() []v1alpha1.KickRequest {
	all := []v1alpha1.KickRequest{}
	for _, list := range l {
		all = append(all, list.Items...)
	}
	slices.SortFunc(all, func(a, b v1alpha1.KickRequest) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return all
}
