package restarts

import (
	"context"
	"errors"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// recordingQueue counts the keys that are added.
type recordingQueue struct {
	queue.Queue[workload.Key]
	added int
}

func (q *recordingQueue) AddAfter(workload.Key, time.Duration) { q.added++ }

func TestOnlyTheStatusWritesOfOthersAreChecked(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	// KICK writes version 10 over version 9.
	for name, tc := range map[string]struct {
		shown          string
		beforeResponse bool
		writeErr       error
		want           bool
	}{
		"its own write":                         {shown: "10"},
		"its own write, before the response":    {shown: "10", beforeResponse: true},
		"a write that it has overwritten":       {shown: "9"},
		"a later write":                         {shown: "11", want: true},
		"a later write, before the response":    {shown: "11", beforeResponse: true, want: true},
		"a write after its own one was refused": {shown: "10", writeErr: errors.New("refused"), want: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := &Controller{}
			queued := &recordingQueue{}
			if err := c.Start(t.Context(), queued); err != nil {
				t.Fatal(err)
			}
			cached := requestAt("8")
			accepted := false
			show := func() {
				accepted = c.requestUpdateRelevant(cached, requestAt(tc.shown))
				cached = requestAt(tc.shown)
			}
			c.Client = fake.NewClientBuilder().WithScheme(scheme).WithInterceptorFuncs(interceptor.Funcs{
				Get: func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
					cached.DeepCopyInto(into.(*v1alpha1.KickRequest))
					return nil
				},
				SubResourceUpdate: func(_ context.Context, _ client.Client, _ string, object client.Object, _ ...client.SubResourceUpdateOption) error {
					if tc.beforeResponse {
						show()
					}
					object.SetResourceVersion("10")
					return tc.writeErr
				},
			}).Build()
			c.workloads = &workload.Client{Live: c.Client}
			if _, err := c.saveStatus(t.Context(), requestAt("9"), v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}); !errors.Is(err, tc.writeErr) {
				t.Fatal(err)
			}
			if !tc.beforeResponse {
				show()
			}
			if got := accepted || queued.added > 0; got != tc.want {
				t.Errorf("checked: %t, want %t", got, tc.want)
			}
			if c.requestUpdateRelevant(cached, cached) {
				t.Error("a resync is checked")
			}
		})
	}
}
