package report

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// AdmissionVerdict is an answer of a webhook, the value of the label verdict.
type AdmissionVerdict string

// The verdicts.
const (
	// AdmissionAllowed: the write may pass.
	AdmissionAllowed AdmissionVerdict = "allowed"
	// AdmissionWarned: the write passes with a warning.
	AdmissionWarned AdmissionVerdict = "warned"
	// AdmissionDenied: the webhook refuses the write.
	AdmissionDenied AdmissionVerdict = "denied"
	// AdmissionFailed: the webhook could not judge the write.
	AdmissionFailed AdmissionVerdict = "failed"
)

// Admission counts the answers of the webhooks.
type Admission struct {
	answers *prometheus.CounterVec
	seconds *prometheus.HistogramVec
}

// NewAdmission makes the metrics of the webhooks and registers them.
func NewAdmission(registry prometheus.Registerer) *Admission {
	registered := promauto.With(registry)
	return &Admission{
		answers: registered.NewCounterVec(prometheus.CounterOpts{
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

// Serve starts the series of a webhook at zero.
func (a *Admission) Serve(webhook string) {
	ofWebhook := a.answers.MustCurryWith(prometheus.Labels{"webhook": webhook})
	startAtZero(ofWebhook, AdmissionAllowed, AdmissionWarned, AdmissionDenied, AdmissionFailed)
	a.seconds.WithLabelValues(webhook)
}

// Answered counts one answer of a webhook and the time it took.
func (a *Admission) Answered(webhook string, verdict AdmissionVerdict, took time.Duration) {
	a.answers.WithLabelValues(webhook, string(verdict)).Inc()
	a.seconds.WithLabelValues(webhook).Observe(took.Seconds())
}
