// Package telemetry sets up the manager's log, its trace exporter and the authorization of its metrics endpoint. Package report defines
// the traces and metrics.
package telemetry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"
	"time"

	"github.com/go-logr/logr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.41.0"
	"golang.org/x/time/rate"

	"github.com/kick-dev/kick/internal/report"
)

const (
	// FlushTimeout limits the time for sending the remaining traces at shutdown.
	FlushTimeout = 3 * time.Second
	// dropLogInterval is the time between two log lines about dropped traces.
	dropLogInterval = 10 * time.Minute
)

// defaultPorts are by scheme. Hosted collectors take TLS on 443, and 4317 is the standard port of OTLP over gRPC.
var defaultPorts = map[string]string{"http": "4317", "https": "443"}

// ParseCollector reads the URL of a collector, nil for none.
func ParseCollector(text string) (*url.URL, error) {
	if text == "" {
		return nil, nil
	}
	endpoint, err := url.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%w; write a URL such as http://collector.observability:4317", err)
	}
	switch {
	case endpoint.Scheme != "http" && endpoint.Scheme != "https":
		return nil, errors.New("the URL must start with http:// or, for TLS, https://")
	case endpoint.Hostname() == "":
		return nil, errors.New("the URL has no host; write a URL such as http://collector.observability:4317")
	case endpoint.User != nil:
		return nil, errors.New("the URL contains a user name; put credentials into the environment variable OTEL_EXPORTER_OTLP_HEADERS")
	case endpoint.Path != "" && endpoint.Path != "/", endpoint.RawQuery != "", endpoint.Fragment != "":
		return nil, errors.New("the URL has a path, query or fragment, which OTLP over gRPC does not use; write only the scheme, host " +
			"and port")
	}
	port := cmp.Or(endpoint.Port(), defaultPorts[endpoint.Scheme])
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
		return nil, fmt.Errorf("%s is not a port; write a number from 1 to 65535", port)
	}
	return &url.URL{Scheme: endpoint.Scheme, Host: net.JoinHostPort(endpoint.Hostname(), port)}, nil
}

// ExportTraces returns the recorder of traces and a function that sends the remaining traces. Without an endpoint both do nothing.
// Recording never blocks: the SDK drops traces that it cannot send. The SDK reads its other settings from the environment.
func ExportTraces(endpoint *url.URL, namespace, version string, log logr.Logger) (*report.Traces, func(timeout time.Duration), error) {
	if endpoint == nil {
		return nil, func(time.Duration) {}, nil
	}
	log = log.WithName("traces").WithValues("endpoint", endpoint.String())
	otel.SetLogger(logr.New(redactingSink{log.WithName("sdk").GetSink()}))
	otel.SetErrorHandler(otel.ErrorHandlerFunc(logDrops(log)))
	ctx := context.Background()
	process, err := processResource(ctx, namespace, version)
	if err != nil {
		return nil, nil, fmt.Errorf("read OTEL_RESOURCE_ATTRIBUTES and OTEL_SERVICE_NAME: %w", err)
	}
	exporter, err := otlptracegrpc.New(ctx, otlptracegrpc.WithEndpointURL(endpoint.String())) // Connects when there is something to send.
	if err != nil {
		return nil, nil, err
	}
	provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter), sdktrace.WithResource(process))
	return report.NewTraces(provider), func(timeout time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Info("the last traces were not sent", "reason", err.Error())
		}
	}, nil
}

// logDrops logs dropped traces at most once per dropLogInterval.
func logDrops(log logr.Logger) func(error) {
	sometimes := &rate.Sometimes{Interval: dropLogInterval}
	return func(err error) {
		sometimes.Do(func() {
			log.Error(err, "traces were dropped; further drops are not logged for a while")
		})
	}
}

// redactingSink drops the values from the SDK's error logs. They come from malformed environment variables and may hold credentials.
type redactingSink struct{ logr.LogSink }

// Error implements logr.LogSink.
func (w redactingSink) Error(err error, message string, _ ...any) { w.LogSink.Error(err, message) }

// processResource returns the attributes of this process. Environment variables override them.
func processResource(ctx context.Context, namespace, version string) (*resource.Resource, error) {
	attributes := []attribute.KeyValue{
		semconv.ServiceName("kick"), semconv.ServiceVersion(version), semconv.K8SNamespaceName(namespace),
	}
	if pod := os.Getenv("POD_NAME"); pod != "" {
		attributes = append(attributes, semconv.ServiceInstanceID(pod), semconv.K8SPodName(pod))
	}
	return resource.New(ctx, resource.WithTelemetrySDK(), resource.WithAttributes(attributes...), resource.WithFromEnv())
}
