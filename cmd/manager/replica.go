package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers"
	"github.com/kick-dev/kick/internal/cluster/apiserver"
	"github.com/kick-dev/kick/internal/cluster/certificate"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/watchhealth"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/process"
	"github.com/kick-dev/kick/internal/readiness"
	"github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/webhooks"
)

// replica holds the components of one manager process.
type replica struct {
	options   options
	config    *rest.Config
	sources   *source.Cache
	workloads workload.Cache
	clock     *servertime.Clock
	watches   *watchhealth.Tracker
	traces    *report.Traces
	// restClient requests non-resource paths such as /readyz.
	restClient rest.Interface
	restMapper meta.RESTMapper
	// mgr and ready are set once the API server has answered.
	mgr   ctrl.Manager
	ready readiness.Checks
	// certificates is nil unless the manager makes its own certificate.
	certificates *certificate.Rotator
}

// newReplica sets up the clients. It sends no request.
func newReplica(o options, traces *report.Traces) (*replica, error) {
	config, err := ctrl.GetConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	r := &replica{
		options: o, config: config, sources: &source.Cache{}, traces: traces, ready: readiness.Checks{},
		clock: servertime.New(process.LocalClock()), watches: watchhealth.New(clock.RealClock{}, o.watchNamespaces...),
	}
	config.QPS = float32(o.kubeAPIQPS)
	config.Burst = o.kubeAPIBurst
	config.UserAgent = "kick/" + version
	config.Wrap(r.clock.Wrap)
	config.Wrap(r.watches.Wrap)
	config.Wrap(apiserver.NewFence(o.leaderLease(), leaseDuration, renewDeadline, clock.RealClock{}).Wrap)
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("set up the connection to the API server: %w", err)
	}
	if r.restMapper, err = apiutil.NewDynamicRESTMapper(config, httpClient); err != nil {
		return nil, fmt.Errorf("set up the discovery of kinds: %w", err)
	}
	discoveryClient, err := discovery.NewDiscoveryClientForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("set up the clock: %w", err)
	}
	r.restClient = discoveryClient.RESTClient()
	// Every authenticated user may read the version, and the response has a Date header.
	r.clock.SetProbe(func(ctx context.Context) error { return r.restClient.Get().AbsPath("/version").Do(ctx).Error() })
	return r, nil
}

// discover checks that the API server is ready, and discovers the kinds that the manager needs.
func (r *replica) discover(ctx context.Context) error {
	if err := apiserver.Unavailable(ctx, r.restClient); err != nil {
		return err
	}
	for object := range cacheOptions(r.options, r.sources).ByObject {
		if _, err := apiutil.IsObjectNamespaced(object, controllers.NewScheme(), r.restMapper); err != nil {
			return fmt.Errorf("ask the API server for its kinds: %w", err)
		}
	}
	return nil
}

// setUpManager creates the manager and adds the controllers and the webhooks.
func (r *replica) setUpManager() error {
	settings := managerOptions(r.options, r.sources)
	settings.MapperProvider = func(*rest.Config, *http.Client) (meta.RESTMapper, error) { return r.restMapper, nil }
	settings.Cache.NewInformer = withPagination(r.withTracking(r.workloads.WrapNewInformer(settings.Cache.NewInformer)))
	err := r.serveSelfSigned(&settings)
	if err != nil {
		return fmt.Errorf("set up the certificate: %w", err)
	}
	if r.mgr, err = ctrl.NewManager(r.config, settings); err != nil {
		return fmt.Errorf("set up the manager: %w", err)
	}
	for _, object := range r.watchedFromTheStart() {
		if _, err := r.mgr.GetCache().GetInformer(context.Background(), object); err != nil {
			return fmt.Errorf("set up the cache of %T: %w", object, err)
		}
	}
	report.RegisterBuild(metrics.Registry, version)
	report.RegisterLeader(metrics.Registry, r.mgr.Elected())
	if err := r.addControllers(); err != nil {
		return fmt.Errorf("set up the controllers: %w", err)
	}
	if r.options.leaderElect {
		if err := r.mgr.Add(&apiserver.RestoreDetector{Live: r.mgr.GetAPIReader(), Lease: r.options.leaderLease()}); err != nil {
			return fmt.Errorf("set up the check for a restore of etcd: %w", err)
		}
	}
	r.ready.Add("caches", readiness.CachesSynced(r.mgr.GetCache()))
	r.ready.Add("watches", func(*http.Request) error { return r.watches.Check(metav1.NamespaceAll) })
	if !r.options.webhook {
		return nil
	}
	return r.addWebhooks()
}

// withTracking keeps a namespace that KICK may not read from delaying the start of the manager.
func (r *replica) withTracking(next workload.NewInformer) workload.NewInformer {
	return func(lists cache.ListerWatcher, example runtime.Object, resync time.Duration, indexes cache.Indexers) cache.SharedIndexInformer {
		return r.watches.NewInformer(lists, func(tracked cache.ListerWatcher) cache.SharedIndexInformer {
			return next(tracked, example, resync, indexes)
		})
	}
}

// watchedFromTheStart returns the kinds that every replica watches. The webhooks read the workloads. Some controllers read requests without
// watching them, and have to know beforehand in which namespaces that list is forbidden.
func (r *replica) watchedFromTheStart() []client.Object {
	if len(r.options.watchNamespaces) == 0 {
		return workload.Objects()
	}
	return append(workload.Objects(), &v1alpha1.KickRequest{})
}

// defaultInstallation is the name of the usual installation. Only --webhook-configuration tells the manager another name.
const defaultInstallation = "kick"

func (r *replica) addControllers() error {
	o := r.options
	return controllers.SetupWithManager(r.mgr, controllers.Options{
		Installation:          cmp.Or(o.webhookConfiguration, defaultInstallation),
		Namespace:             o.namespace,
		WatchNamespaces:       cachedNamespaces(o),
		WithoutSecrets:        !o.followSecrets,
		Sources:               r.sources.Reader(r.mgr.GetCache()),
		Workloads:             &r.workloads,
		RequestTTL:            o.requestTTL,
		HistoryTTL:            o.historyTTL,
		Workers:               o.workers,
		MaxConcurrentRestarts: o.maxConcurrent,
		OverrideUnchecked:     !o.webhook,
		GitOps:                o.gitOps,
		Notifications:         o.notifications,
		Traces:                r.traces,
		Clock:                 r.clock,
		Watches:               r.watches,
		CheckWebhooks:         r.webhookCheck(),
	})
}

// webhookCheck returns the check that the API server can call the webhooks, nil without webhooks.
func (r *replica) webhookCheck() func(context.Context) error {
	o := r.options
	if !o.webhook {
		return nil
	}
	pinger := &health.Pinger{Writer: r.mgr.GetClient(), Namespace: o.namespace}
	return func(ctx context.Context) error {
		if o.webhookConfiguration != "" {
			if err := r.webhookTrust().Verify(ctx); err != nil {
				return err
			}
		}
		return pinger.Check(ctx)
	}
}

func (r *replica) webhookTrust() *readiness.WebhookTrust {
	return &readiness.WebhookTrust{Live: r.mgr.GetAPIReader(), Configuration: r.options.webhookConfiguration, Port: r.options.webhookPort}
}

// addWebhooks adds the admission webhooks and their readiness checks.
func (r *replica) addWebhooks() error {
	o := r.options
	webhooks.SetupWithManager(r.mgr, webhooks.Options{
		Namespace:       o.namespace,
		WatchNamespaces: cachedNamespaces(o),
		WithoutSecrets:  !o.followSecrets,
		Workloads:       &r.workloads,
		ServiceAccount:  o.serviceAccount,
		Exempt:          o.exempt,
		Clock:           r.clock,
		LeaderElection:  o.leaderElect,
		CheckWatches:    r.watches.Check,
	})
	expiry := certificate.ExpiryIn(o.webhookCertDir)
	if r.certificates != nil {
		expiry = r.certificates.Expiry
		if err := r.mgr.Add(r.certificates); err != nil {
			return fmt.Errorf("set up the renewal of the webhook certificate: %w", err)
		}
	}
	report.RegisterCertificate(metrics.Registry, expiry)
	r.ready.Add("webhook", readiness.WebhookServing{Port: o.webhookPort, CertDir: o.webhookCertDir, Clock: clock.RealClock{}}.Check)
	if o.webhookConfiguration != "" {
		r.ready.Add("trust", r.webhookTrust().Check)
	}
	return nil
}

// cachedNamespaces returns the namespaces to cache, or nil for all. They include KICK's own, so that the status of a policy there can
// report that it manages nothing.
func cachedNamespaces(o options) []string {
	if len(o.watchNamespaces) == 0 {
		return nil
	}
	return append(slices.Clone(o.watchNamespaces), o.namespace)
}

// serveSelfSigned makes the webhook server use the self-signed certificate that the manager creates and renews. The certificate stays in
// memory: a mounted Secret lags by a minute, and an emptyDir blocks `kubectl drain`. The chart's selfsigned.yaml grants the permissions for
// this. They have no RBAC markers, because other installations must not get them.
func (r *replica) serveSelfSigned(settings *ctrl.Options) error {
	o := r.options
	if o.webhookCertSecret == "" {
		return nil
	}
	live, err := client.New(r.config, client.Options{Scheme: settings.Scheme, Mapper: r.restMapper})
	if err != nil {
		return err
	}
	r.certificates = &certificate.Rotator{
		Client:            live,
		Secret:            client.ObjectKey{Namespace: o.namespace, Name: o.webhookCertSecret},
		WebhookConfigName: o.webhookConfiguration,
		Host:              o.webhookService + "." + o.namespace + ".svc",
		Now:               r.clock.Now,
		Log:               ctrl.Log.WithName("certificate"),
	}
	settings.WebhookServer = webhook.NewServer(webhook.Options{
		Port:    o.webhookPort,
		TLSOpts: []func(*tls.Config){func(config *tls.Config) { config.GetCertificate = r.certificates.GetCertificate }},
	})
	return nil
}
