package kubectl

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/policywarning"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/integration"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/preview"
)

func newPreview(p *plugin) *cobra.Command {
	var (
		files   policyFiles
		offline bool
		format  string
	)
	cmd := &cobra.Command{
		Use:   "preview -f POLICY.yaml",
		Short: "Show what a policy would do before you apply it",
		Long: "Validates policies as the API server and KICK's webhook would, and shows what they would do: which workloads, Secrets\n" +
			"and ConfigMaps they would manage, which other policies select the same workloads, which Pods are stale now, and when\n" +
			"the next window opens. With --offline it only validates, and needs no cluster. It changes nothing.",
		Example: "  kubectl kick preview -f policy.yaml\n  kubectl kick preview --offline -R -f manifests/",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			policies, err := files.read(cmd.Context(), p.In)
			if err != nil {
				return err
			}
			cluster := &connection.Cluster{}
			now := time.Now()
			if !offline {
				s, err := p.connect(cmd.Context())
				if err != nil {
					return err
				}
				defer s.ReportHealth(cmd.Context(), s.Namespace)()
				cluster = s.Cluster
				now = s.Now()
			}
			var reports []preview.Report
			for _, kickPolicy := range policies {
				more, err := previewOf(cmd.Context(), cluster, kickPolicy, offline)
				if err != nil {
					return err
				}
				reports = append(reports, more...)
			}
			reports[0].Warnings = slices.Concat(reports[0].Warnings, files.warnings)
			return write(p.Out, format, reports, func(out io.Writer) error { return writeReports(out, reports, now) })
		},
	}
	files.addFlags(cmd)
	cmd.Flags().BoolVar(&offline, "offline", false, "Only validate the policies, without a cluster")
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	utilruntime.Must(cmd.MarkFlagRequired("filename"))
	return cmd
}

func writeReports(out io.Writer, reports []preview.Report, now time.Time) error {
	for i, report := range reports {
		if i > 0 && !report.Continued {
			fmt.Fprintln(out) //nolint:errcheck // the next write returns it
		}
		if err := report.WriteText(out, now); err != nil {
			return err
		}
	}
	return nil
}

// refuseAmbiguousWindows does as the webhook does: it accepts the windows that the stored version of a policy has. Offline there is none.
func refuseAmbiguousWindows(ctx context.Context, cluster *connection.Cluster, p v1alpha1.Policy) error {
	errs := policy.Refusals(p)
	if len(errs) > 0 && cluster.Client != nil {
		stored := p.DeepCopyObject().(v1alpha1.Policy) // The client clears it.
		if cluster.Client.Get(ctx, client.ObjectKeyFromObject(p), stored) == nil {
			errs = policy.AddedErrors(policy.Refusals(stored), errs)
		}
	}
	return invalidObject(p.PolicyKind(), p.GetName(), errs)
}

// previewOf makes a report for each namespace in which a policy would select workloads, and at least one report. Offline, cluster is the
// zero value.
func previewOf(ctx context.Context, cluster *connection.Cluster, p v1alpha1.Policy, offline bool) (reports []preview.Report, err error) {
	parsed, _ := policy.Parse(p)
	if !parsed.Cluster {
		p.SetNamespace(cmp.Or(p.GetNamespace(), cluster.Namespace, metav1.NamespaceDefault))
	}
	baseReport := preview.Report{
		Namespace: p.GetNamespace(), Policy: cmp.Or(p.GetName(), p.GetGenerateName()), Offline: offline,
		Cluster: parsed.Cluster, RestrictOnly: parsed.RestrictOnly,
		Mode: explain.PolicyModeOf(policy.Effective{Policies: []policy.Policy{parsed}}),
	}
	if err := refuseAmbiguousWindows(ctx, cluster, p); err != nil {
		return nil, err
	}
	if offline {
		baseReport.Schedule = preview.ScheduleOf(parsed.Schedule, time.Now())
		baseReport.Warnings = policywarning.FromSpec(p.Terms(), parsed, time.Now())
		return []preview.Report{baseReport}, nil
	}
	cluster, _ = cluster.AtOneMoment([]string{p.GetNamespace()})
	inspectors, err := inspect.NewInspectors(ctx, cluster, p.GetNamespace())
	if err != nil {
		return nil, err
	}
	installed, _ := cluster.Manager(ctx) // The inspectors have noted a refusal.
	resolver := inspect.NewResolver(cluster, installed)
	baseReport.Schedule = preview.ScheduleOf(parsed.Schedule, cluster.Now())
	canRead := func(workload.Key) bool { return true } // The user's own permissions list the workloads.
	baseReport.Warnings = policywarning.InCluster(ctx, resolver, p, cluster.Now(), canRead)
	baseReport.Warnings = append(baseReport.Warnings, missingCRDWarnings(cluster.Client.RESTMapper(), &p.Terms().Discovery)...)
	var namespaces []string
	if namespaces, baseReport.Replaces, err = affectedNamespaces(ctx, resolver, p); err != nil {
		return nil, err
	}
	baseReport.Forbidden = inspect.ForbiddenPolicyReads(resolver)
	forecast := &canary.Forecast{Policy: parsed}
	for _, namespace := range namespaces {
		report := baseReport
		report.Namespace = namespace
		report.Continued = len(reports) > 0
		if err := previewWorkloads(ctx, inspectors.In(namespace), p, forecast, &report); err != nil {
			return nil, err
		}
		if !parsed.Cluster || len(report.Workloads)+len(report.Released) > 0 {
			reports = append(reports, report)
		}
	}
	if len(reports) == 0 {
		reports = append(reports, baseReport)
	}
	preview.AddCanaries(reports, forecast)
	return reports, nil
}

// missingCRDWarnings warns of the integrations that a policy enables, and whose CRD is not installed.
func missingCRDWarnings(mapper meta.RESTMapper, discovery *v1alpha1.Discovery) (warnings []string) {
	for _, f := range integration.All {
		if !f.RequestedBy(discovery) {
			continue
		}
		if _, err := mapper.KindFor(f.Resource); meta.IsNoMatchError(err) {
			warnings = append(warnings, fmt.Sprintf("the API server does not serve %s: %s", f.Resource.GroupResource(), f.InstallHint()))
		}
	}
	return warnings
}

// affectedNamespaces lists the namespaces of a policy, and those of a stored policy that it would replace.
func affectedNamespaces(ctx context.Context, resolver *facts.Resolver, p v1alpha1.Policy) (namespaces []string, replaces bool, err error) {
	versions, err := resolver.ListPolicies(ctx, p.GetNamespace())
	if err != nil {
		return nil, false, err
	}
	versions = slices.DeleteFunc(versions, func(old v1alpha1.Policy) bool {
		return client.ObjectKeyFromObject(old) != client.ObjectKeyFromObject(p)
	})
	for _, version := range append(versions, p) {
		more, err := resolver.NamespacesOf(ctx, version)
		if err != nil {
			return nil, false, err
		}
		namespaces = union(namespaces, more)
	}
	return namespaces, len(versions) > 0, nil
}

// previewWorkloads checks the workloads as if the policy were stored.
func previewWorkloads(
	ctx context.Context, inspector *inspect.Inspector, p v1alpha1.Policy, forecast *canary.Forecast, report *preview.Report,
) error {
	name := forecast.Policy.Name
	resolver := inspector.Resolver()
	before, err := resolver.Policies(ctx, report.Namespace)
	if err != nil {
		return err
	}
	inspector.Assume(p)
	after, err := resolver.Policies(ctx, report.Namespace)
	if err != nil {
		return err
	}
	if (policy.Effective{Policies: after}).KindForbidden(v1alpha1.Secret) && facts.Parsed(p).IncludesSourceKind(v1alpha1.Secret) {
		report.Warnings = append(slices.Clip(report.Warnings), policy.SecretsNotFollowed+": a change of a Secret does not cause a restart")
	}
	workloads, err := resolver.Workloads.InNamespace(ctx, report.Namespace)
	if err != nil {
		return err
	}
	slices.SortFunc(workloads, func(a, b *workload.Workload) int { return strings.Compare(a.Key.String(), b.Key.String()) })
	claimWarnings, err := volumeClaimWarnings(ctx, resolver.Workloads.Live, report.Namespace, workloads)
	if err != nil {
		return err
	}
	for _, w := range workloads {
		policyNames := applicablePolicyNames(after, w)
		if !slices.Contains(policyNames, name) {
			if slices.Contains(applicablePolicyNames(before, w), name) {
				report.Released = append(report.Released, w.Key.ID().String())
			}
			continue
		}
		explanation, err := inspector.Report(ctx, w)
		if err != nil {
			return err
		}
		report.Workloads = append(report.Workloads, preview.Workload{
			Name: w.Key.ID().String(), Sources: explanation.Sources, Result: explanation.Result,
			FirstRead: explanation.OnlyFirstReadChanges, Decision: explanation.Decision,
			OtherPolicies: slices.DeleteFunc(policyNames, func(other string) bool { return other == name }),
			Warning:       claimWarnings[w.Key],
			SparedByKey:   !forecast.Policy.ByKey && preview.ReadsOnlySomeKeys(w.References(), explanation.Sources),
			Advice: slices.Concat(explanation.Warnings, preview.GeneratedSourceWarnings(explanation.Sources),
				preview.ReloadSidecarWarnings(w, explanation.Sources),
				preview.ExternalRestartWarnings(w, before, after, explanation.Now)),
		})
		if conflict := w.Manifest().Conflict(); conflict.Cause != "" {
			report.Warnings = append(slices.Clip(report.Warnings), fmt.Sprintf("%s: %s", w.Key.ID().String(), conflict))
		}
		report.Forbidden = union(report.Forbidden, explanation.ForbiddenReads)
	}
	report.Forbidden = union(inspector.ForbiddenReads, report.Forbidden)
	return resolver.AddToForecast(ctx, forecast, workloads, func(c facts.Consumer) []sourceref.Source {
		return report.SourcesOf(c.Workload.Key.ID().String(), c.Workload.References())
	})
}

// applicablePolicyNames names the policies that manage or restrict a workload.
func applicablePolicyNames(policies []policy.Policy, w *workload.Workload) (names []string) {
	for _, p := range policies {
		if p.AppliesTo(w.ForPolicy(), policies) {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return names
}

func union(lists ...[]string) []string {
	var all []string
	for _, item := range slices.Concat(lists...) {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// volumeClaimWarnings warns of volume claims that would block the restart of a workload. A user who may not list claims gets no warnings.
func volumeClaimWarnings(
	ctx context.Context, reader client.Reader, namespace string, all []*workload.Workload,
) (map[workload.Key]string, error) {
	var claims corev1.PersistentVolumeClaimList
	switch err := reader.List(ctx, &claims, client.InNamespace(namespace)); {
	case apierrors.IsForbidden(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("list the volume claims of namespace %s: %w", namespace, err)
	}
	warnings := map[workload.Key]string{}
	for _, w := range all {
		if deployment, ok := w.Object().(*appsv1.Deployment); ok {
			warnings[w.Key] = rollout.VolumeDeadlockWarning(deployment, claims.Items)
		}
	}
	return warnings, nil
}
