package telemetry

import (
	"slices"

	"github.com/go-logr/logr"
)

// lazySink encodes the values of a logger only when a line is written. Each reconcile gets a logger with values of its own, and few
// reconciles log anything.
type lazySink struct {
	logr.LogSink
	values []any
}

// Info implements logr.LogSink.
func (s lazySink) Info(level int, message string, values ...any) {
	s.LogSink.Info(level, message, slices.Concat(s.values, values)...)
}

// Error implements logr.LogSink.
func (s lazySink) Error(err error, message string, values ...any) {
	s.LogSink.Error(err, message, slices.Concat(s.values, values)...)
}

// WithValues implements logr.LogSink.
func (s lazySink) WithValues(values ...any) logr.LogSink {
	s.values = slices.Concat(s.values, values)
	return s
}

// WithName implements logr.LogSink.
func (s lazySink) WithName(name string) logr.LogSink {
	s.LogSink = s.LogSink.WithName(name)
	return s
}
