package main

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/internal/report"
)

// The integration tests cover reviews that the API server answers.
func TestMetricsAreRefusedWhenTheTokenReviewFails(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no right to review tokens", http.StatusForbidden)
	}))
	defer server.Close()
	filter, err := metricsOptions(options{metricsAuth: true}).FilterProvider(&rest.Config{Host: server.URL}, server.Client())
	if err != nil {
		t.Fatal(err)
	}
	guarded, err := filter(logr.Discard(), http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the metrics were served")
	}))
	if err != nil {
		t.Fatal(err)
	}
	request := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	request.Header.Set("Authorization", "Bearer token")
	answer := httptest.NewRecorder()
	guarded.ServeHTTP(answer, request)
	if answer.Code != http.StatusInternalServerError {
		t.Errorf("the answer is %d, want %d", answer.Code, http.StatusInternalServerError)
	}
}

func TestMetricsAreServedWhileRequestsCannotBeListed(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	report.NewMetrics(registry)
	report.RegisterCensus(registry, func() (report.Census, error) {
		return report.Census{}, errors.New("the caches are not synced")
	})
	served := promhttp.HandlerOpts{}
	for _, set := range metricsOptions(options{}).HandlerOpts {
		set(&served)
	}
	answer := httptest.NewRecorder()
	promhttp.HandlerFor(registry, served).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if answer.Code != http.StatusOK || !strings.Contains(answer.Body.String(), "kick_source_reads_total") {
		t.Errorf("the answer is %d: %s", answer.Code, answer.Body)
	}
}
