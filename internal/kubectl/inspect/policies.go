package inspect

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/budget"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// Scopes reads policies and what they select, as the installed KICK does.
func Scopes(c *connection.Cluster, installed *installation.Manager) *facts.Scopes {
	return &facts.Scopes{
		Cache: &policyReader{Reader: c.Client, installed: installed}, Sources: &source.Reader{Cache: c.Client, Live: c.Client},
		Workloads: c.Workloads(), Budgets: budget.Reader{Client: c.Client}, Reserved: c.KickNamespace, Watched: installed.Watched(),
		WithoutSecrets: installed.WithoutSecrets(), SettingsUnknown: installed == nil,
	}
}

// UnseenPolicies says why the policies that were read through the result of Scopes may be incomplete. It is empty if they are complete.
func UnseenPolicies(scopes *facts.Scopes) []string { return scopes.Cache.(*policyReader).unseen }

// ShownManaged reports whether KICK itself shows that it manages a workload: it has a request for it, or follows one of its sources.
// A failed read shows nothing.
func ShownManaged(ctx context.Context, c *connection.Cluster, target *workload.Workload) bool {
	if present, _ := c.Request(ctx, target); present != nil && present.Status.Ready().Reason != v1alpha1.ReasonNotManaged {
		return true
	}
	readings, _ := AskForReadings(ctx, c.Client, target)
	return slices.ContainsFunc(readings, func(reading facts.Reading) bool { return !reading.Missing })
}

// Assume makes the inspector work as if a policy were stored, and as if KICK had then read the sources for the first time.
func (i *Inspector) Assume(p v1alpha1.Policy) { i.policies.assumed = p }

func (i *Inspector) previews() bool { return i.policies.assumed != nil }

// Scopes reads policies and what they select, including an assumed policy.
func (i *Inspector) Scopes() *facts.Scopes {
	scopes := Scopes(i.cluster, i.installed)
	scopes.Cache = i.policies
	if i.previews() { // A preview asks about many workloads at one moment.
		scopes.Workloads.Rollouts = i.rollouts
	}
	return scopes
}

// policyReader serves the policies that the user may see. The user may lack all permissions outside one namespace.
type policyReader struct {
	client.Reader
	installed *installation.Manager
	// assumed is a policy to serve as if it were stored, nil for none.
	assumed v1alpha1.Policy
	// unseen says what was left out, empty for nothing.
	unseen []string
}

// Get implements client.Reader.
func (r *policyReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	err := r.Reader.Get(ctx, key, object, options...)
	if _, is := object.(*corev1.Namespace); is && apierrors.IsForbidden(err) {
		r.unseen = []string{"the labels of the namespace, which ClusterKickPolicies select by: you may not get the namespace"}
		object.SetLabels(map[string]string{corev1.LabelMetadataName: key.Name})
		return nil
	}
	return err
}

// List implements client.Reader.
func (r *policyReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := r.Reader.List(ctx, list, options...)
	switch list := list.(type) {
	case *v1alpha1.KickPolicyList:
		if assumed, is := r.assumed.(*v1alpha1.KickPolicy); is {
			list.Items = slices.DeleteFunc(list.Items, func(p v1alpha1.KickPolicy) bool { return p.Name == assumed.Name })
			list.Items = append(list.Items, *assumed)
		}
	case *v1alpha1.ClusterKickPolicyList:
		if assumed, is := r.assumed.(*v1alpha1.ClusterKickPolicy); is {
			list.Items = slices.DeleteFunc(list.Items, func(p v1alpha1.ClusterKickPolicy) bool { return p.Name == assumed.Name })
			list.Items = append(list.Items, *assumed)
		}
		if apierrors.IsForbidden(err) {
			r.unseen, err = []string{"ClusterKickPolicies: you may not list them; " + r.installed.PolicyReaderRemedy()}, nil
		}
		if meta.IsNoMatchError(err) { // The installed KICK is older than the plugin.
			err = nil
		}
	}
	return err
}
