package main

import (
	"flag"

	"github.com/kick-dev/kick/internal/cluster/owner"
)

// gitOpsOptions holds the flags about Argo CD and Flux.
type gitOpsOptions struct {
	argoCDNamespaces  []string
	localDestinations []string
}

func (o *gitOpsOptions) bind(flags *flag.FlagSet) {
	o.argoCDNamespaces = []string{owner.DefaultArgoCDNamespace}
	flags.Func("argocd-namespaces",
		"Namespaces of Argo CD's control planes, separated by commas. (default "+owner.DefaultArgoCDNamespace+")",
		setList(&o.argoCDNamespaces))
	flags.Func("argocd-local-destinations",
		"Argo CD's names and URLs for this cluster, separated by commas, besides in-cluster and https://kubernetes.default.svc.",
		setList(&o.localDestinations))
}

// reader returns the options for the reader of GitOps objects. An empty list of namespaces means all namespaces.
func (o *gitOpsOptions) reader(namespaces []string) owner.Options {
	return owner.Options{
		Namespaces: namespaces, ArgoCDNamespaces: o.argoCDNamespaces, LocalDestinations: o.localDestinations,
	}
}
