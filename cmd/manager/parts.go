package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/kick-dev/kick/controllers"
	"github.com/kick-dev/kick/internal/cluster/certificate"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/watching"
	"github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/webhooks"
)

// parts holds the components of a replica.
type parts struct {
	options options
	config  *rest.Config
	sources *source.Cache
	clock   *servertime.Clock
	watches *watching.Watches
	traces  *report.Traces
	// server requests non-resource paths such as /readyz. kinds maps the kinds that the API server serves.
	server rest.Interface
	kinds  meta.RESTMapper
	// mgr and ready are set once the API server has answered.
	mgr   ctrl.Manager
	ready readiness
	// keeper is nil unless the manager makes its own certificate.
	keeper *certificate.Keeper
}

// newParts sets up the clients. It sends no request.
func newParts(o options, traces *report.Traces) (*parts, error) {
	config, err := ctrl.GetConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	p := &parts{
		options: o, config: config, sources: &source.Cache{}, clock: servertime.New(localClock()), watches: watching.New(clock.RealClock{}),
		traces: traces, ready: readiness{},
	}
	config.QPS, config.Burst = float32(o.kubeAPIQPS), o.kubeAPIBurst
	config.UserAgent = "kick/" + version
	config.Wrap(p.clock.Wrap)
	config.Wrap(p.watches.Wrap)
	connections, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("set up the connection to the API server: %w", err)
	}
	if p.kinds, err = apiutil.NewDynamicRESTMapper(config, connections); err != nil {
		return nil, fmt.Errorf("set up the discovery of kinds: %w", err)
	}
	answers, err := discovery.NewDiscoveryClientForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("set up the clock: %w", err)
	}
	p.server = answers.RESTClient()
	// Every authenticated user may read the version, and the response has a Date header.
	p.clock.AskWith(func(ctx context.Context) error { return p.server.Get().AbsPath("/version").Do(ctx).Error() })
	return p, nil
}

// ask checks that the API server is ready, and discovers the kinds that the manager needs. A server that has just started refuses
// requests that it permits a moment later.
func (p *parts) ask(ctx context.Context) error {
	short, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if err := p.server.Get().AbsPath("/readyz").MaxRetries(0).Do(short).Error(); unanswered(err) {
		if _, answered := errors.AsType[*apierrors.StatusError](err); answered { // The answer lists every check, which is too long to log.
			return apierrors.NewServiceUnavailable("it is not ready yet")
		}
		return err
	}
	for object := range cacheOptions(nil, p.sources).ByObject {
		if _, err := apiutil.IsObjectNamespaced(object, newScheme(), p.kinds); err != nil {
			return fmt.Errorf("ask the API server for its kinds: %w", err)
		}
	}
	return nil
}

// assemble creates the manager and adds the controllers and the webhooks.
func (p *parts) assemble() error {
	settings := managerOptions(p.options, p.sources)
	settings.MapperProvider = func(*rest.Config, *http.Client) (meta.RESTMapper, error) { return p.kinds, nil }
	err := p.serveSelfSigned(&settings)
	if err != nil {
		return fmt.Errorf("set up the certificate: %w", err)
	}
	if p.mgr, err = ctrl.NewManager(p.config, settings); err != nil {
		return fmt.Errorf("set up the manager: %w", err)
	}
	if err := report.RegisterBuild(metrics.Registry, version); err != nil {
		return fmt.Errorf("register the version: %w", err)
	}
	if err := report.RegisterLeader(metrics.Registry, p.mgr.Elected()); err != nil {
		return fmt.Errorf("register the leader: %w", err)
	}
	if err := p.addControllers(); err != nil {
		return fmt.Errorf("set up the controllers: %w", err)
	}
	p.ready.add("caches", cachesSynced(p.mgr))
	p.ready.add("watches", p.watches.Check)
	if !p.options.webhook {
		return nil
	}
	return p.addWebhooks()
}

func (p *parts) addControllers() error {
	o := p.options
	return controllers.SetupWithManager(p.mgr, controllers.Options{
		Namespace:             o.namespace,
		WatchNamespaces:       cachedNamespaces(o),
		Sources:               p.sources.Reader(p.mgr.GetCache()),
		RequestTTL:            o.requestTTL,
		HistoryTTL:            o.historyTTL,
		Workers:               o.workers,
		MaxConcurrentRestarts: o.maxConcurrent,
		OverrideUnchecked:     !o.webhook,
		GitOps:                o.gitOps.reader(o.watchNamespaces),
		Notifying:             o.notifications.permitted(),
		Traces:                p.traces,
		Clock:                 p.clock,
	})
}

// addWebhooks adds the admission webhooks and their readiness checks.
func (p *parts) addWebhooks() error {
	o := p.options
	err := webhooks.SetupWithManager(p.mgr, webhooks.Options{
		Namespace:       o.namespace,
		WatchNamespaces: cachedNamespaces(o),
		ServiceAccount:  o.serviceAccount,
		Exempt:          o.exempt,
		Clock:           p.clock,
		Sight:           func() error { return p.watches.Check(nil) },
	})
	if err != nil {
		return fmt.Errorf("set up the webhooks: %w", err)
	}
	expiry := certificateExpiry(o.webhookCertDir)
	if p.keeper != nil {
		expiry = p.keeper.Expiry
		if err := p.mgr.Add(p.keeper); err != nil {
			return fmt.Errorf("add the keeper of the certificate: %w", err)
		}
	}
	if err := report.RegisterCertificate(metrics.Registry, expiry); err != nil {
		return fmt.Errorf("register the webhook's certificate: %w", err)
	}
	p.ready.add("webhook", newServing(o, clock.RealClock{}).check)
	if o.webhookConfiguration != "" {
		p.ready.add("trust", newTrust(p.mgr.GetAPIReader(), o).check)
	}
	return nil
}

// watched describes the watched namespaces for the log.
func watched(o options) string {
	if len(o.watchNamespaces) == 0 {
		return "all namespaces"
	}
	return strings.Join(o.watchNamespaces, ",")
}

// cachedNamespaces returns the namespaces to cache, or nil for all. They include KICK's own, so that the status of a policy there can
// report that it manages nothing.
func cachedNamespaces(o options) []string {
	if len(o.watchNamespaces) == 0 {
		return nil
	}
	return append(slices.Clone(o.watchNamespaces), o.namespace)
}
