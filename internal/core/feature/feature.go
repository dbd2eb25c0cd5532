// Package feature lists what KICK only does after a chart value has granted the rights. The chart's rules are generated from it.
package feature

import (
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// KICK always reads Rollouts. A Deployment behind a workloadRef must never be restarted, and only the Rollout shows the reference.
//
// +kubebuilder:rbac:groups=argoproj.io,resources=rollouts,verbs=get;list;watch

// Feature is the support of another project's kind.
type Feature struct {
	// Name is the project's.
	Name string
	// Switch is the group of chart values whose key "enabled" grants the rules.
	Switch string
	// Field is the part of a policy that asks for the feature, and Asked reports whether it does.
	Field string
	Asked func(*v1alpha1.Discovery) bool
	// Resource is served where the project is installed.
	Resource schema.GroupVersionResource
	// Rules are needed in every namespace that KICK works in, beside those of the markers.
	Rules []rbacv1.PolicyRule
}

// Value is the chart value that grants the rules.
func (f *Feature) Value() string { return f.Switch + ".enabled" }

// HowToGrant is the remedy for a missing right.
func (f *Feature) HowToGrant() string { return "set the chart value " + f.Value() + " to true" }

// HowToInstall is the remedy for a missing CRD.
func (f *Feature) HowToInstall() string {
	return "install " + f.Name + " and " + f.HowToGrant() + ", or edit " + f.Field
}

var (
	rollouts = v1alpha1.ArgoRollout.GroupVersion().WithResource("rollouts")
	statuses = schema.GroupVersionResource{Group: "secrets-store.csi.x-k8s.io", Version: "v1", Resource: "secretproviderclasspodstatuses"}
)

// The features.
var (
	ArgoRollouts = &Feature{
		Name: "Argo Rollouts", Switch: "argoRollouts", Resource: rollouts, Field: "spec.discovery.kinds",
		Asked: func(d *v1alpha1.Discovery) bool { return slices.Contains(d.Kinds, v1alpha1.ArgoRollout) },
		Rules: []rbacv1.PolicyRule{rule(rollouts.Group, rollouts.Resource, "patch"), rule("apps", "replicasets", "watch")},
	}
	SecretsStoreCSI = &Feature{
		Name: "the Secrets Store CSI driver", Switch: "secretsStoreCSI", Resource: statuses, Field: "spec.discovery.secretsStoreCSI",
		Asked: func(d *v1alpha1.Discovery) bool { return d.SecretsStoreCSI == v1alpha1.SourcesFollow },
		Rules: []rbacv1.PolicyRule{rule(statuses.Group, statuses.Resource, "get", "list", "watch")},
	}
	All = []*Feature{ArgoRollouts, SecretsStoreCSI}
)

func rule(group, resource string, verbs ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, Verbs: verbs}
}
