package report

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// Outcomes of a restart, the values of the label outcome.
const (
	// OutcomeStamped: KICK has started the restart.
	OutcomeStamped = "stamped"
	// OutcomeSucceeded: the rollout completed and every Pod is up to date.
	OutcomeSucceeded = "succeeded"
	// OutcomeFailed: the rollout did not complete.
	OutcomeFailed = "failed"
	// OutcomeDenied: the API server denied KICK's update of the workload.
	OutcomeDenied = "denied"
)

// Metrics counts what KICK does. No label ever holds the name of a source, a workload or a namespace.
type Metrics struct {
	SourceReads, LedgerWrites, LedgerErrors prometheus.Counter
	NotificationsPending                    prometheus.Gauge

	observations, restarts, notifications *prometheus.CounterVec
	changeToStamp, stampToComplete        prometheus.Histogram
}

// NewMetrics makes the metrics and registers them.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	registered := promauto.With(registry)
	m := &Metrics{
		observations: registered.NewCounterVec(prometheus.CounterOpts{
			Name: "kick_observations_total",
			Help: "Secrets and ConfigMaps that KICK has read and compared with its ledger to detect a change, by result.",
		}, []string{"result"}),
		SourceReads: registered.NewCounter(prometheus.CounterOpts{
			Name: "kick_source_reads_total",
			Help: "Reads of the content of Secrets and ConfigMaps.",
		}),
		LedgerWrites: registered.NewCounter(prometheus.CounterOpts{
			Name: "kick_ledger_writes_total",
			Help: "Writes of KickLedger objects.",
		}),
		LedgerErrors: registered.NewCounter(prometheus.CounterOpts{
			Name: "kick_ledger_write_errors_total",
			Help: "Writes of KickLedger objects that failed, not counting conflicts with another write; KICK retries them.",
		}),
		restarts: registered.NewCounterVec(prometheus.CounterOpts{
			Name: "kick_restarts_total",
			Help: "Restarts by workload kind and outcome; each restart is counted when it starts (outcome stamped), and again with its " +
				"result.",
		}, []string{"kind", "outcome"}),
		notifications: registered.NewCounterVec(prometheus.CounterOpts{
			Name: "kick_notifications_total",
			Help: "Messages of KickNotifications by format and outcome: delivered, failed (will be retried) or dropped (will not be " +
				"retried).",
		}, []string{"format", "outcome"}),
		NotificationsPending: registered.NewGauge(prometheus.GaugeOpts{
			Name: "kick_notifications_pending",
			Help: "Messages of KickNotifications that are not delivered yet, unless they only wait for the rate limit of Teams; " +
				"reported by the leader.",
		}),
		changeToStamp: registered.NewHistogram(prometheus.HistogramOpts{
			Name: "kick_change_to_stamp_seconds",
			Help: "Time from the latest change that caused a restart to the start of that restart, including all waits.",
			// Most restarts start just after the default quiet period of 5 seconds, or wait for a night or a weekend.
			Buckets: []float64{
				.01, .05, .1, .5, 1, 2, 5, 5.5, 6, 7, 10, 15, 30, 60, 120, 300, 900,
				3600, 3 * 3600, 6 * 3600, 12 * 3600, 24 * 3600, 3 * 24 * 3600, 7 * 24 * 3600,
			},
		}),
		stampToComplete: registered.NewHistogram(prometheus.HistogramOpts{
			Name:    "kick_stamp_to_complete_seconds",
			Help:    "Time from the start of a restart to the end of its rollout.",
			Buckets: []float64{1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1800, 3600, 6 * 3600},
		}),
	}
	startAtZero(m.observations,
		sourcerecord.Baseline, sourcerecord.Rebased, sourcerecord.NoChange, sourcerecord.MetaOnly, sourcerecord.Recreated,
		sourcerecord.ContentChanged)
	for _, kind := range []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet, v1alpha1.ArgoRollout} {
		ofKind := m.restarts.MustCurryWith(prometheus.Labels{"kind": string(kind)})
		startAtZero(ofKind, OutcomeStamped, OutcomeSucceeded, OutcomeFailed, OutcomeDenied)
	}
	for _, format := range []v1alpha1.NotificationFormat{
		v1alpha1.FormatJSON, v1alpha1.FormatCloudEvents, v1alpha1.FormatSlack, v1alpha1.FormatTeams,
	} {
		ofFormat := m.notifications.MustCurryWith(prometheus.Labels{"format": string(format)})
		startAtZero(ofFormat, MessageDelivered, MessageFailed, MessageDropped)
	}
	return m
}

// startAtZero creates a series for each value of a counter's last label. Prometheus's increase() misses a series' first value.
func startAtZero[Value ~string](counter *prometheus.CounterVec, values ...Value) {
	for _, value := range values {
		counter.WithLabelValues(string(value))
	}
}

// RecordObservation counts a comparison with the ledger.
func (m *Metrics) RecordObservation(result sourcerecord.Result) {
	m.observations.WithLabelValues(string(result)).Inc()
}

// RecordRestartDelay records the time from a change to its stamp.
func (m *Metrics) RecordRestartDelay(sinceChange time.Duration) {
	observe(m.changeToStamp, sinceChange)
}

// RecordRolloutDuration records the duration of a rollout that KICK began.
func (m *Metrics) RecordRolloutDuration(sinceStamp time.Duration) {
	observe(m.stampToComplete, sinceStamp)
}

// observe records a duration. A negative duration, as from a user's clock that is ahead, counts as zero: Prometheus would
// take a falling sum for a reset.
func observe(times prometheus.Histogram, elapsed time.Duration) {
	times.Observe(max(elapsed, 0).Seconds())
}

// Outcomes of a message, the values of the label outcome.
const (
	// MessageDelivered: the receiver accepted the message.
	MessageDelivered = "delivered"
	// MessageFailed: the attempt failed, and will be retried.
	MessageFailed = "failed"
	// MessageDropped: the message is too old or the receiver rejected it, and it will not be retried.
	MessageDropped = "dropped"
)

// RecordNotification counts the end of an attempt to deliver a message.
func (m *Metrics) RecordNotification(format v1alpha1.NotificationFormat, outcome string) {
	m.notifications.WithLabelValues(string(format), outcome).Inc()
}

// RecordRestart counts an outcome of a restart.
func (m *Metrics) RecordRestart(kind v1alpha1.WorkloadKind, outcome string) {
	m.restarts.WithLabelValues(string(kind), outcome).Inc()
}
