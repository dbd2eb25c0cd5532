package restarts

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func newScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := appsv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	return scheme
}

// requestAt returns a request with a resourceVersion.
func requestAt(version string) *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{
		Namespace: "shop", Name: "deployment-web", ResourceVersion: version,
		Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: "web"}},
	}
}

func TestAWrittenRequestIsRememberedUntilTheCacheShowsIt(t *testing.T) {
	scheme := newScheme(t)
	showing := func(version string) *Controller {
		return &Controller{Client: fake.NewClientBuilder().WithScheme(scheme).WithObjects(requestAt(version)).Build()}
	}
	for name, tc := range map[string]struct {
		shown string
		want  bool
	}{
		"the version before it": {"6", true},
		"its own version":       {"7", false},
		"a later version":       {"8", false},
	} {
		t.Run(name, func(t *testing.T) {
			responseFirst := showing("6")
			responseFirst.rememberWrite(t.Context(), requestAt("7"))
			responseFirst.observeRequest(requestAt(tc.shown), false)
			watchFirst := showing(tc.shown)
			watchFirst.observeRequest(requestAt(tc.shown), false)
			watchFirst.rememberWrite(t.Context(), requestAt("7"))
			for first, c := range map[string]*Controller{"response": responseFirst, "watch": watchFirst} {
				if got := c.state.get(workload.TargetOf(requestAt("7"))).writes.uncached != nil; got != tc.want {
					t.Errorf("the %s comes first: remembered: %t, want %t", first, got, tc.want)
				}
			}
		})
	}
}

// While the cache still shows a deleted workload, the request of the recreated workload seems to belong to another workload.
func TestOnlyTheRequestOfAWorkloadThatIsGoneIsDiscarded(t *testing.T) {
	scheme := newScheme(t)
	for name, tc := range map[string]struct {
		live types.UID
		kept bool
	}{
		"its workload is there":  {"mine", true},
		"another has its name":   {"another", false},
		"there is none any more": {"", false},
	} {
		t.Run(name, func(t *testing.T) {
			request := &v1alpha1.KickRequest{Namespace: "shop", Name: "deployment-web"}
			request.Spec.TargetRef = v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: "web", UID: "mine"}
			objects := []client.Object{request}
			if tc.live != "" {
				objects = append(objects, &appsv1.Deployment{Namespace: "shop", Name: "web", UID: tc.live})
			}
			server := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()
			if err := server.Get(t.Context(), client.ObjectKeyFromObject(request), request); err != nil {
				t.Fatal(err)
			}
			err := (&Controller{Client: server, workloads: &workload.Client{Live: server}}).discard(t.Context(), request)
			unexpected := !tc.kept && err != nil
			if queue.IsWriteConflict(err) != tc.kept || unexpected {
				t.Errorf("discarded with: %v", err)
			}
			err = server.Get(t.Context(), client.ObjectKeyFromObject(request), request)
			if apierrors.IsNotFound(err) == tc.kept {
				t.Errorf("kept: %v, want %v", err == nil, tc.kept)
			}
		})
	}
}

func TestAFailedWriteKeepsTheLastWriteWhileItsRequestExists(t *testing.T) {
	scheme := newScheme(t)
	for name, tc := range map[string]struct {
		live types.UID
		kept bool
	}{
		"the request was edited":    {"mine", true},
		"the request was recreated": {"another", false},
		"the request was deleted":   {"", false},
	} {
		t.Run(name, func(t *testing.T) {
			server := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(&v1alpha1.KickRequest{})
			if tc.live != "" {
				live := requestAt("8")
				live.UID = tc.live
				server.WithObjects(live)
			}
			live := server.Build()
			c := &Controller{Client: live, workloads: &workload.Client{Live: live}}
			written := requestAt("7")
			written.UID = "mine"
			c.state.update(workload.TargetOf(written), func(state *workloadState) { state.writes.remember(written) })

			if _, err := c.saveStatus(t.Context(), written, v1alpha1.KickRequestStatus{}); err == nil {
				t.Fatal("the write succeeds")
			}
			if kept := c.state.get(workload.TargetOf(written)).writes.uncached != nil; kept != tc.kept {
				t.Errorf("kept: %t, want %t", kept, tc.kept)
			}
		})
	}
}
