package main

import (
	"crypto/tls"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers"
	"github.com/kick-dev/kick/controllers/restarts"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/telemetry"
)

// cacheSyncTimeout lets the controllers wait for their caches practically forever. The log names a missing permission or kind, and a
// restart of the manager would fix neither.
const cacheSyncTimeout = 10 * 365 * 24 * time.Hour

// leaseDuration is how long a standby replica waits for the leader to renew the Lease.
const leaseDuration = 15 * time.Second

// renewDeadline is how long the leader tries to renew the Lease before it gives up.
const renewDeadline = 10 * time.Second

func (o *options) leaderLease() client.ObjectKey {
	return client.ObjectKey{Namespace: o.namespace, Name: v1alpha1.LeaderLease}
}

func managerOptions(o options, sources *source.Cache) ctrl.Options {
	return ctrl.Options{
		Scheme:     controllers.NewScheme(),
		Cache:      cacheOptions(o, sources),
		Controller: ctrlconfig.Controller{CacheSyncTimeout: cacheSyncTimeout},
		Client: client.Options{Cache: &client.CacheOptions{
			// Sources are cached as metadata only, and KICK reads ledgers from the API server.
			DisableFor: append(source.Objects(), &v1alpha1.KickLedger{}),
		}},
		LeaderElection:                o.leaderElect,
		LeaderElectionID:              v1alpha1.LeaderLease,
		LeaderElectionNamespace:       o.namespace,
		LeaderElectionReleaseOnCancel: true,
		LeaseDuration:                 new(leaseDuration),
		RenewDeadline:                 new(renewDeadline),
		HealthProbeBindAddress:        "0", // readiness.Probes answers them, even before the manager exists.
		PprofBindAddress:              o.pprofAddress,
		Metrics:                       metricsOptions(o),
		WebhookServer:                 webhook.NewServer(webhook.Options{Port: o.webhookPort, CertDir: o.webhookCertDir}),
	}
}

// cacheOptions keep memory proportional to the number of objects and not to their size. Nothing outside of the cached
// namespaces is listed or watched.
func cacheOptions(o options, sources *source.Cache) cache.Options {
	shared := true // KICK never modifies an object from the cache.
	byObject := map[client.Object]cache.ByObject{
		&v1alpha1.KickRequest{}: {Transform: restarts.SlimRequest, UnsafeDisableDeepCopy: &shared},
	}
	for _, object := range workload.Objects() {
		byObject[object] = cache.ByObject{Transform: workload.Slim, UnsafeDisableDeepCopy: &shared}
	}
	for _, kind := range source.Kinds() {
		cached := cache.ByObject{Transform: source.Slim, UnsafeDisableDeepCopy: &shared}
		if kind == v1alpha1.Secret && !o.followSecrets { // KICK still watches the key of the fingerprints.
			cached.Namespaces = map[string]cache.Config{o.namespace: {}}
		}
		byObject[source.Metadata(kind)] = cached
	}
	byObject[ledger.Metadata()] = cache.ByObject{
		Namespaces: map[string]cache.Config{o.namespace: {}}, Transform: source.Slim, UnsafeDisableDeepCopy: &shared,
	}
	only := map[string]cache.Config{}
	for _, namespace := range cachedNamespaces(o) {
		only[namespace] = cache.Config{}
	}
	return cache.Options{
		DefaultTransform:  facts.WithPolicyParsing(cache.TransformStripManagedFields()),
		DefaultNamespaces: only,
		ByObject:          byObject,
		NewInformer:       sources.NewInformer,
	}
}

func metricsOptions(o options) metricsserver.Options {
	served := metricsserver.Options{
		BindAddress: o.metricsAddress, SecureServing: true, HandlerOpts: []func(*promhttp.HandlerOpts){continueOnError},
		TLSOpts: []func(*tls.Config){telemetry.UseSelfSignedCertificate},
	}
	if o.metricsAuth {
		served.FilterProvider = telemetry.MetricsAuthFilter
	}
	return served
}

// continueOnError serves the other metrics when one collector fails. A replica that cannot list requests then still reports its
// errors and whether it is the leader.
func continueOnError(served *promhttp.HandlerOpts) { served.ErrorHandling = promhttp.ContinueOnError }
