package facts

import (
	"context"
	"errors"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAFailedReadLeavesTheServerVersionUnknown(t *testing.T) {
	target, _ := workload.Of(&appsv1.StatefulSet{})
	g := (&Gatherer{Resolver: &Resolver{}}).Begin(target)
	g.inspection = (&workload.Client{Live: fake.NewFakeClient()}).Inspect(target)
	g.Facts.Rollout = rollout.State{Replicas: 3, Available: true, Missing: 1, GatedMinAvailable: 2}
	g.Facts.Budgets.Matching = []disruption.Budget{{Selector: labels.Everything()}}
	for _, answer := range []struct {
		version *version.Version
		err     error
	}{{version: version.MajorMinor(1, 37)}, {err: errors.New("unavailable")}} {
		g.Resolver.ServerVersion = func(context.Context) (*version.Version, error) { return answer.version, answer.err }
		if err := g.readBudgetPods(t.Context()); err != nil || g.Facts.Budgets.ServerVersion != answer.version {
			t.Errorf("got %s (%v), want %s", g.Facts.Budgets.ServerVersion, err, answer.version)
		}
	}
}
