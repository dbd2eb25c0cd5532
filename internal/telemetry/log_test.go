package telemetry

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/kick-dev/kick/internal/cluster/apiserver"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
)

func loggerWith(ctx context.Context, t *testing.T, arguments ...string) (logr.Logger, *bytes.Buffer) {
	t.Helper()
	output := &bytes.Buffer{}
	options := zap.Options{DestWriter: output}
	flags := flag.NewFlagSet("manager", flag.ContinueOnError)
	options.BindFlags(flags)
	if err := flags.Parse(arguments); err != nil {
		t.Fatal(err)
	}
	return NewLogger(ctx, options, "kick-system").WithName("events").WithValues("controller", "source"), output
}

func terminating(namespace string) error {
	err := apierrors.NewForbidden(corev1.Resource("events"), "web", errors.New("unable to create new content"))
	err.ErrStatus.Details.Causes = []metav1.StatusCause{
		{Type: corev1.NamespaceTerminatingCause, Message: "namespace " + namespace + " is being terminated"},
	}
	return err
}

func TestOnlyWhatNeedsActionIsLoggedAsAnError(t *testing.T) {
	conflict := apierrors.NewConflict(corev1.Resource("leases"), "kick", errors.New("modified"))
	forbidden := apierrors.NewForbidden(corev1.Resource("events"), "web", errors.New("no role"))
	timeout := apierrors.NewTimeoutError("failed waiting for the informer to sync", 0)
	for name, tc := range map[string]struct {
		err      error
		stopping bool
		want     string
	}{
		"a terminating namespace":       {err: terminating("shop"), want: "debug"},
		"KICK's terminating namespace":  {err: terminating("kick-system"), want: "error"},
		"a deleted namespace":           {err: apierrors.NewNotFound(corev1.Resource("namespaces"), "shop"), want: "debug"},
		"KICK's missing namespace":      {err: apierrors.NewNotFound(corev1.Resource("namespaces"), "kick-system"), want: "error"},
		"a missing Secret":              {err: apierrors.NewNotFound(corev1.Resource("secrets"), "db"), want: "error"},
		"a missing permission":          {err: forbidden, want: "error"},
		"a conflict":                    {err: fmt.Errorf("write: %w", conflict), want: "debug"},
		"two conflicts":                 {err: errors.Join(conflict, conflict), want: "debug"},
		"a conflict and a failure":      {err: fmt.Errorf("write: %w", errors.Join(conflict, forbidden)), want: "error"},
		"a canceled call":               {err: fmt.Errorf("read: %w", context.Canceled), want: "debug"},
		"a timeout":                     {err: timeout, want: "error"},
		"a timeout during the shutdown": {err: timeout, stopping: true, want: "debug"},
		"the end of a leader's term":    {err: errors.New("leader election lost"), want: "debug"},
		"a write of a former leader":    {err: apiserver.ErrLeaseExpired, want: "debug"},
		"a kind that is being listed":   {err: dynamiccache.PendingError("rollouts are being listed"), want: "debug"},
		"a failed state":                {want: "error"},
	} {
		ctx, stop := context.WithCancel(t.Context())
		if tc.stopping {
			stop()
		}
		log, output := loggerWith(ctx, t, "--zap-log-level=debug")
		log.Error(tc.err, "failed")
		stop()
		if line := output.String(); !strings.Contains(line, `"level":"`+tc.want+`"`) || strings.Contains(line, "stacktrace") {
			t.Errorf("%s: logged %s, want the level %s and no stack trace", name, line, tc.want)
		}
	}
}

func TestEachLineHasTheValuesOfItsLoggerOnce(t *testing.T) {
	log, output := loggerWith(t.Context(), t, "--zap-log-level=debug")
	web := log.WithValues("workload", "web")
	log.WithValues("workload", "other")
	web.Info("a step")
	web.Error(errors.New("refused"), "a failure")
	web.Error(context.Canceled, "an ordinary error")
	for _, want := range []string{`"controller":"source"`, `"workload":"web"`} {
		if n := strings.Count(output.String(), want); n != 3 {
			t.Errorf("%s is there %d times in three lines:\n%s", want, n, output)
		}
	}
}

func TestTheFlagsStillTurnOnStackTraces(t *testing.T) {
	for _, argument := range []string{"--zap-stacktrace-level=error", "--zap-devel"} {
		log, output := loggerWith(t.Context(), t, argument)
		log.Error(nil, "failed")
		if !strings.Contains(output.String(), t.Name()) {
			t.Errorf("%s: logged %s", argument, output)
		}
	}
}

func TestNoLevelLogsTheBodiesOfRequests(t *testing.T) {
	log, _ := loggerWith(t.Context(), t, "--zap-log-level=10")
	if !log.V(7).Enabled() || log.V(8).Enabled() {
		t.Error("want the level 7, and not the level 8")
	}
}
