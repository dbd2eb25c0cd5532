package histories

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

func TestNoRevocationAfterADeployHasBrokenTheOnlyPod(t *testing.T) {
	for _, flaw := range []defect{crashes, staysNotReady} {
		for _, managed := range []bool{true, false} {
			s := newScenario(t, v1alpha1.StatefulSet, 1)
			s.w.parallel = true
			if !managed {
				s.c.deletePolicy("all")
			}
			s.runSinglePod(0)
			g := s.scanBeforeRotation()
			g.storeValue("2" + string(flaw))
			s.w.timing.controller = time.Second
			s.w.deployNextImage()
			s.expectNoRevocation(g, "statefulset/web has no available Pod")
			if g.waitStrictlyFor(s.w) == wait.Verified {
				t.Error("a strict wait for the workload exits with 0")
			}
			g.storeValue("3")
			s.w.deployNextImage()
			s.expectRevocation(g)
			s.expectRestarts(0)
		}
	}
}

func TestARotationGoesOnWithoutAReaderThatIsScaledToZero(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	withoutNode := fastTiming
	withoutNode.schedule = 24 * time.Hour
	wreck := s.c.create(v1alpha1.Deployment, "wreck", workloadSpec{replicas: 1}, withoutNode)
	s.startLeader()
	s.c.advance(time.Hour)
	g := s.scanBeforeRotation()
	if !strings.Contains(g.output.String(), "deployment/wreck in shop: fix it") {
		t.Errorf("the scan does not mark the reader: %s", &g.output)
	}
	g.storeValue("2")
	s.expectNoRevocation(g, "scale it to zero")
	wreck.scaleToZero()
	s.expectRevocation(g)
}

func TestAWreckThatReadsAnotherKeyDoesNotBlockARotation(t *testing.T) {
	const readsKeyA = 1
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Granularity = v1alpha1.GranularityKey })
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.advance(time.Minute)
	s.c.create(v1alpha1.Deployment, "wreck", workloadSpec{replicas: 1, id: templateID{layout: readsKeyA, imageCrashes: true}}, fastTiming)
	s.startLeader()
	s.c.advance(time.Hour)
	since := s.c.now
	s.c.write(db, map[string]string{"a": contentMark + "-1", "b": contentMark + "-2"})
	s.c.advance(time.Minute)
	for name, options := range map[string]wait.Options{
		"--expect":        {Expected: scan.Expected{"b": credential.Value(contentMark + "-2")}},
		"--key":           {Strict: true, Since: since, Keys: []string{"b"}},
		"--changed-since": {Strict: true, Since: since},
	} {
		ctx, giveUp := context.WithCancel(quietCtx)
		options.Sleep = func(context.Context, time.Duration) bool {
			giveUp()
			return false
		}
		if err := wait.ForSource(ctx, s.c.pluginSession(io.Discard), scan.Query{In: connection.SingleNamespace(namespace), Source: db}, options); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNoRevocationWhileTheRetryOfAFailedRestartWaits(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	g := s.withLeader().scanBeforeRotation()
	g.storeValue("2" + string(inOnePod+crashes))
	s.c.advance(time.Hour)
	s.suspend(true)
	s.askForRestart()
	s.expectNoRevocation(g, "its restart is not complete")
}

func TestWithoutAPolicyAnEarlierCrashExcusesNoOtherMember(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.c.deletePolicy("all")
	s.w.makeFaulty(2)
	g := s.withLeader().scanBeforeRotation()
	clear(s.w.faulty)
	g.storeValue("2" + string(inOnePod+crashes))
	s.w.deployNextImage()
	s.c.advance(time.Hour)
	s.expectNoRevocation(g, "Pod web-0 is crashing")
}
