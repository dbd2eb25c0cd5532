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
		Long: "Checks KickPolicies as the API server and the webhook would, and shows what they would do: which workloads and\n" +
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

func (c *connection) preview(ctx context.Context, policies []*v1alpha1.KickPolicy, offline bool, as format) error {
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
		report, err := s.previewOf(ctx, p, offline)
		if err != nil {
			return err
		}
		reports = append(reports, report)
	}
	return write(c.streams.Out, as, reports, func(out io.Writer) error {
		for i, report := range reports {
			if i > 0 {
				fmt.Fprintln(out) //nolint:errcheck // the next write returns it
			}
			if err := report.WriteText(out, now); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *session) previewOf(ctx context.Context, p *v1alpha1.KickPolicy, offline bool) (preview.Report, error) {
	parsed, _ := policy.Parse(p)
	report := preview.Report{
		Namespace: p.Namespace, Policy: cmp.Or(p.Name, p.GenerateName), Offline: offline,
		Force: explain.ForceOf(policy.Scope{Policies: []policy.Policy{parsed}}),
	}
	if offline {
		report.Schedule = preview.ScheduleOf(parsed.Schedule, time.Now())
		report.Warnings = webhooks.SpecAdvice(&p.Spec, parsed, time.Now())
		report.Namespace = cmp.Or(p.Namespace, metav1.NamespaceDefault)
		return report, nil
	}
	if p.Namespace == "" {
		p.Namespace, report.Namespace = s.namespace, s.namespace
	}
	report.Schedule = preview.ScheduleOf(parsed.Schedule, s.now())
	err := s.previewWorkloads(ctx, p, parsed, &report)
	return report, err
}

// previewWorkloads looks at the workloads as if the policy were stored.
func (s *session) previewWorkloads(ctx context.Context, p *v1alpha1.KickPolicy, parsed policy.Policy, report *preview.Report) error {
	inspector, err := s.inspect(ctx, p.Namespace)
	if err != nil {
		return err
	}
	tried := &previewReader{Reader: s.client, policy: p}
	inspector.policies, inspector.observe = tried, true
	report.Warnings = webhooks.Advice(ctx, tried, s.clock, s.kickNamespace, p)
	stored, err := inspector.stored(ctx, p.Namespace)
	if err != nil {
		return err
	}
	workloads, err := s.workloads().InNamespace(ctx, p.Namespace)
	if err != nil {
		return err
	}
	slices.SortFunc(workloads, func(a, b *workload.Workload) int { return strings.Compare(a.Key.String(), b.Key.String()) })
	held, err := s.heldClaims(ctx, p.Namespace, workloads)
	if err != nil {
		return err
	}
	old, replaces := stored[p.Name]
	report.Replaces = replaces
	for _, w := range workloads {
		if replaces && old.SelectsWorkload(w.Labels()) && !parsed.SelectsWorkload(w.Labels()) {
			report.Released = append(report.Released, shown(w.Key.Kind, w.Key.Name))
		}
		if !parsed.SelectsWorkload(w.Labels()) {
			continue
		}
		of, err := inspector.reportOn(ctx, w)
		if err != nil {
			return err
		}
		report.Workloads = append(report.Workloads, preview.Workload{
			Name: shown(w.Key.Kind, w.Key.Name), Sources: of.Sources, Verdict: of.Verdict, Decision: of.Decision,
			Others: others(stored, p.Name, w), Warning: held[w.Key],
		})
		report.Unseen = merged(report.Unseen, of.Unseen)
	}
	report.Unseen = merged(inspector.notes, report.Unseen)
	return nil
}

// stored are the policies of a namespace, by name.
func (i *inspector) stored(ctx context.Context, namespace string) (map[string]policy.Policy, error) {
	var list v1alpha1.KickPolicyList
	if err := i.client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the policies of namespace %s: %w", namespace, err)
	}
	policies := map[string]policy.Policy{}
	for n := range list.Items {
		policies[list.Items[n].Name], _ = policy.Parse(&list.Items[n])
	}
	return policies, nil
}

// others are the other policies that select a workload.
func others(stored map[string]policy.Policy, name string, w *workload.Workload) []string {
	var names []string
	for other, p := range stored {
		if other != name && p.SelectsWorkload(w.Labels()) {
			names = append(names, other)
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

// previewReader reads from the cluster as if the previewed policy were stored.
type previewReader struct {
	client.Reader
	policy *v1alpha1.KickPolicy
}

// List implements client.Reader.
func (t *previewReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if err := t.Reader.List(ctx, list, options...); err != nil {
		return err
	}
	policies, ok := list.(*v1alpha1.KickPolicyList)
	if !ok {
		return nil
	}
	policies.Items = slices.DeleteFunc(policies.Items, func(p v1alpha1.KickPolicy) bool {
		return p.Namespace == t.policy.Namespace && p.Name == t.policy.Name
	})
	policies.Items = append(policies.Items, *t.policy)
	return nil
}
