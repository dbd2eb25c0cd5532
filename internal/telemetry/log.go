package telemetry

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/go-logr/logr"
	"go.uber.org/zap/zapcore"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/kick-dev/kick/internal/cluster/apiserver"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/process"
)

// bodyVerbosity is the level from which client-go logs the bodies of requests and responses, which include Secrets.
const bodyVerbosity = 8

// NewLogger returns the manager's logger, in which an error is something to act on. The context ends when the shutdown begins.
func NewLogger(ctx context.Context, options zap.Options, ownNamespace string) logr.Logger {
	if options.StacktraceLevel == nil && !options.Development {
		options.StacktraceLevel = zapcore.PanicLevel // The report of a recovered panic brings its own stack trace.
	}
	log := zap.New(zap.UseFlagOptions(&options))
	return log.WithSink(levelSink{LogSink: log.GetSink(), ownNamespace: ownNamespace, stopping: func() bool { return ctx.Err() != nil }})
}

// SetLogger makes every library write to one logger. client-go and net/http would otherwise use formats of their own.
func SetLogger(log logr.Logger) {
	ctrl.SetLogger(log)
	klog.SetLogger(log)
	slog.SetDefault(slog.New(logr.ToSlogHandler(log)))
}

// levelSink turns the errors of ordinary events into debug lines. Most come from client-go and controller-runtime, which log every failed
// call as an error. If such an error keeps KICK from its work, the leader logs that as a failure of its own.
type levelSink struct {
	logr.LogSink
	ownNamespace string
	stopping     func() bool
	// values go into each line. They are encoded only then, because each reconcile adds some, and most reconciles log nothing.
	values []any
}

// Enabled implements logr.LogSink.
func (s levelSink) Enabled(level int) bool { return level < bodyVerbosity && s.LogSink.Enabled(level) }

// Info implements logr.LogSink.
func (s levelSink) Info(level int, message string, values ...any) {
	s.LogSink.Info(level, message, slices.Concat(s.values, values)...)
}

// Error implements logr.LogSink.
func (s levelSink) Error(err error, message string, values ...any) {
	if !s.isOrdinary(err) {
		s.LogSink.Error(err, message, slices.Concat(s.values, values)...)
	} else if s.Enabled(1) {
		s.Info(1, message, append(slices.Clip(values), "error", err.Error())...)
	}
}

// WithValues implements logr.LogSink.
func (s levelSink) WithValues(values ...any) logr.LogSink {
	s.values = slices.Concat(s.values, values)
	return s
}

// WithName implements logr.LogSink.
func (s levelSink) WithName(name string) logr.LogSink {
	s.LogSink = s.LogSink.WithName(name)
	return s
}

// isOrdinary reports whether nobody has to act on an error. An ordinary error must not hide another that is joined to it.
func (s levelSink) isOrdinary(err error) bool {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		return !slices.ContainsFunc(joined.Unwrap(), func(part error) bool { return !s.isOrdinary(part) })
	}
	switch {
	case errors.Is(err, context.Canceled), errors.As(err, new(dynamiccache.PendingError)):
		return true
	case apierrors.IsTimeout(err): // A cache reports a canceled wait for its first list as a timeout.
		return s.stopping()
	case process.IsLeaderElectionLost(err), errors.Is(err, apiserver.ErrLeaseExpired):
		return true
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		return true
	default:
		return s.isOtherNamespaceGone(err)
	}
}

// isOtherNamespaceGone reports whether a write failed because its namespace is terminating or deleted, and that namespace is not KICK's.
func (s levelSink) isOtherNamespaceGone(err error) bool {
	if cause, terminating := apierrors.StatusCause(err, corev1.NamespaceTerminatingCause); terminating {
		return cause.Message != "namespace "+s.ownNamespace+" is being terminated" // Only the message names the namespace.
	}
	status, isStatus := errors.AsType[*apierrors.StatusError](err)
	if !isStatus || !apierrors.IsNotFound(err) {
		return false
	}
	missing := status.Status().Details
	return missing != nil && missing.Kind == "namespaces" && missing.Name != s.ownNamespace
}
