package report

import (
	"context"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.41.0"
	"go.opentelemetry.io/otel/trace"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Names of spans and of their events. The span of a wait is named after its reason.
const (
	spanRestart        = "kick restart"
	spanBlocked        = "held back"
	spanRollout        = "rollout"
	eventSourceChanged = "source changed"
)

// Attributes that no semantic convention of OpenTelemetry has a name for.
const (
	attributeRequest        = attribute.Key("kick.request")
	attributePhase          = attribute.Key("kick.phase")
	attributeReason         = attribute.Key("kick.reason")
	attributeStamp          = attribute.Key("kick.stamp")
	attributeRevision       = attribute.Key("kick.revision")
	attributeOwnerProvider  = attribute.Key("kick.owner.provider")
	attributeOwnerKind      = attribute.Key("kick.owner.kind")
	attributeOwnerNamespace = attribute.Key("kick.owner.namespace")
	attributeOwnerName      = attribute.Key("kick.owner.name")
	attributeCausesOmitted  = attribute.Key("kick.causes.omitted")
	attributeWaitsOmitted   = attribute.Key("kick.waits.omitted")
	attributeSourceKind     = attribute.Key("kick.source.kind")
	attributeSourceName     = attribute.Key("kick.source.name")
	attributeSourceKeys     = attribute.Key("kick.source.keys")
)

// maxStates bounds the history of one request. The latest states are kept.
const maxStates = 64

// Traces exports one trace each time a request ends, with the timestamps of its status. A nil Traces exports nothing.
type Traces struct{ tracer trace.Tracer }

// NewTraces exports traces through a provider, which must not block.
func NewTraces(provider trace.TracerProvider) *Traces {
	return &Traces{tracer: provider.Tracer("github.com/kick-dev/kick")}
}

// TraceHistory holds the states that an open request went through. The caller keeps it, and it is lost with the process.
type TraceHistory struct {
	states  []state
	omitted int
}

// state is a period in which a request had one phase and reason.
type state struct {
	phase        v1alpha1.Phase
	reason       string
	since, until time.Time
}

// RecordStatus adds a stored status to the history, and exports the trace if the request has ended.
func (t *Traces) RecordStatus(history *TraceHistory, old, stored *v1alpha1.KickRequest, now time.Time) {
	if t == nil {
		return
	}
	phase := stored.Status.Phase
	ready := meta.FindStatusCondition(stored.Status.Conditions, v1alpha1.ConditionReady)
	if !phase.Terminal() {
		history.add(state{phase: phase, reason: ready.Reason, since: now.Truncate(time.Microsecond)}) // The precision of the status.
		return
	}
	visited := history.withEndTimes(stored.Status.CompletedAt.Time)
	*history = TraceHistory{}
	if phase == v1alpha1.PhaseNoLongerRequired && !wasBlocked(old.Status.Phase, visited.states) {
		return // The workload was fresh at the first check, so nothing has happened.
	}
	t.export(stored, ready, visited)
}

// add appends a state, unless the request is in that state already.
func (h *TraceHistory) add(now state) {
	if last := len(h.states) - 1; last >= 0 && h.states[last].phase == now.phase && h.states[last].reason == now.reason {
		return
	}
	h.states = append(h.states, now)
	if over := len(h.states) - maxStates; over > 0 {
		h.states = slices.Delete(h.states, 0, over)
		h.omitted += over
	}
}

// withEndTimes sets the end of each state to the start of the next one. The last state lasts until end.
func (h TraceHistory) withEndTimes(end time.Time) TraceHistory {
	for i := len(h.states) - 1; i >= 0; i-- {
		h.states[i].until = end
		end = h.states[i].since
	}
	return h
}

// wasBlocked reports whether a request waited for more than the reading of its sources. The previous phase counts too, because
// the history may have been lost.
func wasBlocked(before v1alpha1.Phase, states []state) bool {
	waits := func(phase v1alpha1.Phase) bool {
		return phase != "" && phase != v1alpha1.PhasePending && !phase.Terminal()
	}
	return waits(before) || slices.ContainsFunc(states, func(s state) bool { return waits(s.phase) })
}

// attributesOf names what the trace is about and how it ended.
func attributesOf(request *v1alpha1.KickRequest, reason string, restart *v1alpha1.Rollout) []attribute.KeyValue {
	status := &request.Status
	target := request.Spec.TargetRef
	attributes := []attribute.KeyValue{
		semconv.K8SNamespaceName(request.Namespace),
		// The convention has such a name for each of the kinds, such as k8s.deployment.name.
		attribute.String("k8s."+strings.ToLower(string(target.Kind))+".name", target.Name),
		attributeRequest.String(request.Name),
		attributePhase.String(string(status.Phase)),
		attributeReason.String(reason),
	}
	if restart != nil {
		attributes = append(attributes, attributeStamp.String(restart.Stamp))
		if restart.Revision != "" {
			attributes = append(attributes, attributeRevision.String(restart.Revision))
		}
	}
	if owner := status.Owner; owner != nil {
		attributes = append(attributes,
			attributeOwnerProvider.String(string(owner.Provider)), attributeOwnerKind.String(owner.Kind),
			attributeOwnerNamespace.String(owner.Namespace), attributeOwnerName.String(owner.Name))
	}
	if status.CausesOmitted > 0 {
		attributes = append(attributes, attributeCausesOmitted.Int(int(status.CausesOmitted)))
	}
	return attributes
}

// export exports the spans of an ended request: from the first change, through the restart, to the end. It keeps these three times in
// order, although the timestamp of a manual restart may be in the future.
func (t *Traces) export(request *v1alpha1.KickRequest, ready *metav1.Condition, visited TraceHistory) {
	status := &request.Status
	restart := status.CurrentRollout
	ended := status.CompletedAt.Time
	if status.Phase == v1alpha1.PhaseNoLongerRequired { // In that phase, the record belongs to an earlier restart.
		restart = nil
	}
	stamped := ended
	if restart != nil {
		stamped = timeutil.Earliest(ended, restart.StartedAt.Time)
	}
	changed := stamped
	for _, cause := range status.Causes {
		changed = timeutil.Earliest(changed, cause.ChangedAt.Time)
	}
	attributes := attributesOf(request, ready.Reason, restart)
	if visited.omitted > 0 {
		attributes = append(attributes, attributeWaitsOmitted.Int(visited.omitted))
	}
	ctx, root := t.tracer.Start(context.Background(), spanRestart, withTimestamp(changed), trace.WithAttributes(attributes...))
	for _, cause := range status.Causes {
		attributes := []attribute.KeyValue{attributeSourceKind.String(string(cause.Kind)), attributeSourceName.String(cause.Name)}
		if len(cause.Keys) > 0 {
			attributes = append(attributes, attributeSourceKeys.StringSlice(cause.Keys))
		}
		root.AddEvent(eventSourceChanged, withTimestamp(cause.ChangedAt.Time), trace.WithAttributes(attributes...))
	}
	t.waitSpans(t.span(ctx, spanBlocked, changed, stamped), visited.states, changed, stamped)
	if restart != nil {
		// The rollout's own span already covers the state RollingOut.
		others := slices.DeleteFunc(visited.states, func(s state) bool { return s.reason == v1alpha1.ReasonRollingOut })
		t.waitSpans(t.span(ctx, spanRollout, stamped, ended), others, stamped, ended)
	}
	if status.Phase == v1alpha1.PhaseFailed {
		root.SetStatus(codes.Error, ready.Message)
	}
	root.End(withTimestamp(ended))
}

// waitSpans creates a span for each state, clipped to the time between from and to.
func (t *Traces) waitSpans(ctx context.Context, states []state, from, to time.Time) {
	for _, s := range states {
		begin := timeutil.Latest(from, s.since)
		end := timeutil.Earliest(to, s.until)
		if begin.Before(end) {
			t.span(ctx, s.reason, begin, end, attributePhase.String(string(s.phase)), attributeReason.String(s.reason))
		}
	}
}

// span creates a finished span, and returns the context for its children.
func (t *Traces) span(ctx context.Context, name string, from, to time.Time, attributes ...attribute.KeyValue) context.Context {
	ctx, span := t.tracer.Start(ctx, name, withTimestamp(from), trace.WithAttributes(attributes...))
	span.End(withTimestamp(to))
	return ctx
}

// withTimestamp sets the time of a span or an event, truncated to the precision of a stored request. A request that KICK has just written
// still has more precise times in memory.
func withTimestamp(timestamp time.Time) trace.SpanEventOption {
	return trace.WithTimestamp(timestamp.Truncate(time.Microsecond))
}
