package report

import (
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// RegisterBuild exports the version of KICK.
func RegisterBuild(registry prometheus.Registerer, version string) {
	promauto.With(registry).NewGauge(prometheus.GaugeOpts{
		Name:        "kick_build_info",
		Help:        "Always 1; the labels give KICK's version and the Go version that it was built with.",
		ConstLabels: prometheus.Labels{"version": version, "go_version": runtime.Version()},
	}).Set(1)
}

// RegisterLeader exports whether this replica is the leader, which it is once elected is closed.
func RegisterLeader(registry prometheus.Registerer, elected <-chan struct{}) {
	promauto.With(registry).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kick_leader",
		Help: "1 on the leader, which is the replica that restarts workloads; 0 on the other replicas.",
	}, func() float64 {
		select {
		case <-elected:
			return 1
		default:
			return 0
		}
	})
}

// RegisterCertificate exports the expiry of the webhooks' certificate. The metric is absent while the certificate cannot be read.
func RegisterCertificate(registry prometheus.Registerer, expiry func() (time.Time, error)) {
	s := &gaugeCollector{}
	expires := s.gauge("kick_webhook_certificate_expiry_timestamp_seconds",
		"Unix time at which the TLS certificate of the webhooks expires; absent while there is no certificate.")
	s.CollectorFunc = func(metrics chan<- prometheus.Metric) {
		if at, err := expiry(); err == nil { // Readiness reports the error.
			metrics <- expires(float64(at.Unix()))
		}
	}
	registry.MustRegister(s)
}
