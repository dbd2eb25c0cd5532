// Command metrics writes docs/metrics.md: every metric of KICK's own, as it is registered, and the values of the labels.
package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/hack/internal/markdown"
	"github.com/kick-dev/kick/internal/report"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: metrics ROOT-OF-THE-REPOSITORY PAGE")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "metrics:", err)
		os.Exit(1)
	}
}

func generate(root, path string) error {
	text, err := page(root)
	if err != nil {
		return err
	}
	return text.Write(path)
}

const intro = `The manager serves these metrics, and those of Go and controller-runtime. No metric reveals the name or content of a Secret
or ConfigMap, or the name of a workload. [Monitoring](monitoring.md) covers scraping, alerts and the dashboard.

Each replica counts only its own work, so sum the counters over all replicas. Every replica reports the same gauges about KickRequests
and policies, so take their maximum. Every series of a counter starts at 0, so increase() includes the first event.`

func page(root string) (*markdown.Page, error) {
	registered, err := metrics()
	if err != nil {
		return nil, err
	}
	if err := checkLabels(registered); err != nil {
		return nil, err
	}
	var rows [][]string
	for _, m := range registered {
		help := strings.Replace(m.help, "; the same on every replica", "", 1) // The introduction says so.
		rows = append(rows, []string{markdown.Code(m.name), m.kind, markdown.Code(m.labels...), help})
	}
	text := markdown.NewPage("the registered metrics", "Metrics")
	text.Add(intro)
	text.Table([]string{"Metric", "Type", "Labels", "Meaning"}, rows)
	return text, addLabelValues(text, root)
}

// metrics registers everything that KICK registers and returns it by name.
func metrics() ([]metric, error) {
	registry := &recordingRegistry{}
	report.NewMetrics(registry)
	report.NewAdmission(registry)
	counts := func() (report.StateCounts, error) {
		namespaces := map[string]report.NamespaceCounts{"": {Requests: map[v1alpha1.Phase]int{"": 0}}}
		one := map[string]int{"": 0}
		return report.StateCounts{Blocked: one, Policies: one, Down: one, Namespaces: namespaces}, nil
	}
	expiry := func() (time.Time, error) { return time.Unix(0, 0), nil }
	report.RegisterStateCounts(registry, counts)
	report.RegisterFailures(registry, func() map[string]time.Duration { return map[string]time.Duration{"": 0} })
	report.RegisterBuild(registry, "")
	report.RegisterLeader(registry, nil)
	report.RegisterCertificate(registry, expiry)
	return registry.sorted()
}
