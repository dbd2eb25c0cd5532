package main

import (
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/validation"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/kick-dev/kick/controllers/notifications"
	"github.com/kick-dev/kick/internal/cluster/gitopsreader"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/webhooks"
)

// options holds the command line's settings.
type options struct {
	watchNamespaces      []string
	followSecrets        bool
	leaderElect          bool
	replicas             int
	requestTTL           time.Duration
	historyTTL           time.Duration
	workers              int
	maxConcurrent        int
	kubeAPIQPS           float64
	kubeAPIBurst         int
	metricsAddress       string
	metricsAuth          bool
	probeAddress         string
	pprofAddress         string
	webhook              bool
	webhookPort          int
	webhookCertDir       string
	webhookConfiguration string
	webhookCertSecret    string
	webhookService       string
	namespace            string
	serviceAccount       string
	exempt               webhooks.Exemptions
	gitOps               gitopsreader.Options
	notifications        notifications.Options
	collector            *url.URL
	showVersion          bool
	logging              zap.Options
}

// noMetrics is the address that turns the metrics endpoint off.
const noMetrics = "0"

func parseOptions(arguments []string) (options, error) {
	var o options
	flags := flag.NewFlagSet("manager", flag.ContinueOnError)
	o.bindController(flags)
	o.bindServers(flags)
	o.bindGitOps(flags)
	o.bindNotifications(flags)
	o.bindTraces(flags)
	o.bindGuard(flags)
	flags.BoolVar(&o.showVersion, "version", false, "Print the version and exit.")
	o.logging.BindFlags(flags)
	flags.Lookup("zap-devel").Usage = "Log for a console, at the level debug, with a stack trace for each error. " +
		"The default is JSON at the level info, with stack traces only for panics."
	if err := flags.Parse(arguments); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q: all settings are flags", flags.Arg(0))
	}
	o.defaultHistoryTTL(flags)
	o.gitOps.Namespaces = o.watchNamespaces
	return o, o.validate()
}

// defaultHistoryTTL lets a --request-ttl without --history-ttl apply to all requests.
func (o *options) defaultHistoryTTL(flags *flag.FlagSet) {
	given := map[string]bool{}
	flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if given["request-ttl"] && !given["history-ttl"] {
		o.historyTTL = 0
	}
}

// bindController binds the controllers' flags.
func (o *options) bindController(flags *flag.FlagSet) {
	flags.StringVar(&o.namespace, "namespace", os.Getenv("POD_NAMESPACE"),
		"KICK's own namespace, where it keeps its ledger; the default is the environment variable POD_NAMESPACE.")
	flags.Func("watch-namespaces",
		"Namespaces to work in, separated by commas. KICK then needs only Roles in these namespaces, in its own "+
			"and in Argo CD's. (default all namespaces)",
		setList(&o.watchNamespaces))
	flags.BoolVar(&o.followSecrets, "follow-secrets", true,
		"Restart workloads when their Secrets change. If false, KICK needs no permission on Secrets outside its own namespace.")
	flags.BoolVar(&o.leaderElect, "leader-elect", true,
		"Elect a leader among the replicas. Turn this off only if you run a single replica.")
	flags.IntVar(&o.replicas, "replicas", 1,
		"Number of replicas in the Deployment. With more than one, the manager refuses to start without --leader-elect.")
	flags.DurationVar(&o.requestTTL, "request-ttl", history.DefaultRequestTTL,
		"How long a KickRequest is kept after it ends. A failed request stays at least until its workload has rolled out with the change.")
	flags.DurationVar(&o.historyTTL, "history-ttl", history.DefaultTTL,
		"How long a KickRequest that has restarted its workload is kept after it ends, if that is longer than --request-ttl. "+
			"The default applies only if --request-ttl is not given.")
	flags.IntVar(&o.workers, "workers", 32,
		"How many Secrets and ConfigMaps, and how many workloads, KICK reconciles at the same time.")
	flags.IntVar(&o.maxConcurrent, "max-concurrent-restarts", gate.DefaultClusterLimit,
		"How many workloads of the cluster may be restarting at the same time; 0 sets no limit.")
	flags.Float64Var(&o.kubeAPIQPS, "kube-api-qps", 500,
		"Sustained requests per second to the API server, for each kind of object.")
	flags.IntVar(&o.kubeAPIBurst, "kube-api-burst", 1000,
		"Maximum burst of requests to the API server, for each kind of object.")
}

// bindServers binds the flags of the metrics, probe, profiling and webhook servers.
func (o *options) bindServers(flags *flag.FlagSet) {
	flags.StringVar(&o.metricsAddress, "metrics-bind-address", ":8443",
		"Address of the metrics endpoint, served over TLS; 0 turns it off.")
	flags.BoolVar(&o.metricsAuth, "metrics-auth", true,
		"Require a bearer token with permission to get /metrics. If false, every client that reaches the port can read the metrics.")
	flags.StringVar(&o.probeAddress, "health-probe-bind-address", ":8081",
		"Address of /healthz and /readyz.")
	flags.StringVar(&o.pprofAddress, "pprof-bind-address", "0",
		"Address of /debug/pprof, such as localhost:6060; 0 turns it off. The endpoint has no authentication.")
	flags.BoolVar(&o.webhook, "webhook", true,
		"Serve the admission webhooks. Without them KICK needs no certificate, only the CRDs validate objects, and KICK ignores override "+
			"in KickRequests.")
	flags.IntVar(&o.webhookPort, "webhook-port", 9443,
		"Port of the admission webhooks.")
	flags.StringVar(&o.webhookCertDir, "webhook-cert-dir", "/etc/kick/webhook-certs",
		"Directory with the webhook's tls.crt and tls.key; KICK reloads the files when they change.")
	flags.StringVar(&o.webhookConfiguration, "webhook-configuration", "",
		"ValidatingWebhookConfiguration that has to trust the webhook's certificate before a replica is ready; empty means that readiness "+
			"does not depend on it. With --webhook-cert-secret the manager writes the caBundle of both configurations of this name.")
	flags.StringVar(&o.webhookCertSecret, "webhook-cert-secret", "",
		"Secret in KICK's namespace in which the manager keeps a self-signed certificate that it creates and renews; empty means that the "+
			"certificate is in --webhook-cert-dir.")
	flags.StringVar(&o.webhookService, "webhook-service", "",
		"Service of the webhooks in KICK's namespace, for which the certificate in --webhook-cert-secret is issued.")
}

// bindGuard binds the flags that name the users whose restarts the webhook always allows.
func (o *options) bindGuard(flags *flag.FlagSet) {
	flags.StringVar(&o.serviceAccount, "service-account-name", os.Getenv("SERVICE_ACCOUNT_NAME"),
		"Name of KICK's own service account, whose restarts the webhook always allows; the default is the environment variable "+
			"SERVICE_ACCOUNT_NAME.")
	flags.Func("guard-exempt-users",
		"Users who may restart managed workloads directly, as with kubectl rollout restart, separated by commas. You can repeat the flag.",
		extendList(&o.exempt.Users))
	flags.Func("guard-exempt-groups",
		"Groups whose members may restart managed workloads directly, as with kubectl rollout restart, separated by commas. You can "+
			"repeat the flag.",
		extendList(&o.exempt.Groups))
}

// setList returns a flag parser that replaces the list.
func setList(list *[]string) func(string) error {
	return func(text string) error {
		*list = textutil.SplitList(text)
		return nil
	}
}

// extendList returns a flag parser that appends to the list.
func extendList(list *[]string) func(string) error {
	return func(text string) error {
		*list = append(*list, textutil.SplitList(text)...)
		return nil
	}
}

// validate reports every invalid setting.
func (o options) validate() error {
	if o.showVersion {
		return nil
	}
	var errs []error
	failIf := func(invalid bool, format string, values ...any) {
		if invalid {
			errs = append(errs, fmt.Errorf(format, values...))
		}
	}
	selfSigned := o.webhookCertSecret != ""
	hasWebhookNames := o.webhookService != "" && o.webhookConfiguration != ""
	failIf(selfSigned && !hasWebhookNames,
		"--webhook-cert-secret needs --webhook-service and --webhook-configuration: name the webhooks' Service and their "+
			"ValidatingWebhookConfiguration")
	failIf(o.namespace == "", "--namespace is empty and POD_NAMESPACE is not set: set one of them to KICK's namespace")
	failIf(o.requestTTL <= 0, "--request-ttl=%s must be positive, for example 24h", o.requestTTL)
	failIf(o.historyTTL < 0, "--history-ttl=%s must not be negative; 720h is 30 days", o.historyTTL)
	failIf(o.workers <= 0, "--workers=%d must be at least 1", o.workers)
	failIf(o.maxConcurrent < 0, "--max-concurrent-restarts=%d must not be negative; 0 sets no limit", o.maxConcurrent)
	failIf(o.kubeAPIQPS <= 0 || o.kubeAPIBurst <= 0,
		"--kube-api-qps=%g and --kube-api-burst=%d must be positive", o.kubeAPIQPS, o.kubeAPIBurst)
	failIf(o.webhookPort < 1 || o.webhookPort > 65535, "--webhook-port=%d is not a port; write a number from 1 to 65535", o.webhookPort)
	failIf(o.replicas > 1 && !o.leaderElect,
		"--replicas=%d needs --leader-elect: two managers without leader election would restart workloads twice", o.replicas)
	for i, name := range o.watchNamespaces {
		for _, problem := range validation.ValidateNamespaceName(name, false) {
			errs = append(errs, fmt.Errorf("--watch-namespaces: %q is not a valid namespace name: %s", name, problem))
		}
		failIf(slices.Contains(o.watchNamespaces[:i], name), "--watch-namespaces names %q twice; list each namespace once", name)
		failIf(name == o.namespace, "--watch-namespaces names %q, KICK's own namespace, which KICK never manages; remove it from the list",
			name)
	}
	if len(o.watchNamespaces) > 0 {
		failIf(o.metricsAuth && o.metricsAddress != noMetrics,
			"--metrics-auth needs cluster-wide permissions, which --watch-namespaces avoids: "+
				"set --metrics-auth=false, or --metrics-bind-address=0 for no metrics")
		failIf(o.webhookConfiguration != "" && !selfSigned,
			"--webhook-configuration needs cluster-wide permissions: leave it out with --watch-namespaces")
	}
	return errors.Join(errs...)
}
