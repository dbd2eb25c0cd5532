package main

import (
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func metricsOptions(o options) metricsserver.Options {
	served := metricsserver.Options{
		BindAddress: o.metricsAddress, SecureServing: true, HandlerOpts: []func(*promhttp.HandlerOpts){servePartly},
	}
	if o.metricsAuth {
		served.FilterProvider = filters.WithAuthenticationAndAuthorization
	}
	return served
}

// servePartly serves the other metrics when one collector fails. A replica that cannot list requests then still reports its
// errors and whether it leads.
func servePartly(served *promhttp.HandlerOpts) { served.ErrorHandling = promhttp.ContinueOnError }
