package report

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/runtime"
)

// EventKickError (Warning): KICK keeps failing to process the workload. The event repeats every ten minutes while the error lasts.
// On: Workload.
const EventKickError = "KickError"

// WorkFailing says that KICK cannot do its work for a workload, and why.
func (e *Events) WorkFailing(workload runtime.Object, message string) {
	e.emit(workload, nil, true, EventKickError, message+"; KICK keeps trying")
}

// RegisterFailures registers the gauges of the work that KICK cannot finish. getAges returns the age of the oldest such work in each
// namespace. The gauges read no cache, because a cache that cannot be filled is among the failures.
func RegisterFailures(registry prometheus.Registerer, getAges func() map[string]time.Duration) {
	s := &gaugeCollector{}
	oldest := s.gauge("kick_oldest_unprocessed_seconds",
		"Age of the oldest change that KICK has not been able to process, or of other work that keeps failing; 0 if there is none, and "+
			"on a standby replica.")
	namespaceOldest := s.gauge("kick_namespace_oldest_unprocessed_seconds",
		"Like kick_oldest_unprocessed_seconds, for each namespace with such work. The label is empty for work that concerns all "+
			"namespaces.", workloadNamespace)
	s.CollectorFunc = func(metrics chan<- prometheus.Metric) {
		var longest time.Duration
		for namespace, age := range getAges() {
			longest = max(longest, age)
			metrics <- namespaceOldest(age.Seconds(), namespace)
		}
		metrics <- oldest(longest.Seconds())
	}
	registry.MustRegister(s)
}
