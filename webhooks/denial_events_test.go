package webhooks

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"k8s.io/client-go/tools/events"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

func TestOnlyARealDenialRecordsAnEvent(t *testing.T) {
	const event = "Warning RestartRefused refused a restart by alice: KickPolicy nightly decides when this workload restarts. " +
		"To request a restart, run: kubectl kick restart deployment/web -n shop"
	for name, tc := range map[string]struct {
		edit     func(*admission.Request)
		watchErr error
		want     string
	}{
		"a denial":           {func(*admission.Request) {}, nil, event},
		"a dry run":          {func(r *admission.Request) { r.DryRun = new(true) }, nil, ""},
		"an exempt user":     {func(r *admission.Request) { r.UserInfo.Username = "root" }, nil, ""},
		"KICK fails to read": {func(*admission.Request) {}, errors.New("watches are down"), ""},
	} {
		g := newGuard(t, interceptor.Funcs{}, managingPolicy())
		recorder := events.NewFakeRecorder(1)
		request := restart(t)
		tc.edit(&request)
		handler := failurePolicyHandler{next: g, checkWatches: func(string) error { return tc.watchErr }, onDenied: newDenialRecorder(recorder, g.clock).record}
		handler.Handle(context.WithValue(t.Context(), writerKey{}, httptest.NewRecorder()), request)
		close(recorder.Events)
		if got := <-recorder.Events; got != tc.want {
			t.Errorf("%s: event %q, want %q", name, got, tc.want)
		}
	}
}

func TestDenialEventsAreRateLimited(t *testing.T) {
	recorder := events.NewFakeRecorder(5000)
	clock := testingclock.NewFakePassiveClock(noon)
	request := restart(t)
	r := newDenialRecorder(recorder, clock)
	expect := func(what string, want int) {
		t.Helper()
		if got := len(recorder.Events); got != want {
			t.Errorf("%d events after %s, want %d", got, what, want)
		}
	}
	for range 2 * overallBurst {
		r.record(t.Context(), request, "no")
	}
	expect("a loop on one workload", workloadBurst)
	for i := range 2 * maxLimiters {
		request.Name = fmt.Sprint("web-", i)
		r.record(t.Context(), request, "no")
	}
	expect("a loop over many workloads", overallBurst)
	clock.SetTime(noon.Add(time.Second))
	r.record(t.Context(), request, "no")
	expect("a second", overallBurst+1)
	if r.workloads.Len() > maxLimiters {
		t.Errorf("%d limiters are kept", r.workloads.Len())
	}
}
