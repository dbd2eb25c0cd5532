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
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

func newMigrate(p *plugin) *cobra.Command {
	var allNamespaces, honor bool
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Print the policies that replace annotations of Reloader and Wave",
		Long: "Finds the workloads that Stakater Reloader and Wave restart, from their annotations and Reloader's flags, and prints\n" +
			"equivalent KickPolicies as YAML for kubectl apply. Comments in the YAML say where KICK behaves differently. The\n" +
			"command changes nothing.\n\n" +
			"Prefer --honor: it prints one ClusterKickPolicy that follows your existing annotations, so you do not have to edit any\n" +
			"chart. With --honor and --namespace, it prints a KickPolicy for that namespace.",
		Example: "  kubectl kick migrate --honor > policy.yaml\n  kubectl kick migrate -n shop > policies.yaml\n  kubectl kick migrate -A",
		Args:    cobra.NoArgs,
	}
	cmd.RunE = p.withSession(func(ctx context.Context, s *session.Session, _ []string) error {
		honorAll := honor && !cmd.Flags().Changed("namespace")
		cluster, err := migrationReader{s, allNamespaces || honorAll}.readCluster(ctx)
		if apierrors.IsForbidden(err) && !cmd.Flags().Changed("namespace") {
			return fmt.Errorf("%w; to migrate one namespace, add -n NAMESPACE", err)
		} else if err != nil {
			return err
		}
		if honor {
			return migrate.ByAnnotations(cluster).WriteYAML(p.Out)
		}
		return migrate.ByLabels(cluster).WriteYAML(p.Out)
	})
	cmd.Flags().BoolVar(&honor, "honor", false, "Print one policy that follows the existing annotations")
	cmd.Flags().BoolVarP(&allNamespaces, "all-namespaces", "A", false, "Migrate all namespaces")
	formatFlag(cmd, new(string), formatYAML) // JSON would lose the comments, which say what to do first.
	return cmd
}

// migrationReader reads the input of a migration. It reports forbidden reads and continues.
type migrationReader struct {
	*session.Session
	allNamespaces bool
}

func (m migrationReader) readCluster(ctx context.Context) (migrate.Cluster, error) {
	cluster := migrate.Cluster{
		OnlyNamespace: string(m.In(m.allNamespaces)), KickNamespace: m.KickNamespace,
		Namespaces: map[string]labels.Set{}, Sources: map[string]map[sourceref.Source]migrate.Source{},
	}
	for _, read := range []func(context.Context, *migrate.Cluster) error{
		m.readBuiltInWorkloads, m.readOtherWorkloads, m.readSourceMetadata, m.readReloaders, m.readNamespaceLabels, m.readPolicies,
	} {
		if err := read(ctx, &cluster); err != nil {
			return cluster, err
		}
	}
	return cluster, nil
}

// readPolicies lists the existing policies, so that the generated policies get other names.
func (m migrationReader) readPolicies(ctx context.Context, into *migrate.Cluster) error {
	installed, _ := m.Manager(ctx) // KICK may not be installed yet.
	into.Watches = installed.Watches
	into.ClusterWide = m.allNamespaces && installed.Watches(metav1.NamespaceAll)
	into.WithoutSecrets = installed.WithoutSecrets()
	if installed != nil {
		into.Release = installed.Deployment.Annotations["meta.helm.sh/release-name"]
	}
	if into.ClusterWide {
		var existing v1alpha1.ClusterKickPolicyList
		if err := m.listIfAllowed(ctx, "ClusterKickPolicies ("+installed.PolicyReaderHint()+")", &existing); err != nil {
			return err
		}
		for i := range existing.Items {
			into.Policies = append(into.Policies, &existing.Items[i])
		}
	}
	var policies v1alpha1.KickPolicyList
	err := m.listIfAllowed(ctx, "existing KickPolicies", &policies)
	for i := range policies.Items {
		into.Policies = append(into.Policies, &policies.Items[i])
	}
	return err
}

// listIfAllowed lists objects. A forbidden list prints a warning, and an unknown kind gives an empty list.
func (m migrationReader) listIfAllowed(ctx context.Context, what string, list client.ObjectList) error {
	err := m.Client.List(ctx, list, m.In(m.allNamespaces))
	switch {
	case apierrors.IsForbidden(err):
		m.PrintErrLine("Not seen: %s, which you may not list.", what)
	case err != nil && !meta.IsNoMatchError(err):
		return fmt.Errorf("list %s: %w", what, err)
	}
	return nil
}

// readBuiltInWorkloads lists the workloads of the kinds that a policy selects by default.
func (m migrationReader) readBuiltInWorkloads(ctx context.Context, into *migrate.Cluster) error {
	list, err := m.Workloads().InNamespace(ctx, string(m.In(m.allNamespaces)))
	for _, w := range list {
		if workload.BuiltIn(w.Key.Kind) { // readOtherWorkloads lists Argo Rollouts, whether KICK manages them or not.
			into.Workloads = append(into.Workloads, migrate.WorkloadOf(w))
		}
	}
	return err
}

// readSourceMetadata lists the metadata of Secrets and ConfigMaps, without their content.
func (m migrationReader) readSourceMetadata(ctx context.Context, into *migrate.Cluster) error {
	for _, kind := range source.Kinds() {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(schema.GroupVersionKind{Version: "v1", Kind: string(kind) + "List"})
		if err := m.listIfAllowed(ctx, fmt.Sprintf("annotations of %ss", kind), list); err != nil {
			return err
		}
		for i := range list.Items {
			item := &list.Items[i]
			if into.Sources[item.Namespace] == nil {
				into.Sources[item.Namespace] = map[sourceref.Source]migrate.Source{}
			}
			key := sourceref.Source{Kind: kind, Name: item.Name}
			into.Sources[item.Namespace][key] = migrate.Source{Labels: item.Labels, Annotations: item.Annotations}
		}
	}
	return nil
}

// readNamespaceLabels reads the labels of the namespaces if a Reloader selects namespaces by label. It uses Get for a single namespace,
// because the users of a namespace often may not list namespaces.
func (m migrationReader) readNamespaceLabels(ctx context.Context, into *migrate.Cluster) error {
	if !slices.ContainsFunc(into.Reloaders, func(r migrate.Reloader) bool { return r.SelectsNamespaces() }) {
		return nil
	}
	if !m.allNamespaces {
		var own corev1.Namespace
		if err := m.Client.Get(ctx, client.ObjectKey{Name: m.Namespace}, &own); err != nil {
			return fmt.Errorf("get the labels of the namespace: %w", err)
		}
		into.Namespaces[own.Name] = own.Labels
		return nil
	}
	var list corev1.NamespaceList
	err := m.listIfAllowed(ctx, "labels of namespaces", &list)
	for i := range list.Items {
		into.Namespaces[list.Items[i].Name] = list.Items[i].Labels
	}
	return err
}

// otherWorkloadKinds are the kinds that Reloader restarts and that no policy selects by default, with the path of their Pod templates.
var otherWorkloadKinds = []struct {
	schema.GroupVersionKind
	template []string
}{
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "CronJob"}, []string{"spec", "jobTemplate", "spec", "template"}},
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "Job"}, []string{"spec", "template"}},
	{schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: "Rollout"}, []string{"spec", "template"}},
	{schema.GroupVersionKind{Group: "apps.openshift.io", Version: "v1", Kind: "DeploymentConfig"}, []string{"spec", "template"}},
}

// readOtherWorkloads lists the workloads of otherWorkloadKinds.
func (m migrationReader) readOtherWorkloads(ctx context.Context, into *migrate.Cluster) error {
	for _, kind := range otherWorkloadKinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := m.listIfAllowed(ctx, kind.Kind+"s", list); err != nil {
			return err
		}
		for i := range list.Items {
			found, err := workloadFromUnstructured(&list.Items[i], kind.template)
			if err != nil {
				return err
			}
			into.Workloads = append(into.Workloads, found)
		}
	}
	return nil
}

func workloadFromUnstructured(object *unstructured.Unstructured, path []string) (migrate.Workload, error) {
	found := migrate.Workload{
		Namespace: object.GetNamespace(), Kind: object.GetKind(), Name: object.GetName(), Annotations: object.GetAnnotations(),
	}
	if owner := metav1.GetControllerOfNoCopy(object); owner != nil && owner.Kind == "CronJob" {
		// Report a Job under its CronJob, whose name people know.
		found.Kind = owner.Kind
		found.Name = owner.Name
	}
	if kind, _, _ := unstructured.NestedString(object.Object, "spec", "workloadRef", "kind"); kind == string(v1alpha1.Deployment) {
		found.ReferencedDeployment, _, _ = unstructured.NestedString(object.Object, "spec", "workloadRef", "name")
	}
	steps, _, _ := unstructured.NestedSlice(object.Object, "spec", "strategy", "canary", "steps")
	_, blueGreen, _ := unstructured.NestedMap(object.Object, "spec", "strategy", "blueGreen")
	found.Progressive = len(steps) > 0 || blueGreen
	if object.GetKind() == string(v1alpha1.ArgoRollout) {
		eviction := argo.Eviction{Rollout: &argo.Rollout{}}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, eviction.Rollout)
		found.Downtime = err != nil || eviction.DowntimeMessage() != ""
	}
	var parsed corev1.PodTemplateSpec
	template, _, err := unstructured.NestedMap(object.Object, path...)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(template, &parsed)
	}
	if err != nil {
		return found, fmt.Errorf("read the Pod template of %s in namespace %s: %w", found, found.Namespace, err)
	}
	found.TemplateAnnotations = parsed.Annotations
	found.Consumes = migrate.Consumed(&parsed.Spec)
	return found, nil
}
