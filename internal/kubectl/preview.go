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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/preview"
	"github.com/kick-dev/kick/webhooks"
)

func newPreview(c *connection) *cobra.Command {
	var (
		files   policyFiles
		offline bool
		as      format
	)
	cmd := &cobra.Command{
		Use:   "preview -f POLICY.yaml",
		Short: "Show what a policy would do before it is stored",
		Long: "Checks policies as the API server and the webhook would, and shows what they would do: which workloads and\n" +
			"sources they would manage, which other policies select those, whose Pods are stale now, and when the schedule\n" +
			"opens. A malformed policy gets the errors of the webhook, and no cluster is needed for that. Nothing is stored.",
		Example: "  kubectl kick preview -f policy.yaml\n  kubectl kick preview --offline -R -f manifests/",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			policies, err := files.read(cmd.Context(), c.streams.In)
			if err != nil {
				return err
			}
			return c.preview(cmd.Context(), policies, offline, as)
		},
	}
	files.addFlags(cmd)
	cmd.Flags().BoolVar(&offline, "offline", false, "Only check, without a cluster")
	formatFlag(cmd, &as, formatText, formatJSON, formatYAML)
	utilruntime.Must(cmd.MarkFlagRequired("filename"))
	return cmd
}

func (c *connection) preview(ctx context.Context, policies []v1alpha1.Policy, offline bool, as format) error {
	s := &session{connection: c}
	now := time.Now()
	if !offline {
		opened, err := c.open()
		if err != nil {
			return err
		}
		s = opened
		s.locate(ctx)
		now = s.now()
	}
	var reports []preview.Report
	for _, p := range policies {
		more, err := s.previewOf(ctx, p, offline)
		if err != nil {
			return err
		}
		reports = append(reports, more...)
	}
	return write(c.streams.Out, as, reports, func(out io.Writer) error {
		for i, report := range reports {
			if i > 0 && !report.Continued {
				fmt.Fprintln(out) //nolint:errcheck // the next write returns it
			}
			if err := report.WriteText(out, now); err != nil {
				return err
			}
		}
		return nil
	})
}

// previewOf makes a report for each namespace in which a policy would meet workloads, and at least one.
func (s *session) previewOf(ctx context.Context, p v1alpha1.Policy, offline bool) (reports []preview.Report, err error) {
	parsed, _ := policy.Parse(p)
	if !parsed.Cluster {
		p.SetNamespace(cmp.Or(p.GetNamespace(), s.namespace, metav1.NamespaceDefault))
	}
	whole := preview.Report{
		Namespace: p.GetNamespace(), Policy: cmp.Or(p.GetName(), p.GetGenerateName()), Offline: offline,
		Cluster: parsed.Cluster, OnlyRestrains: parsed.OnlyRestrains,
		Force: explain.ForceOf(policy.Scope{Policies: []policy.Policy{parsed}}),
	}
	if offline {
		whole.Schedule, whole.Warnings = preview.ScheduleOf(parsed.Schedule, time.Now()), webhooks.SpecAdvice(p.Terms(), parsed, time.Now())
		return []preview.Report{whole}, nil
	}
	installed, _ := s.installation(ctx) // The inspector notes a failure.
	scopes := s.scopes(installed)
	whole.Schedule, whole.Warnings = preview.ScheduleOf(parsed.Schedule, s.now()), webhooks.Advice(ctx, scopes, s.clock, p)
	var namespaces []string
	if namespaces, whole.Replaces, err = reachOf(ctx, scopes, p); err != nil {
		return nil, err
	}
	for _, namespace := range namespaces {
		report := whole
		report.Namespace, report.Continued = namespace, len(reports) > 0
		if err := s.previewWorkloads(ctx, p, parsed, &report); err != nil {
			return nil, err
		}
		if !parsed.Cluster || len(report.Workloads)+len(report.Released) > 0 {
			reports = append(reports, report)
		}
	}
	if len(reports) == 0 {
		reports = append(reports, whole)
	}
	return reports, nil
}

// reachOf lists the namespaces of a policy, and those of a stored policy that it would replace.
func reachOf(ctx context.Context, scopes *facts.Scopes, p v1alpha1.Policy) (namespaces []string, replaces bool, err error) {
	versions, err := scopes.Stored(ctx, p.GetNamespace())
	if err != nil {
		return nil, false, err
	}
	versions = slices.DeleteFunc(versions, func(old v1alpha1.Policy) bool {
		return client.ObjectKeyFromObject(old) != client.ObjectKeyFromObject(p)
	})
	for _, version := range append(versions, p) {
		more, err := scopes.NamespacesOf(ctx, version)
		if err != nil {
			return nil, false, err
		}
		namespaces = merged(namespaces, more)
	}
	return namespaces, len(versions) > 0, nil
}

// previewWorkloads looks at the workloads as if the policy were stored.
func (s *session) previewWorkloads(ctx context.Context, p v1alpha1.Policy, parsed policy.Policy, report *preview.Report) error {
	inspector, err := s.inspect(ctx, report.Namespace)
	if err != nil {
		return err
	}
	scopes := s.scopes(inspector.installed)
	before, err := scopes.Policies(ctx, report.Namespace)
	if err != nil {
		return err
	}
	scopes.Cache, inspector.policies.tried, inspector.observe = inspector.policies, p, true
	after, err := scopes.Policies(ctx, report.Namespace)
	if err != nil {
		return err
	}
	workloads, err := s.workloads().InNamespace(ctx, report.Namespace)
	if err != nil {
		return err
	}
	slices.SortFunc(workloads, func(a, b *workload.Workload) int { return strings.Compare(a.Key.String(), b.Key.String()) })
	held, err := s.heldClaims(ctx, report.Namespace, workloads)
	if err != nil {
		return err
	}
	for _, w := range workloads {
		reaching := reachers(after, w)
		if !slices.Contains(reaching, parsed.Name) {
			if slices.Contains(reachers(before, w), parsed.Name) {
				report.Released = append(report.Released, shown(w.Key.Kind, w.Key.Name))
			}
			continue
		}
		of, err := inspector.reportOn(ctx, w)
		if err != nil {
			return err
		}
		report.Workloads = append(report.Workloads, preview.Workload{
			Name: shown(w.Key.Kind, w.Key.Name), Sources: of.Sources, Verdict: of.Verdict, Decision: of.Decision,
			Others: slices.DeleteFunc(reaching, func(name string) bool { return name == parsed.Name }), Warning: held[w.Key],
		})
		report.Unseen = merged(report.Unseen, of.Unseen)
	}
	report.Unseen, report.Canaries = merged(inspector.notes, report.Unseen), trialsUnder(after, workloads, report)
	return nil
}

// reachers names the policies that manage or restrain a workload.
func reachers(policies []policy.Policy, w *workload.Workload) (names []string) {
	for _, p := range policies {
		if p.Reaches(w.Labels(), policies) {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return names
}

func merged(lists ...[]string) []string {
	var all []string
	for _, item := range slices.Concat(lists...) {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}
