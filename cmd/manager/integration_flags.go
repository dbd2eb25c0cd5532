package main

import (
	"flag"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/gitopsreader"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/telemetry"
)

// bindNotifications binds the flags that name the cluster in messages, and the hosts and Secrets that KickNotifications may use.
func (o *options) bindNotifications(flags *flag.FlagSet) {
	o.notifications.UserAgent = "kick/" + version
	flags.StringVar(&o.notifications.Cluster, "cluster-name", "", "Name of this cluster in the messages of KickNotifications.")
	flags.Func("notification-hosts",
		"Hosts that KickNotifications may send to, separated by commas, such as hooks.example.com, *.example.com or "+
			"https://hooks.example.com:8443; if the list is empty, KICK sends no messages. You can repeat the flag.",
		func(text string) error {
			hosts, err := notify.ParseHosts(textutil.SplitList(text))
			o.notifications.Hosts = append(o.notifications.Hosts, hosts...)
			return err
		})
	flags.Func("notification-secrets",
		"Secrets, as namespace/name and separated by commas, that KickNotifications may use without the label kick.dev/notification. You "+
			"can repeat the flag.",
		func(text string) error {
			for _, item := range textutil.SplitList(text) {
				namespace, name, found := strings.Cut(item, "/")
				validName := name != "" && !strings.Contains(name, "/")
				if !found || namespace == "" || !validName {
					return fmt.Errorf("%q is not of the form namespace/name", item)
				}
				if o.notifications.Secrets == nil {
					o.notifications.Secrets = map[types.NamespacedName]bool{}
				}
				o.notifications.Secrets[types.NamespacedName{Namespace: namespace, Name: name}] = true
			}
			return nil
		})
}

// bindGitOps binds the flags about Argo CD and Flux.
func (o *options) bindGitOps(flags *flag.FlagSet) {
	o.gitOps.ArgoCDNamespaces = []string{gitopsreader.DefaultArgoCDNamespace}
	flags.Func("argocd-namespaces",
		"Namespaces of Argo CD's control planes, separated by commas. (default "+gitopsreader.DefaultArgoCDNamespace+")",
		setList(&o.gitOps.ArgoCDNamespaces))
	flags.Func("argocd-local-destinations",
		"Argo CD's names and URLs for this cluster, separated by commas, besides in-cluster and https://kubernetes.default.svc.",
		setList(&o.gitOps.LocalDestinations))
}

// bindTraces binds the flag that names a collector of traces.
func (o *options) bindTraces(flags *flag.FlagSet) {
	flags.Func("otlp-traces-endpoint",
		"URL of a collector that accepts OTLP over gRPC, such as http://collector.observability:4317; https:// uses TLS. "+
			"KICK sends a trace for each change that it handles. OpenTelemetry's environment variables set headers, certificates "+
			"and sampling. (default none, and no traces)",
		func(text string) (err error) {
			o.collector, err = telemetry.ParseCollector(text)
			return err
		})
}
