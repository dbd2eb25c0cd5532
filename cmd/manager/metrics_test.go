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
	response := httptest.NewRecorder()
	guarded.ServeHTTP(response, request)
	if response.Code != http.StatusInternalServerError {
		t.Errorf("the status is %d, want %d", response.Code, http.StatusInternalServerError)
	}
}

func TestMetricsAreServedWhileRequestsCannotBeListed(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	report.NewMetrics(registry)
	report.RegisterStateCounts(registry, func() (report.StateCounts, error) {
		return report.StateCounts{}, errors.New("the caches are not synced")
	})
	served := promhttp.HandlerOpts{}
	for _, set := range metricsOptions(options{}).HandlerOpts {
		set(&served)
	}
	response := httptest.NewRecorder()
	promhttp.HandlerFor(registry, served).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if response.Code != http.StatusOK || !strings.Contains(response.Body.String(), "kick_source_reads_total") {
		t.Errorf("the status is %d: %s", response.Code, response.Body)
	}
}
