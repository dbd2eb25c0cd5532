package migrate

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// policyOptions are the settings that the workloads of one policy share.
type policyOptions struct {
	// catchAll is true if the policy selects every workload that is not excluded.
	catchAll bool
	// pausePeriod is how long changes are collected.
	pausePeriod time.Duration
	// dependencySelector is the dependency selector as text, empty for all sources.
	dependencySelector string
	// sourceKind is the only kind of source that counts, empty for both.
	sourceKind v1alpha1.SourceKind
	// keyGranularity is true if only the keys that a container names cause restarts, as for Wave.
	keyGranularity bool
}

// compare sorts the catch-all options last, so that their policy can exclude the workloads of the others.
func (o policyOptions) compare(other policyOptions) int {
	if o.catchAll != other.catchAll {
		if o.catchAll {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(o.pausePeriod, other.pausePeriod), cmp.Compare(fmt.Sprint(o), fmt.Sprint(other)))
}

// spec has no workload selector. It trusts the running Pods (adoption: Trust), and allows kubectl rollout restart.
func (o policyOptions) spec() v1alpha1.KickPolicySpec {
	spec := v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust, Guard: v1alpha1.GuardWarn}
	if o.pausePeriod > 0 { // The quiet period ends one pause period after the first change, regardless of later changes.
		spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: o.pausePeriod}
		spec.Restart.MaxQuiet = &v1alpha1.Duration{Duration: o.pausePeriod}
	}
	if selector, err := labels.Parse(o.dependencySelector); err == nil {
		spec.Discovery.DependencySelector, _ = labelSelector(selector)
	}
	if o.sourceKind != "" {
		spec.Discovery.SourceKinds = []v1alpha1.SourceKind{o.sourceKind}
	}
	if o.keyGranularity {
		spec.Discovery.Granularity = v1alpha1.GranularityKey
	}
	return spec
}

// labelValue is the value of ManagedLabel for workloads with these options.
func (o policyOptions) labelValue() string {
	if o.pausePeriod == 0 {
		return "true"
	}
	return "after-" + text.Duration(o.pausePeriod)
}

// generatedPolicy is a policy of the output.
type generatedPolicy struct {
	namespace, name string
	spec            v1alpha1.KickPolicySpec
	// namespaces is nil for a KickPolicy.
	namespaces *metav1.LabelSelector
	workloads  []Workload
}

// addPolicy gives a policy a free name. It reuses the name of an existing policy only if the specs are equal, because replacing that policy
// would lose its selector or windows.
func (m *Migration) addPolicy(p generatedPolicy) {
	if slices.ContainsFunc(m.policies, func(o generatedPolicy) bool {
		return o.namespace == p.namespace && reflect.DeepEqual(o.spec, p.spec) && reflect.DeepEqual(o.namespaces, p.namespaces)
	}) {
		return
	}
	base := "reload"
	if pause := p.spec.Restart.QuietPeriod; pause != nil {
		base += "-" + policyOptions{pausePeriod: pause.Duration}.labelValue()
	}
	p.name = firstFree(base, func(name string) bool {
		return slices.ContainsFunc(m.policies, func(o generatedPolicy) bool { return o.namespace == p.namespace && o.name == name }) ||
			slices.ContainsFunc(m.Policies, func(o v1alpha1.Policy) bool {
				return o.GetNamespace() == p.namespace && o.GetName() == name && !p.matchesExisting(o)
			})
	})
	m.policies = append(m.policies, p)
}

// otherPolicies names the existing policies that are not in the output.
func (m *Migration) otherPolicies() (names []string) {
	for _, o := range m.Policies {
		sameName := func(p generatedPolicy) bool { return p.namespace == o.GetNamespace() && p.name == o.GetName() }
		if !slices.ContainsFunc(m.policies, sameName) {
			names = append(names, path.Join(o.GetNamespace(), strings.ToLower(o.PolicyKind()), o.GetName()))
		}
	}
	return names
}

// firstFree returns the first of base, base-2, base-3 and so on that is not taken.
func firstFree(base string, taken func(string) bool) string {
	name := base
	for n := 2; taken(name); n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	return name
}

// matchesExisting reports whether an existing policy equals the generated policy, with the defaults of the API server.
func (p generatedPolicy) matchesExisting(existing v1alpha1.Policy) bool {
	clusterPolicy, ok := existing.(*v1alpha1.ClusterKickPolicy)
	if ok && !equality.Semantic.DeepEqual(&clusterPolicy.Spec.NamespaceSelector, p.namespaces) {
		return false
	}
	schema, err := crdschema.Of("KickPolicy")
	if err != nil {
		return false
	}
	written, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&v1alpha1.KickPolicy{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickPolicy",
		Name: existing.GetName(), Spec: p.spec,
	})
	if err != nil || len(schema.Check(context.Background(), written)) > 0 {
		return false
	}
	var stored v1alpha1.KickPolicy
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(written, &stored)
	return err == nil && equality.Semantic.DeepEqual(&stored.Spec, existing.Terms())
}
