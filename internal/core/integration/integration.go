// Package integration lists the optional integrations, for which a chart value has to grant RBAC permissions. The chart's RBAC rules are
// generated from this list.
package integration

import (
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// KICK always reads Rollouts. A Deployment behind a workloadRef must never be restarted, and only the Rollout shows the reference.
//
// +kubebuilder:rbac:groups=argoproj.io,resources=rollouts,verbs=get;list;watch

// Integration is the support of another project's kind.
type Integration struct {
	// Name is the name of the project.
	Name string
	// ChartKey is the group of chart values whose key "enabled" grants the rules.
	ChartKey string
	// PolicyField is the part of a policy that enables the integration, and RequestedBy reports whether a policy does so.
	PolicyField string
	RequestedBy func(*v1alpha1.Discovery) bool
	// Resource is served where the project is installed.
	Resource schema.GroupVersionResource
	// Rules are needed in every namespace that KICK works in, in addition to the rules of the kubebuilder markers.
	Rules []rbacv1.PolicyRule
}

// ChartValue is the chart value that grants the rules.
func (i *Integration) ChartValue() string { return i.ChartKey + ".enabled" }

// PermissionHint is the remedy for a missing permission.
func (i *Integration) PermissionHint() string {
	return "set the chart value " + i.ChartValue() + " to true"
}

// InstallHint is the remedy for a missing CRD.
func (i *Integration) InstallHint() string {
	return "install " + i.Name + " and " + i.PermissionHint() + ", or edit " + i.PolicyField
}

var (
	argoRolloutResource = v1alpha1.ArgoRollout.GroupVersion().WithResource("rollouts")
	podStatusResource   = schema.GroupVersionResource{
		Group: "secrets-store.csi.x-k8s.io", Version: "v1", Resource: "secretproviderclasspodstatuses",
	}
)

// The integrations.
var (
	ArgoRollouts = &Integration{
		Name:        "Argo Rollouts",
		ChartKey:    "argoRollouts",
		Resource:    argoRolloutResource,
		PolicyField: "spec.discovery.kinds",
		RequestedBy: func(d *v1alpha1.Discovery) bool { return slices.Contains(d.Kinds, v1alpha1.ArgoRollout) },
		Rules: []rbacv1.PolicyRule{
			rule(argoRolloutResource.Group, argoRolloutResource.Resource, "patch"),
			rule("apps", "replicasets", "watch"),
		},
	}
	SecretsStoreCSI = &Integration{
		Name:        "the Secrets Store CSI driver",
		ChartKey:    "secretsStoreCSI",
		Resource:    podStatusResource,
		PolicyField: "spec.discovery.secretsStoreCSI",
		RequestedBy: func(d *v1alpha1.Discovery) bool { return d.SecretsStoreCSI == v1alpha1.SourcesFollow },
		Rules:       []rbacv1.PolicyRule{rule(podStatusResource.Group, podStatusResource.Resource, "get", "list", "watch")},
	}
	All = []*Integration{ArgoRollouts, SecretsStoreCSI}
)

func rule(group, resource string, verbs ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, Verbs: verbs}
}
