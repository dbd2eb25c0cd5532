// Package telemetry sets up the manager's logger, its exporter of traces, and who may read its metrics. Package report decides what
// they say.
package telemetry

import (
	"github.com/go-logr/logr"
	uberzap "go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
)

// NewLogger builds the logger from the flags. Each reconcile and each admission request derives a logger with its own fields, and few
// of them write a line. The logger therefore encodes fields lazily.
func NewLogger(flags *zap.Options) logr.Logger {
	lazy := uberzap.WrapCore(func(core zapcore.Core) zapcore.Core { return lazyCore{core} })
	return zap.New(zap.UseFlagOptions(flags), func(all *zap.Options) { all.ZapOpts = append(all.ZapOpts, lazy) })
}

// lazyCore encodes a logger's fields only when it writes a line.
type lazyCore struct{ zapcore.Core }

// With implements zapcore.Core.
func (l lazyCore) With(fields []zapcore.Field) zapcore.Core {
	return lazyCore{zapcore.NewLazyWith(l.Core, fields)}
}
