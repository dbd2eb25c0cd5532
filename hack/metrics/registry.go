package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// metric describes a metric, without its series.
type metric struct {
	name, kind, help string
	labels           []string
}

// recordingRegistry is a registry that only records the registered metrics.
type recordingRegistry struct {
	metrics []metric
	err     error
}

// Register implements prometheus.Registerer.
func (r *recordingRegistry) Register(collector prometheus.Collector) error {
	descriptions := make(chan *prometheus.Desc, 32)
	collector.Describe(descriptions)
	close(descriptions)
	kinds := kindsOf(collector)
	for description := range descriptions {
		m, err := parse(description.String())
		if err != nil {
			return err
		}
		m.kind = kinds[description.String()]
		if m.kind == "" {
			return fmt.Errorf("metric %s has no type that this program knows", m.name)
		}
		r.metrics = append(r.metrics, m)
	}
	return nil
}

// MustRegister implements prometheus.Registerer.
func (r *recordingRegistry) MustRegister(collectors ...prometheus.Collector) {
	for _, collector := range collectors {
		r.err = cmp.Or(r.err, r.Register(collector))
	}
}

// Unregister implements prometheus.Registerer.
func (r *recordingRegistry) Unregister(prometheus.Collector) bool { return false }

// sorted are all metrics by name.
func (r *recordingRegistry) sorted() ([]metric, error) {
	slices.SortFunc(r.metrics, func(a, b metric) int { return cmp.Compare(a.name, b.name) })
	return r.metrics, r.err
}

// kindsOf returns the type of each metric of a collector, by description. A vector has no series yet, so its Go type decides.
func kindsOf(collector prometheus.Collector) map[string]string {
	kinds := map[string]string{}
	var vector string
	switch collector.(type) {
	case *prometheus.CounterVec:
		vector = "counter"
	case *prometheus.HistogramVec:
		vector = "histogram"
	case *prometheus.GaugeVec:
		vector = "gauge"
	}
	if vector != "" {
		descriptions := make(chan *prometheus.Desc, 1)
		collector.Describe(descriptions)
		kinds[(<-descriptions).String()] = vector
		return kinds
	}
	collected := make(chan prometheus.Metric, 256)
	collector.Collect(collected)
	close(collected)
	for m := range collected {
		var written dto.Metric
		if err := m.Write(&written); err != nil {
			continue // It has no kind then, which is an error.
		}
		kinds[m.Desc().String()] = kindOf(&written)
	}
	return kinds
}

func kindOf(written *dto.Metric) string {
	switch {
	case written.Counter != nil:
		return "counter"
	case written.Gauge != nil:
		return "gauge"
	case written.Histogram != nil:
		return "histogram"
	default:
		return ""
	}
}

// descPattern parses the String of a description, which has no other accessor.
var descPattern = regexp.MustCompile(`^Desc\{fqName: ("(?:[^"\\]|\\.)*"), help: ("(?:[^"\\]|\\.)*"),` +
	`.* constLabels: \{(.*)\}, variableLabels: \{(.*)\}\}$`)

// constLabelPattern is a constant label with its value.
var constLabelPattern = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)

func parse(description string) (metric, error) {
	parts := descPattern.FindStringSubmatch(description)
	if parts == nil {
		return metric{}, fmt.Errorf("cannot read the description of a metric: %s", description)
	}
	name, err := strconv.Unquote(parts[1])
	if err != nil {
		return metric{}, err
	}
	help, err := strconv.Unquote(parts[2])
	if err != nil {
		return metric{}, err
	}
	m := metric{name: name, help: help}
	for _, label := range constLabelPattern.FindAllStringSubmatch(parts[3], -1) {
		m.labels = append(m.labels, label[1])
	}
	for label := range strings.SplitSeq(parts[4], ",") {
		if label != "" {
			m.labels = append(m.labels, label)
		}
	}
	return m, nil
}
