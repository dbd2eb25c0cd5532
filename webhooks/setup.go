// Package webhooks holds the admission webhooks. They validate with the core's own parsers, so the core can parse every admitted object.
// They run on every replica, write only events, and never import the controllers.
package webhooks

import (
	"context"
	"net/http"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/report"
)

// Options configures the webhooks.
type Options struct {
	// Namespace is KICK's own namespace, which no policy manages.
	Namespace string
	// WatchNamespaces are the namespaces whose objects are cached; nil stands for all.
	WatchNamespaces []string
	// WithoutSecrets is true if KICK has no permission on Secrets outside its own namespace.
	WithoutSecrets bool
	// Workloads serves the workloads from the cache of the manager.
	Workloads workload.Store
	// ServiceAccount is the name of KICK's service account in that namespace. If it is empty, the webhooks treat no user as KICK.
	ServiceAccount string
	// Exempt lists the users and groups that may restart managed workloads directly.
	Exempt Exemptions
	// Clock tells the time of the API server.
	Clock Clock
	// LeaderElection is true if the replicas elect a leader.
	LeaderElection bool
	// CheckWatches returns an error while a watch that covers a namespace is missing. The webhook denies no restart there during that time.
	CheckWatches func(namespace string) error
}

// Clock tells the time.
type Clock interface {
	Now() time.Time
}

// account is the user name of KICK's service account, empty if it is not known.
func (o Options) account() string {
	if o.ServiceAccount == "" {
		return ""
	}
	return "system:serviceaccount:" + o.Namespace + ":" + o.ServiceAccount
}

// SetupWithManager adds the webhooks to the manager's webhook server.
func SetupWithManager(mgr ctrl.Manager, options Options) {
	counts := report.NewAdmission(metrics.Registry)
	live := &noMatchCachingReader{Reader: mgr.GetAPIReader(), clock: clock.RealClock{}}
	workloads := &workload.Client{Cache: options.Workloads, Live: live}
	resolver := &facts.Resolver{
		Cache: mgr.GetCache(), Workloads: workloads, WithoutSecrets: options.WithoutSecrets,
		OwnNamespace: options.Namespace, WatchedNamespaces: options.WatchNamespaces,
	}
	ledgerReader := ledger.LiveReader{Live: mgr.GetAPIReader(), Namespace: options.Namespace}
	restarts := &guard{
		decoder: admission.NewDecoder(mgr.GetScheme()), resolver: resolver, ledger: ledgerReader, clock: options.Clock,
		account: options.account(), exempt: options.Exempt,
	}
	denials := newDenialRecorder(mgr.GetEventRecorder("kick"), options.Clock)
	for _, hook := range []struct {
		name, path string
		handler    admission.Handler
	}{
		{registration.KickPolicy, kickPolicyPath, policyHandler(mgr.GetScheme(), resolver, options.Clock, mgr.GetClient())},
		{registration.KickRequest, kickRequestPath, admission.WithValidator(mgr.GetScheme(), &kickRequestValidator{
			workloads: workloads, reviews: mgr.GetClient(), clock: options.Clock, account: options.account(),
		})},
		{registration.Guard, guardPath, failurePolicyHandler{
			checkWatches: options.CheckWatches, next: ofStoredWorkload(workloads, restarts), onDenied: denials.record,
		}},
		{registration.Redirect, redirectPath, failurePolicyHandler{
			checkWatches: options.CheckWatches, next: ofStoredWorkload(workloads, &redirector{guard: restarts}),
		}},
		{registration.Sources, sourcesPath, &sourceStateHandler{
			resolver: resolver, ledger: ledgerReader, health: newHealthReader(live, options),
		}},
	} {
		var served http.Handler = &admission.Webhook{Handler: withMetrics(hook.name, hook.handler, counts)}
		if _, failsOpen := hook.handler.(failurePolicyHandler); failsOpen {
			served = withResponseWriter(served)
		}
		mgr.GetWebhookServer().Register(hook.path, served)
	}
}

// withMetrics records the result and the duration of each response of a webhook, and logs the failures.
func withMetrics(webhook string, next admission.Handler, counts *report.Admission) admission.HandlerFunc {
	counts.InitWebhook(webhook)
	return func(ctx context.Context, request admission.Request) admission.Response {
		begin := time.Now()
		response := next.Handle(ctx, request)
		result := admissionResultOf(response)
		counts.RecordResponse(webhook, result, time.Since(begin))
		if result == report.AdmissionFailed && response.Result != nil {
			ctrl.LoggerFrom(ctx).Error(nil, "cannot check an admission request", "webhook", webhook, "reason", response.Result.Message)
		}
		return response
	}
}

func admissionResultOf(response admission.Response) report.AdmissionResult {
	switch {
	case response.Allowed && len(response.Warnings) > 0:
		return report.AdmissionWarned
	case response.Allowed:
		return report.AdmissionAllowed
	case response.Result != nil && isDenial(response.Result.Code):
		return report.AdmissionDenied
	default:
		return report.AdmissionFailed
	}
}

// isDenial reports whether the code means that a webhook checked the object and denied it.
func isDenial(code int32) bool {
	return code == http.StatusForbidden || code == http.StatusUnprocessableEntity
}
