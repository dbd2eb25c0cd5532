//go:build cluster

package integration

import (
	"context"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// policyEdit is an edit of a policy while KICK is down, with the objects that the edit needs.
type policyEdit struct {
	name   string
	edit   func(*v1alpha1.KickPolicySpec)
	before func(ctx context.Context)
}

const shortDeadline = "a short deadline"

func lasts(length time.Duration) *v1alpha1.Duration { return &v1alpha1.Duration{Duration: length} }

// policyEdits returns the possible edits. Each is far from any time at which its effect would change.
func (g generator) policyEdits() []policyEdit {
	s := g.scenario
	window := func(kind v1alpha1.WindowKind, begins time.Duration) func(*v1alpha1.KickPolicySpec) {
		cron := at(time.Now().UTC().Add(begins))
		return func(p *v1alpha1.KickPolicySpec) {
			p.Schedule.Windows = append(p.Schedule.Windows, v1alpha1.Window{Kind: kind, Cron: cron, Duration: "8h", TimeZone: "UTC"})
		}
	}
	cron := func(text string) func(*v1alpha1.KickPolicySpec) {
		return func(p *v1alpha1.KickPolicySpec) {
			p.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: text, Duration: "1h", TimeZone: "UTC"})
		}
	}
	provider := func(tool v1alpha1.GitOpsProvider) func(*v1alpha1.KickPolicySpec) {
		return func(p *v1alpha1.KickPolicySpec) { p.GitOps.Provider = tool }
	}
	flux := provider(v1alpha1.ProviderFlux)
	argo := provider(v1alpha1.ProviderArgoCD)
	return []policyEdit{
		{"a window that is open", window(v1alpha1.WindowAllow, -4*time.Hour), nil},
		{"a window that opens later", window(v1alpha1.WindowAllow, 4*time.Hour), nil},
		{"a freeze", window(v1alpha1.WindowDeny, -4*time.Hour), nil},
		{"a freeze later", window(v1alpha1.WindowDeny, 4*time.Hour), nil},
		{"a schedule that is none", cron("60 25 * * *"), nil},
		{"a window that never opens", cron("0 0 30 2 *"), nil},
		{"a dry run", func(p *v1alpha1.KickPolicySpec) { p.DryRun = true }, nil},
		{"suspended", func(p *v1alpha1.KickPolicySpec) { p.Suspend = true }, nil},
		{"a long quiet period", func(p *v1alpha1.KickPolicySpec) {
			p.Restart.QuietPeriod = lasts(time.Hour)
			p.Restart.MaxQuiet = lasts(2 * time.Hour)
		}, nil},
		{"a long interval", func(p *v1alpha1.KickPolicySpec) { p.Restart.MinInterval = lasts(time.Hour) }, nil},
		{"keys", func(p *v1alpha1.KickPolicySpec) { p.Discovery.Granularity = v1alpha1.GranularityKey }, nil},
		{"sources of a label none has", func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.DependencySelector = new(expression("tier", "Exists"))
		}, nil},
		{"the first source alone", func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.DependencySelector = new(expression("app", "In", s.sources[0].GetName()))
		}, nil},
		{"other workloads", func(p *v1alpha1.KickPolicySpec) { p.Discovery.WorkloadSelector = expression("app", "In", "other") }, nil},
		{shortDeadline, func(p *v1alpha1.KickPolicySpec) { p.Restart.RolloutDeadline = lasts(time.Second) }, nil},
		{"one at a time", func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = ptr.To[int32](1) }, nil},
		{"Flux, that does not know it", flux, nil},
		{"Flux, in sync", flux, func(ctx context.Context) { s.fluxOwner(ctx, "flux", ready(s.workload)) }},
		{"Flux, at work", flux, func(ctx context.Context) {
			s.fluxOwner(ctx, "flux", ready(s.workload),
				conditions(condition("Ready", "Unknown", "Progressing", 1), condition("Reconciling", "True", "Progressing", 1)))
		}},
		{"Flux, failed", flux, func(ctx context.Context) {
			s.fluxOwner(ctx, "flux", ready(s.workload), conditions(condition("Stalled", "True", "InvalidPath", 1)))
		}},
		{"Flux, twice", flux, func(ctx context.Context) {
			s.fluxOwner(ctx, "one", ready(s.workload))
			s.fluxOwner(ctx, "two", ready(s.workload))
		}},
		{"Argo CD, that does not know it", argo, nil},
		{"Argo CD, in sync", argo, func(ctx context.Context) { s.argoOwner(ctx) }},
		{"Argo CD, out of sync", argo, func(ctx context.Context) { s.argoOwner(ctx, withField("OutOfSync", "status", "sync", "status")) }},
		{"Argo CD, at work", argo, func(ctx context.Context) {
			s.argoOwner(ctx, withRunningOperation("Running", "waiting for healthy state of apps/Deployment/db"))
		}},
		{"Argo CD, frozen", argo, func(ctx context.Context) {
			s.argoOwner(ctx)
			change(ctx, project(s.namespace, s.name), withField([]any{object{
				"kind": "deny", "schedule": "0 0 * * *", "duration": "24h", "applications": []any{"*"},
			}}, "spec", "syncWindows"))
		}},
		{"any tool, in sync", provider(v1alpha1.ProviderAuto), func(ctx context.Context) { s.argoOwner(ctx) }},
		{"a second policy that is suspended", nil, func(ctx context.Context) {
			s.secondPolicy(ctx, func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
		}},
		{"a second policy that is a dry run", nil, func(ctx context.Context) {
			s.secondPolicy(ctx, func(p *v1alpha1.KickPolicySpec) { p.DryRun = true })
		}},
		{"a second policy that opens later", nil, func(ctx context.Context) {
			s.secondPolicy(ctx, window(v1alpha1.WindowAllow, 4*time.Hour))
		}},
	}
}

func (g generator) randomPolicy() {
	if g.neighbour != nil {
		g.edit = func(p *v1alpha1.KickPolicySpec) { p.Restart.MaxConcurrent = ptr.To[int32](1) }
		return
	}
	if g.chance(3) {
		return
	}
	drawn := []policyEdit{pick(g, g.policyEdits())}
	if g.chance(4) {
		drawn = append(drawn, pick(g, g.policyEdits()))
	}
	if len(drawn) == 2 && drawn[0].before != nil && drawn[1].before != nil {
		drawn = drawn[:1] // Both would make the same objects.
	}
	for _, a := range drawn {
		g.describe("policy: %s", a.name)
		g.hasShortDeadline = g.hasShortDeadline || a.name == shortDeadline
		if a.before != nil {
			g.downtimeSteps = slices.Insert(g.downtimeSteps, 0, step{a.name, a.before})
		}
		if a.edit != nil {
			earlier := g.edit
			g.edit = func(p *v1alpha1.KickPolicySpec) {
				earlier(p)
				a.edit(p)
			}
		}
	}
}

// fluxOwner is a Kustomization that owns the workload.
func (s *scenario) fluxOwner(ctx context.Context, suffix string, status ...func(o *unstructured.Unstructured)) {
	GinkgoHelper()
	owner := newObject(kustomizations, s.namespace, s.name+"-"+suffix, object{"spec": object{"interval": "1m"}})
	create(ctx, owner)
	report(ctx, owner, status...)
}

// argoOwner is an Application that owns the workload, in a project of its own.
func (s *scenario) argoOwner(ctx context.Context, edits ...func(o *unstructured.Unstructured)) {
	GinkgoHelper()
	owner := application(s.namespace, s.name, s.workload)
	put(owner, s.name, "spec", "project")
	for _, edit := range edits {
		edit(owner)
	}
	create(ctx, project(s.namespace, s.name), owner)
	change(ctx, s.workload, func(w client.Object) {
		annotations := w.GetAnnotations()
		for key, value := range tracked(w, s.name).GetAnnotations() {
			annotations = withKey(annotations, key, value)
		}
		w.SetAnnotations(annotations)
	})
}

// secondPolicy selects the workload, too.
func (s *scenario) secondPolicy(ctx context.Context, edit func(*v1alpha1.KickPolicySpec)) {
	GinkgoHelper()
	second := policyForLabel(s.namespace, s.name)
	second.Name += "-second"
	edit(&second.Spec)
	create(ctx, second)
}
