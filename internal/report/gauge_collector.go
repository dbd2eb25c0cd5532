package report

import "github.com/prometheus/client_golang/prometheus"

// gaugeCollector is a collector of gauges that are read at each scrape.
type gaugeCollector struct {
	prometheus.CollectorFunc
	descriptions []*prometheus.Desc
}

// gauge declares a gauge, and returns the function that makes its samples.
func (s *gaugeCollector) gauge(name, help string, labels ...string) func(value float64, labels ...string) prometheus.Metric {
	description := prometheus.NewDesc(name, help, labels, nil)
	s.descriptions = append(s.descriptions, description)
	return func(value float64, labels ...string) prometheus.Metric {
		return prometheus.MustNewConstMetric(description, prometheus.GaugeValue, value, labels...)
	}
}

// Describe implements prometheus.Collector. CollectorFunc.Describe would collect the gauges, which cannot be read yet at registration.
func (s *gaugeCollector) Describe(descriptions chan<- *prometheus.Desc) {
	for _, description := range s.descriptions {
		descriptions <- description
	}
}
