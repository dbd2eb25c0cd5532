package workload_test

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/disruption"
)

// pagedPods serves the Pods of the DaemonSet "agent". The call with the number expiresAt fails.
type pagedPods struct {
	client.Reader
	pods, expiresAt, calls int
}

func (p *pagedPods) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	if p.calls++; p.calls == p.expiresAt {
		expired := apierrors.NewResourceExpired("too old")
		expired.ErrStatus.Continue = wanted.Continue // The API server offers to go on at a newer version.
		return expired
	}
	first, _ := strconv.Atoi(wanted.Continue)
	end := min(first+cmp.Or(int(wanted.Limit), p.pods), p.pods)
	pod := corev1.Pod{OwnerReferences: []metav1.OwnerReference{{UID: "agent", Controller: new(true)}}}
	page := list.(*corev1.PodList)
	page.Items = slices.Repeat([]corev1.Pod{pod}, end-first)
	if end < p.pods {
		page.Continue = strconv.Itoa(end)
	}
	return nil
}

func TestAListOfPodsIsWholeOrFails(t *testing.T) {
	agent, _ := workload.Of(&appsv1.DaemonSet{UID: "agent"})
	for name, count := range map[string]func(*workload.Inspection) (int, error){
		"of the workload": func(i *workload.Inspection) (int, error) {
			err := i.ListPods(t.Context())
			return len(i.Pods.Evidence), err
		},
		"of a budget": func(i *workload.Inspection) (int, error) {
			pods, err := i.PodsOfBudget(t.Context(), disruption.Budget{})
			return len(pods), err
		},
	} {
		for _, tc := range []struct{ pods, expiresAt, calls, found int }{
			{pods: 99, calls: 1, found: 99}, {pods: 1001, calls: 11, found: 1001}, {pods: 1001, expiresAt: 11, calls: 11},
		} {
			server := &pagedPods{pods: tc.pods, expiresAt: tc.expiresAt}
			found, err := count((&workload.Client{Live: server}).Inspect(agent))
			if found != tc.found || server.calls != tc.calls || apierrors.IsResourceExpired(err) != (tc.expiresAt > 0) {
				t.Errorf("%s, %+v: %d Pods after %d calls, error %v", name, tc, found, server.calls, err)
			}
		}
	}
}
