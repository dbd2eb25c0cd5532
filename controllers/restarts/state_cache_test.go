package restarts

import (
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
)

func TestAnIssuedStampIsForgottenWhenAnotherProcessOrRequestTakesOver(t *testing.T) {
	for name, tc := range map[string]struct {
		request        types.UID
		onRecord, want string
	}{
		"the stamp is on record":                      {"1", "first", "first"},
		"the next stamp of this process is on record": {"1", "second", "first"},
		"a stamp of another process is on record":     {"1", "foreign", ""},
		"no stamp is on record":                       {"1", "", "first"},
		"the request was recreated":                   {"2", "", ""},
	} {
		kickRequest := &v1alpha1.KickRequest{}
		kickRequest.UID = tc.request
		kickRequest.Status.CurrentRollout = &v1alpha1.Rollout{Stamp: tc.onRecord}
		if got := (attempts{request: "1", issued: "first", decided: "second"}).of(kickRequest).issued; got != tc.want {
			t.Errorf("%s: issued %q, want %q", name, got, tc.want)
		}
	}
}

func TestWaitingWorkloadsKeepABoundedNumberOfPods(t *testing.T) {
	var states stateCache
	target, _ := workload.Of(&appsv1.DaemonSet{})
	expectKept := func(name string, pods int, want bool) {
		t.Helper()
		g := (&facts.Gatherer{}).Begin(target)
		g.Facts.Rollout.Complete = true
		g.Facts.Pods = make([]freshness.Pod, pods)
		g.Remember(request.Step{Status: v1alpha1.KickRequestStatus{Gate: &v1alpha1.Gate{}}})
		states.keep(workload.Key{Name: name}, reconcileState{cache: g.ReconcileCache})
		if kept := !reflect.ValueOf(states.get(workload.Key{Name: name}).lastReconcile.cache).IsZero(); kept != want {
			t.Errorf("the %d Pods of %s are kept: %t", pods, name, kept)
		}
	}
	expectKept("logs", 1500, true)
	expectKept("metrics", 1500, true)
	expectKept("logs", 1500, true)
	expectKept("wide", 50, false)
	expectKept("small", 49, true)
	states.forget(workload.Key{Name: "logs"})
	expectKept("wide", 50, true)
}
