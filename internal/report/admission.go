package report

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// AdmissionResult is the result of an admission request, and the value of the label "verdict".
type AdmissionResult string

// The results of admission requests.
const (
	// AdmissionAllowed: the webhook allows the write.
	AdmissionAllowed AdmissionResult = "allowed"
	// AdmissionWarned: the webhook allows the write with a warning.
	AdmissionWarned AdmissionResult = "warned"
	// AdmissionDenied: the webhook refuses the write.
	AdmissionDenied AdmissionResult = "denied"
	// AdmissionFailed: the webhook could not check the write.
	AdmissionFailed AdmissionResult = "failed"
)

// Admission counts the responses of the webhooks.
type Admission struct {
	responses *prometheus.CounterVec
	seconds   *prometheus.HistogramVec
}

// NewAdmission makes the metrics of the webhooks and registers them.
func NewAdmission(registry prometheus.Registerer) *Admission {
	registered := promauto.With(registry)
	return &Admission{
		responses: registered.NewCounterVec(prometheus.CounterOpts{
			Name: "kick_admission_total",
			Help: "Admission requests that KICK's webhooks have handled, by webhook and result (the label verdict).",
		}, []string{"webhook", "verdict"}),
		seconds: registered.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "kick_admission_seconds",
			Help:    "Response time of KICK's admission webhooks.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2, 5},
		}, []string{"webhook"}),
	}
}

// InitWebhook starts the series of a webhook at zero.
func (a *Admission) InitWebhook(webhook string) {
	ofWebhook := a.responses.MustCurryWith(prometheus.Labels{"webhook": webhook})
	startAtZero(ofWebhook, AdmissionAllowed, AdmissionWarned, AdmissionDenied, AdmissionFailed)
	a.seconds.WithLabelValues(webhook)
}

// RecordResponse counts one response of a webhook and the time it took.
func (a *Admission) RecordResponse(webhook string, result AdmissionResult, elapsed time.Duration) {
	a.responses.WithLabelValues(webhook, string(result)).Inc()
	a.seconds.WithLabelValues(webhook).Observe(elapsed.Seconds())
}
