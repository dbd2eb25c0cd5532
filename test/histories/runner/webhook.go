package runner

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/recorder"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
	"github.com/kick-dev/kick/webhooks"
)

// Patch passes a dry run to the real webhook, which answers while a manager runs.
func (p pluginClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	if !slices.Contains(options, client.PatchOption(client.DryRunAll)) {
		panic("the plugin writes " + object.GetName())
	}
	if len(p.c.Managers) == 0 {
		return apierrors.NewInternalError(errStopped)
	}
	response := p.c.sourcesWebhook().Handle(ctx, admission.Request{
		Namespace: object.GetNamespace(), Object: runtime.RawExtension{Raw: must.Value(patch.Data(object))}})
	if !response.Allowed {
		return apierrors.NewInternalError(errors.New(response.Result.Message))
	}
	changes := must.JSON(response.Patches)
	simulator.CopyInto(object, must.Value(apply(client.RawPatch(types.JSONPatchType, changes), changes, object)))
	return nil
}

// setUpSourcesWebhook wires the webhooks as the manager does. The webhook for sources reads no cache, so one serves for all managers.
func (c *Cluster) setUpSourcesWebhook() admission.Handler {
	metrics.Registry = prometheus.NewRegistry() // The metrics of the last history are still registered.
	server := webhookServer{handlers: map[string]http.Handler{}}
	webhooks.SetupWithManager(webhookHost{c: c, server: server}, webhooks.Options{
		Namespace: simulator.KickNamespace, Workloads: workloadCache{c.Objects}, WithoutSecrets: c.withoutSecrets,
	})
	return server.handlers["/tell-sources"].(*admission.Webhook).Handler
}

var scheme = connection.Scheme()

// webhookHost is what the webhooks need of controller-runtime's manager.
type webhookHost struct {
	ctrl.Manager
	c      *Cluster
	server webhookServer
}

func (h webhookHost) GetAPIReader() client.Reader                  { return pluginClient{c: h.c} }
func (webhookHost) GetEventRecorder(string) recorder.EventRecorder { return nil }
func (h webhookHost) GetWebhookServer() webhook.Server             { return h.server }
func (webhookHost) GetScheme() *runtime.Scheme                     { return scheme }
func (webhookHost) GetCache() cache.Cache                          { return nil }
func (webhookHost) GetClient() client.Client                       { return nil }

// webhookServer keeps the handlers by their paths.
type webhookServer struct {
	webhook.Server
	handlers map[string]http.Handler
}

func (s webhookServer) Register(path string, handler http.Handler) { s.handlers[path] = handler }
