package kubectl

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

func newMigrate(c *connection) *cobra.Command {
	var everywhere bool
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Print the policies that replace annotations of Reloader and Wave",
		Long: "Finds out which workloads Stakater Reloader and Wave restart, by their annotations and by the flags of Reloader, and\n" +
			"prints the KickPolicies that take their place, as YAML that kubectl apply takes. Comments name what has no\n" +
			"equivalent. Nothing is changed.",
		Example: "  kubectl kick migrate -n shop > policies.yaml\n  kubectl kick migrate -A",
		Args:    cobra.NoArgs,
		RunE: c.withSession(func(ctx context.Context, s *session, _ []string) error {
			cluster, err := s.readCluster(ctx, everywhere)
			if err != nil {
				return err
			}
			return migrate.Of(cluster).WriteYAML(c.streams.Out)
		}),
	}
	cmd.Flags().BoolVarP(&everywhere, "all-namespaces", "A", false, "Look at all namespaces")
	return cmd
}

// readCluster reads the input of a migration. It reports forbidden reads and continues.
func (s *session) readCluster(ctx context.Context, everywhere bool) (migrate.Cluster, error) {
	cluster := migrate.Cluster{Reserved: s.kickNamespace}
	var err error
	if cluster.Workloads, err = s.managedWorkloads(ctx, everywhere); err != nil {
		return cluster, err
	}
	unmanaged, err := s.unmanagedWorkloads(ctx, everywhere)
	if err != nil {
		return cluster, err
	}
	cluster.Workloads = append(cluster.Workloads, unmanaged...)
	if cluster.Sources, err = s.annotatedSources(ctx, everywhere); err != nil {
		return cluster, err
	}
	if cluster.Reloaders, err = s.reloaders(ctx); err != nil {
		return cluster, err
	}
	if slices.ContainsFunc(cluster.Reloaders, func(r migrate.Reloader) bool { return r.SelectsNamespaces() }) {
		if cluster.Namespaces, err = s.namespaceLabels(ctx, everywhere); err != nil {
			return cluster, err
		}
	}
	if installed, _ := s.installation(ctx); everywhere && installed.watches(metav1.NamespaceAll) { // KICK may not be installed yet.
		var existing v1alpha1.ClusterKickPolicyList
		if err := s.listIfAllowed(ctx, "ClusterKickPolicies that exist", &existing); err != nil {
			return cluster, err
		}
		cluster.Whole, cluster.ClusterPolicies = true, existing.Items
	}
	var policies v1alpha1.KickPolicyList
	err = s.listIfAllowed(ctx, "KickPolicies that exist", &policies, s.in(everywhere))
	cluster.Policies = policies.Items
	return cluster, err
}

// listIfAllowed lists objects. A forbidden list causes a remark, and an unknown kind gives an empty list.
func (s *session) listIfAllowed(ctx context.Context, what string, list client.ObjectList, options ...client.ListOption) error {
	err := s.client.List(ctx, list, options...)
	switch {
	case apierrors.IsForbidden(err):
		s.remark("Not seen: %s, which you may not list.", what)
	case err != nil && !meta.IsNoMatchError(err):
		return fmt.Errorf("list %s: %w", what, err)
	}
	return nil
}

// managedWorkloads lists the workloads of the kinds that KICK restarts.
func (s *session) managedWorkloads(ctx context.Context, everywhere bool) ([]migrate.Workload, error) {
	list, err := s.workloads().InNamespace(ctx, string(s.in(everywhere)))
	if err != nil {
		return nil, err
	}
	workloads := make([]migrate.Workload, len(list))
	for i, w := range list {
		workloads[i] = migrate.Workload{
			Namespace: w.Key.Namespace, Kind: string(w.Key.Kind), Name: w.Key.Name, Labels: w.Labels(),
			Annotations: w.Object().GetAnnotations(), TemplateAnnotations: w.TemplateAnnotations(),
			Consumes: migrate.Consumed(w.PodSpec()), Paused: w.Rollout().Paused,
		}
	}
	return workloads, nil
}

// annotatedSources lists the metadata of Secrets and ConfigMaps, without their content.
func (s *session) annotatedSources(ctx context.Context, everywhere bool) ([]migrate.Source, error) {
	var sources []migrate.Source
	for _, kind := range source.Kinds() {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(schema.GroupVersionKind{Version: "v1", Kind: string(kind) + "List"})
		if err := s.listIfAllowed(ctx, fmt.Sprintf("annotations of %ss", kind), list, s.in(everywhere)); err != nil {
			return nil, err
		}
		for i := range list.Items {
			sources = append(sources, migrate.Source{
				Namespace: list.Items[i].Namespace, Source: deps.Source{Kind: kind, Name: list.Items[i].Name},
				Labels: list.Items[i].Labels, Annotations: list.Items[i].Annotations,
			})
		}
	}
	return sources, nil
}

// namespaceLabels reads the labels of the namespaces. It uses Get for a single namespace, since its users often may not list.
func (s *session) namespaceLabels(ctx context.Context, everywhere bool) (map[string]labels.Set, error) {
	var list corev1.NamespaceList
	if everywhere {
		if err := s.listIfAllowed(ctx, "labels of namespaces", &list); err != nil {
			return nil, err
		}
	} else {
		list.Items = make([]corev1.Namespace, 1)
		if err := s.client.Get(ctx, client.ObjectKey{Name: s.namespace}, &list.Items[0]); err != nil {
			return nil, fmt.Errorf("get the labels of the namespace: %w", err)
		}
	}
	found := map[string]labels.Set{}
	for i := range list.Items {
		found[list.Items[i].Name] = list.Items[i].Labels
	}
	return found, nil
}
