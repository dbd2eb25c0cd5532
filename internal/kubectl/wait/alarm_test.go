package wait

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

// longPace is that of a wait that pauses for a minute.
func longPace() *pace { return &pace{beganAt: time.Now().Add(-time.Hour), alarm: newAlarm()} }

func timeOfPause(ctx context.Context, p *pace, pods int) time.Duration {
	began := time.Now()
	p.sleep(ctx, began, pods, 0)
	return time.Since(began)
}

func TestOnlyANewStateOfAnAwaitedRequestEndsAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := longPace()
		p.alarm.await(sets.New(types.NamespacedName{Namespace: "shop", Name: "deployment/web"}))
		follower := requestFollower{p.alarm, map[types.UID]requestState{}}
		for _, step := range []struct {
			name    string
			request *v1alpha1.KickRequest
			deleted bool
			want    time.Duration
		}{
			{"a new phase", plugintest.Request("web", v1alpha1.PhaseExecuting), false, 5 * time.Second},
			{"progress", plugintest.Request("web", v1alpha1.PhaseExecuting), false, time.Minute},
			{"another workload", plugintest.Request("api", v1alpha1.PhaseSucceeded), false, time.Minute},
			{"a deletion", plugintest.Request("web", v1alpha1.PhaseExecuting), true, 5 * time.Second},
		} {
			time.AfterFunc(5*time.Second, func() { follower.Changed(step.request, step.deleted) })
			if got := timeOfPause(t.Context(), p, 1); got != step.want {
				t.Errorf("%s: the pause takes %s, want %s", step.name, got, step.want)
			}
		}
	})
}

func TestEndlessEventsCauseFewRoundsAndDoNotHideAWriteOfTheSource(t *testing.T) {
	for pods, want := range map[int]time.Duration{1: 15 * time.Second, 2000: 40 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p := longPace()
			var last time.Duration
			for range 2 * earlyRounds {
				p.alarm.requests.fire()
				last = timeOfPause(t.Context(), p, pods)
			}
			if last.Round(time.Second) != want {
				t.Errorf("%d Pods: the pause takes %s, want %s", pods, last, want)
			}
			p.alarm.requests.fire()
			p.alarm.source.fire()
			if got := timeOfPause(t.Context(), p, pods); got != time.Second {
				t.Errorf("%d Pods: after a write, the pause takes %s", pods, got)
			}
		})
	}
}

func TestAnInterruptEndsAPauseAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(5*time.Second, interrupt)
		if got := timeOfPause(ctx, longPace(), 1); got != 5*time.Second {
			t.Errorf("the pause takes %s", got)
		}
	})
}

func TestEarlyRoundsDoNotShortenTheSecondLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := longPace()
		readyAt := time.Now()
		pods := []freshness.Pod{{StableSince: readyAt}}
		for needed := true; needed; needed = p.needsSecondLook("shop", pods, time.Now()) {
			p.alarm.source.fire()
			timeOfPause(t.Context(), p, 1)
		}
		if lasted := time.Since(readyAt); lasted != time.Minute {
			t.Errorf("the Pod has been ready for %s", lasted)
		}
	})
}
