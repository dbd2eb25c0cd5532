package main

import (
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/restarts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// firstLists is how long the controllers wait for the first lists of what they watch: for as long as it takes. What is in
// the way, a right or a kind that is missing, is in the log, and to end and start again would not help.
const firstLists = 10 * 365 * 24 * time.Hour

func managerOptions(o options, sources *source.Cache) ctrl.Options {
	return ctrl.Options{
		Scheme:     newScheme(),
		Cache:      cacheOptions(cachedNamespaces(o), sources),
		Controller: ctrlconfig.Controller{CacheSyncTimeout: firstLists},
		Client: client.Options{Cache: &client.CacheOptions{
			// Sources are cached as metadata only, and ledgers not at all.
			DisableFor: append(source.Objects(), &v1alpha1.KickLedger{}),
		}},
		LeaderElection:                o.leaderElect,
		LeaderElectionID:              "kick",
		LeaderElectionNamespace:       o.namespace,
		LeaderElectionReleaseOnCancel: true,
		HealthProbeBindAddress:        "0", // Probes are answered before there is a manager.
		PprofBindAddress:              o.pprofAddress,
		Metrics:                       metricsOptions(o),
		WebhookServer:                 webhook.NewServer(webhook.Options{Port: o.webhookPort, CertDir: o.webhookCertDir}),
	}
}

func newScheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			panic(err) // Only two types under one name can bring this about.
		}
	}
	return scheme
}

// cacheOptions keep memory proportional to the number of objects and not to their size. Nothing outside of the given
// namespaces is listed or watched; nil stands for all.
func cacheOptions(namespaces []string, sources *source.Cache) cache.Options {
	shared := true // What is read from the cache is never modified.
	byObject := map[client.Object]cache.ByObject{
		&v1alpha1.KickRequest{}: {Transform: restarts.SlimRequest, UnsafeDisableDeepCopy: &shared},
	}
	for _, object := range workload.Objects() {
		byObject[object] = cache.ByObject{Transform: workload.Slim, UnsafeDisableDeepCopy: &shared}
	}
	for _, object := range source.Objects() {
		byObject[object] = cache.ByObject{Transform: source.Slim, UnsafeDisableDeepCopy: &shared}
	}
	only := map[string]cache.Config{}
	for _, namespace := range namespaces {
		only[namespace] = cache.Config{}
	}
	return cache.Options{
		DefaultTransform:  cache.TransformStripManagedFields(),
		DefaultNamespaces: only,
		ByObject:          byObject,
		NewInformer:       sources.NewInformer,
	}
}
