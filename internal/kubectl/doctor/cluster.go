package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// minServerVersion is the oldest version of Kubernetes that the chart installs on.
var minServerVersion = version.MustParseGeneric("1.30.0")

func checkServer(_ context.Context, c *checker) {
	info, err := c.Discovery.ServerVersion()
	if err != nil {
		c.report(Problem, "check --context, --kubeconfig and the network", "cannot reach the API server: %v", err)
		return
	}
	serverVersion, err := version.ParseGeneric(info.GitVersion)
	if err == nil && serverVersion.LessThan(minServerVersion) {
		c.report(Problem, "upgrade the cluster", "Kubernetes %s is too old: KICK needs 1.30 or newer", info.GitVersion)
		return
	}
	c.ok("Kubernetes %s", info.GitVersion)
}

const crdFix = "install the CRDs: run helm upgrade --install with your current chart, namespace and values"

func checkCRDs(ctx context.Context, c *checker) {
	for _, wanted := range crdschema.CRDs() {
		switch served, err := c.serves(v1alpha1.GroupVersion.WithResource(wanted.Spec.Names.Plural)); {
		case c.reportError(err, "which CRDs are installed"):
			return
		case served:
			checkCRD(ctx, c, &wanted)
		default:
			c.report(Problem, crdFix, "the CRD %s is not installed", wanted.Name)
		}
	}
}

// checkCRD compares an installed CRD with the plugin's copy.
func checkCRD(ctx context.Context, c *checker, wanted *apiextensionsv1.CustomResourceDefinition) {
	read := &unstructured.Unstructured{}
	installed := &apiextensionsv1.CustomResourceDefinition{}
	read.SetGroupVersionKind(wanted.GroupVersionKind())
	err := c.Client.Get(ctx, types.NamespacedName{Name: wanted.Name}, read)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(read.Object, installed)
	}
	same := func(v apiextensionsv1.CustomResourceDefinitionVersion) bool {
		return v.Name == wanted.Spec.Versions[0].Name && equality.Semantic.DeepEqual(v.Schema, wanted.Spec.Versions[0].Schema)
	}
	switch plural := wanted.Spec.Names.Plural; {
	case apierrors.IsForbidden(err):
		c.okAs("installed; you do not have permission to check their schemas",
			"the CRD "+plural+" is installed; you do not have permission to check its schema")
	case c.reportError(err, "the CRD "+wanted.Name):
	case slices.ContainsFunc(installed.Spec.Versions, same):
		c.okAs("installed, and match this plugin", "the CRD "+plural+" is installed and matches this plugin")
	default:
		c.report(Warning, "use the plugin version that matches the installed KICK, or upgrade KICK: helm upgrade also updates the CRDs",
			"the CRD %s has a different schema than this plugin (%s) expects", plural, c.Version)
	}
}

func checkManager(ctx context.Context, c *checker) {
	manager, err := installation.Find(ctx, c.Client, c.Namespace)
	if c.reportError(err, "KICK's Deployment in namespace "+c.Namespace) {
		return
	}
	if manager == nil {
		c.notInstalled = true
		c.report(Problem, "install KICK: run helm install kick with the chart of a release, or make install from source; "+
			"if KICK is in another namespace, add --kick-namespace",
			"KICK is not installed in namespace %s%s", c.Namespace, otherNamespaceHint(ctx, c))
		return
	}
	c.manager = manager
	if manager.SwitchedOff() {
		c.report(Problem, fmt.Sprintf("to switch KICK on, run kubectl -n %s scale deployment/%s --replicas=%s", c.Namespace,
			manager.Deployment.Name, cmp.Or(manager.Argument("replicas"), "1")),
			"KICK is switched off, and restarts nothing: its Deployment has 0 replicas")
		return
	}
	image := ""
	for _, container := range manager.Deployment.Spec.Template.Spec.Containers {
		image = container.Image
	}
	want := ptr.Deref(manager.Deployment.Spec.Replicas, 1)
	if ready := manager.Deployment.Status.ReadyReplicas; ready < want {
		status := Problem
		if ready > 0 {
			status = Warning
		}
		c.report(status, fmt.Sprintf("check the Pods' logs, and run kubectl -n %s describe pods -l %s", c.Namespace, c.podSelector()),
			"%d/%d replicas ready (%s)", ready, want, image)
		return
	}
	c.ok("%d/%d replicas ready (%s); plugin version %s", want, want, image, c.Version)
}

// otherNamespaceHint says where else KICK is installed, if the user may list Deployments in all namespaces.
func otherNamespaceHint(ctx context.Context, c *checker) string {
	manager, err := installation.Find(ctx, c.Client, metav1.NamespaceAll)
	if err != nil || manager == nil {
		return ""
	}
	return ", but it is installed in namespace " + manager.Deployment.Namespace
}

func checkLedger(ctx context.Context, c *checker) {
	snapshot, err := ledger.Read(ctx, c.Client, c.Namespace, "")
	if !c.reportError(err, "the KickLedgers, where KICK records changes") {
		c.ok("KICK tracks %s in %s; changes that still need a KickRequest: %d",
			textutil.Plural(snapshot.Size(), "Secret or ConfigMap", "Secrets and ConfigMaps"),
			textutil.Plural(snapshot.Ledgers(), "KickLedger", "KickLedgers"), snapshot.Pending())
	}
	key := source.Key{Namespace: c.Namespace, Kind: v1alpha1.Secret, Name: ledger.KeySecret}
	metadata, err := (&source.Reader{Cache: c.Client}).Metadata(ctx, key)
	switch {
	case c.reportError(err, "the Secret with the key that KICK hashes content with"):
	case metadata == nil && c.manager != nil:
		c.report(Warning, "a running KICK recreates the Secret; if it stays missing, check KICK's logs",
			"the Secret %s/%s is missing; it holds the key that KICK hashes content with", c.Namespace, ledger.KeySecret)
	case metadata != nil:
		c.ok("the key that KICK hashes content with is in the Secret %s/%s", c.Namespace, ledger.KeySecret)
	}
}

// gitOpsKinds are the resources by which the doctor recognizes a GitOps tool.
var gitOpsKinds = map[v1alpha1.GitOpsProvider][]schema.GroupVersionResource{
	v1alpha1.ProviderArgoCD: {{Group: "argoproj.io", Version: "v1alpha1", Resource: "applications"}},
	v1alpha1.ProviderFlux: {
		{Group: "kustomize.toolkit.fluxcd.io", Version: "v1", Resource: "kustomizations"},
		{Group: "helm.toolkit.fluxcd.io", Version: "v2", Resource: "helmreleases"},
	},
}

func checkGitOps(ctx context.Context, c *checker) {
	stored, err := c.policies(ctx)
	if c.reportError(err, "the policies of "+c.scopeName()) {
		return
	}
	policiesByProvider := map[v1alpha1.GitOpsProvider][]string{}
	for _, object := range stored {
		if provider := object.Terms().GitOps.Provider; provider != "" && provider != v1alpha1.ProviderNone {
			policiesByProvider[provider] = append(policiesByProvider[provider], nameOf(object))
		}
	}
	if warned := warnOfUnawaitedTools(ctx, c); !warned && len(policiesByProvider) == 0 {
		c.ok("no policy%s waits for Argo CD or Flux (spec.gitOps.provider)", c.inScope())
		return
	}
	installedTools := 0
	for _, provider := range slices.Sorted(maps.Keys(gitOpsKinds)) {
		served := slices.ContainsFunc(gitOpsKinds[provider], func(kind schema.GroupVersionResource) bool {
			served, _ := c.serves(kind)
			return served
		})
		if served {
			installedTools++
		}
		switch policies := policiesByProvider[provider]; {
		case len(policies) > 0 && served:
			c.ok("the CRDs of %s are installed, as required by %s", provider, textutil.Plural(len(policies), "policy", "policies"))
		case len(policies) > 0:
			c.report(Problem, fmt.Sprintf("install %s, or set spec.gitOps.provider of the policy to None", provider),
				"the CRDs of %s are not installed, but spec.gitOps.provider requires them in %s", provider, strings.Join(policies, ", "))
		}
	}
	if policies := policiesByProvider[v1alpha1.ProviderAuto]; len(policies) > 0 && installedTools == 0 {
		c.report(Problem, "install Argo CD or Flux, or set spec.gitOps.provider of the policy to None",
			"neither Argo CD nor Flux is installed, but spec.gitOps.provider is Auto in %s", strings.Join(policies, ", "))
	} else if len(policies) > 0 {
		c.ok("found the CRDs of %s for the policies with spec.gitOps.provider: Auto",
			textutil.Plural(installedTools, "GitOps tool", "GitOps tools"))
	}
}
