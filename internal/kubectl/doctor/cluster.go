package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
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
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// minServerVersion is the oldest version of Kubernetes that the chart installs on.
var minServerVersion = version.MustParseGeneric("1.30.0")

func checkServer(_ context.Context, e *checker) {
	info, err := e.Discovery.ServerVersion()
	if err != nil {
		e.report(Problem, "check --context, --kubeconfig and the network", "cannot reach the API server: %v", err)
		return
	}
	serves, err := version.ParseGeneric(info.GitVersion)
	if err == nil && serves.LessThan(minServerVersion) {
		e.report(Problem, "upgrade the cluster", "Kubernetes %s is too old: KICK needs 1.30 or newer", info.GitVersion)
		return
	}
	e.ok("Kubernetes %s", info.GitVersion)
}

const crdFix = "install the CRDs: run helm upgrade --install with your current chart, namespace and values"

func checkCRDs(ctx context.Context, e *checker) {
	for _, wanted := range crdschema.CRDs() {
		switch served, err := e.serves(v1alpha1.GroupVersion.WithResource(wanted.Spec.Names.Plural)); {
		case e.reportError(err, "which CRDs are installed"):
			return
		case served:
			checkCRD(ctx, e, &wanted)
		default:
			e.report(Problem, crdFix, "the CRD %s is not installed", wanted.Name)
		}
	}
}

// checkCRD compares an installed CRD with the plugin's copy.
func checkCRD(ctx context.Context, e *checker, wanted *apiextensionsv1.CustomResourceDefinition) {
	read := &unstructured.Unstructured{}
	installed := &apiextensionsv1.CustomResourceDefinition{}
	read.SetGroupVersionKind(wanted.GroupVersionKind())
	err := e.Client.Get(ctx, types.NamespacedName{Name: wanted.Name}, read)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(read.Object, installed)
	}
	same := func(v apiextensionsv1.CustomResourceDefinitionVersion) bool {
		return v.Name == wanted.Spec.Versions[0].Name && equality.Semantic.DeepEqual(v.Schema, wanted.Spec.Versions[0].Schema)
	}
	switch plural := wanted.Spec.Names.Plural; {
	case apierrors.IsForbidden(err):
		e.ok("the CRD %s is installed; you do not have permission to check its schema", plural)
	case e.reportError(err, "the CRD "+wanted.Name):
	case slices.ContainsFunc(installed.Spec.Versions, same):
		e.ok("the CRD %s is installed and matches this plugin", plural)
	default:
		e.report(Warning, "use the plugin version that matches the installed KICK, or upgrade KICK: helm upgrade also updates the CRDs",
			"the CRD %s has a different schema than this plugin (%s) expects", plural, e.Version)
	}
}

func checkManager(ctx context.Context, e *checker) {
	manager, err := installation.Find(ctx, e.Client, e.Namespace)
	if e.reportError(err, "KICK's Deployment in namespace "+e.Namespace) {
		return
	}
	if manager == nil {
		e.report(Problem, "install KICK: run helm install kick with the chart of a release, or make install from source; "+
			"if KICK is in another namespace, add --kick-namespace",
			"KICK is not installed in namespace %s%s", e.Namespace, otherNamespaceHint(ctx, e))
		return
	}
	e.manager = manager
	image := ""
	for _, container := range manager.Deployment.Spec.Template.Spec.Containers {
		image = container.Image
	}
	want := ptr.Deref(manager.Deployment.Spec.Replicas, 1)
	if ready := manager.Deployment.Status.ReadyReplicas; ready < want || want == 0 {
		status := Problem
		if ready > 0 {
			status = Warning
		}
		e.report(status, fmt.Sprintf("run kubectl -n %s describe pods -l %s, and check the Pods' logs", e.Namespace, e.podSelector()),
			"%d/%d replicas ready (%s)", ready, want, image)
		return
	}
	e.ok("%d/%d replicas ready (%s); plugin version %s", want, want, image, e.Version)
}

// otherNamespaceHint says where else KICK is installed, if that can be seen.
func otherNamespaceHint(ctx context.Context, e *checker) string {
	manager, err := installation.Find(ctx, e.Client, metav1.NamespaceAll)
	if err != nil || manager == nil {
		return ""
	}
	return ", but it is installed in namespace " + manager.Deployment.Namespace
}

// leaseDuration is controller-runtime's default, which the manager uses.
const leaseDuration = 15 * time.Second

func checkLeader(ctx context.Context, e *checker) {
	if e.manager.Argument("leader-elect") == "false" {
		e.ok("leader election is disabled: a single replica does all the work")
		return
	}
	lease := &coordinationv1.Lease{}
	err := e.Client.Get(ctx, types.NamespacedName{Namespace: e.Namespace, Name: "kick"}, lease)
	fix := fmt.Sprintf("check KICK's logs: kubectl -n %s logs -l %s", e.Namespace, e.podSelector())
	holder, _, _ := strings.Cut(ptr.Deref(lease.Spec.HolderIdentity, ""), "_")
	renewed := ptr.Deref(lease.Spec.RenewTime, metav1.MicroTime{})
	switch age := e.Now().Sub(renewed.Time); {
	case apierrors.IsNotFound(err):
		e.report(Problem, fix, "no leader has been elected: the Lease %s/kick does not exist", e.Namespace)
	case e.reportError(err, "the leader election Lease"):
	case holder == "" && age <= leaseDuration: // The other replicas may not have noticed yet that the Lease is free.
		e.report(Warning, "run kubectl kick doctor again in a few seconds",
			"the leader has just stepped down, which is normal during an upgrade")
	case holder == "" || renewed.IsZero():
		e.report(Problem, fix, "there is no leader, so KICK restarts nothing")
	case age > leaseDuration:
		e.report(Problem, fix, "there is no leader, so KICK restarts nothing: %s last renewed the Lease %s ago", holder,
			age.Round(time.Second))
	default:
		e.ok("%s is the leader", holder)
	}
}

func checkLedger(ctx context.Context, e *checker) {
	snapshot, err := ledger.Read(ctx, e.Client, e.Namespace, "")
	if !e.reportError(err, "the KickLedgers, where KICK records changes") {
		e.ok("KICK tracks %s in %s; changes that still need a KickRequest: %d",
			textutil.Plural(snapshot.Size(), "Secret or ConfigMap", "Secrets and ConfigMaps"),
			textutil.Plural(snapshot.Ledgers(), "KickLedger", "KickLedgers"), snapshot.Pending())
	}
	key := source.Key{Namespace: e.Namespace, Source: sourceref.Source{Kind: v1alpha1.Secret, Name: ledger.KeySecret}}
	metadata, err := (&source.Reader{Cache: e.Client}).Metadata(ctx, key)
	switch {
	case e.reportError(err, "the Secret with the key that KICK hashes content with"):
	case metadata == nil && e.manager != nil:
		e.report(Warning, "a running KICK recreates the Secret; if it stays missing, check KICK's logs",
			"the Secret %s/%s is missing; it holds the key that KICK hashes content with", e.Namespace, ledger.KeySecret)
	case metadata != nil:
		e.ok("the key that KICK hashes content with is in the Secret %s/%s", e.Namespace, ledger.KeySecret)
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

func checkGitOps(ctx context.Context, e *checker) {
	stored, err := e.policies(ctx)
	if e.reportError(err, "the policies of all namespaces") {
		return
	}
	policiesByProvider := map[v1alpha1.GitOpsProvider][]string{}
	for _, object := range stored {
		if provider := object.Terms().GitOps.Provider; provider != "" && provider != v1alpha1.ProviderNone {
			policiesByProvider[provider] = append(policiesByProvider[provider], nameOf(object))
		}
	}
	if len(policiesByProvider) == 0 {
		e.ok("no policy waits for Argo CD or Flux (spec.gitOps.provider)")
		return
	}
	installedTools := 0
	for _, provider := range slices.Sorted(maps.Keys(gitOpsKinds)) {
		served := slices.ContainsFunc(gitOpsKinds[provider], func(kind schema.GroupVersionResource) bool {
			served, _ := e.serves(kind)
			return served
		})
		if served {
			installedTools++
		}
		switch policies := policiesByProvider[provider]; {
		case len(policies) > 0 && served:
			e.ok("the CRDs of %s are installed, as required by %s", provider, textutil.Plural(len(policies), "policy", "policies"))
		case len(policies) > 0:
			e.report(Problem, fmt.Sprintf("install %s, or set spec.gitOps.provider of the policy to None", provider),
				"the CRDs of %s are not installed, but spec.gitOps.provider requires them in %s", provider, strings.Join(policies, ", "))
		}
	}
	if policies := policiesByProvider[v1alpha1.ProviderAuto]; len(policies) > 0 && installedTools == 0 {
		e.report(Problem, "install Argo CD or Flux, or set spec.gitOps.provider of the policy to None",
			"neither Argo CD nor Flux is installed, but spec.gitOps.provider is Auto in %s", strings.Join(policies, ", "))
	} else if len(policies) > 0 {
		e.ok("found the CRDs of %s for the policies with spec.gitOps.provider: Auto", textutil.Plural(installedTools, "GitOps tool", "GitOps tools"))
	}
}
