// Command metrics writes docs/metrics.md: every metric of KICK's own, as it is registered.
package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/report"
)

func main() {
	if err := write(os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "metrics:", err)
		os.Exit(1)
	}
}

const head = `<!-- Generated from the registered metrics by "make generate"; DO NOT EDIT. -->
# Metrics

The manager serves these metrics on its metrics port, in addition to the standard metrics of Go and controller-runtime. No label
contains the name of a Secret, a ConfigMap or a workload, and no metric is derived from the content of a Secret or ConfigMap.
[Operations](operations.md#metrics-alerts-dashboard) covers scraping, and the chart's alerts and dashboard.

Each replica counts only its own work, so sum the counters over all replicas. Every replica reports the same gauges about KickRequests
and policies, so take their maximum. Every series of a counter starts at 0, so increase() includes the first event.

| Metric | Type | Labels | Meaning |
|---|---|---|---|
`

// write writes the page.
func write(out io.Writer) error {
	registered, err := metrics()
	if err != nil {
		return err
	}
	var page strings.Builder
	page.WriteString(head)
	for _, m := range registered {
		var labels []string
		for _, label := range m.labels {
			labels = append(labels, "`"+label+"`")
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s | %s |\n", m.name, m.kind, strings.Join(labels, ", "), m.help)
	}
	_, err = io.WriteString(out, page.String())
	return err
}

// metrics registers everything that KICK registers and returns it by name.
func metrics() ([]metric, error) {
	registry := &recordingRegistry{}
	report.NewMetrics(registry)
	report.NewAdmission(registry)
	counts := func() (report.StateCounts, error) {
		namespaces := map[string]report.NamespaceCounts{"": {Requests: map[v1alpha1.Phase]int{"": 0}}}
		return report.StateCounts{Blocked: map[string]int{"": 0}, Policies: map[string]int{"": 0}, Namespaces: namespaces}, nil
	}
	expiry := func() (time.Time, error) { return time.Unix(0, 0), nil }
	report.RegisterStateCounts(registry, counts)
	report.RegisterFailures(registry, func() map[string]time.Duration { return map[string]time.Duration{"": 0} })
	report.RegisterBuild(registry, "")
	report.RegisterLeader(registry, nil)
	report.RegisterCertificate(registry, expiry)
	return registry.sorted()
}
