package policywarning

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func app(name string) nearbyWorkload {
	own := labels.Set{"app": name}
	return nearbyWorkload{
		Name: "deployment/" + name, Labels: own,
		policyWorkload: policy.Workload{Kind: v1alpha1.Deployment, Labels: own},
	}
}

// marked is a workload with a label, and an annotation, of which one may be empty.
func marked(name, label, annotation string) nearbyWorkload {
	n := app(name)
	if label != "" {
		n.Labels[label] = "x"
	}
	if annotation != "" {
		n.policyWorkload.Annotations = map[string]string{annotation: "x"}
	}
	return n
}

func TestWarningsForValidButQuestionablePolicies(t *testing.T) {
	web := func(edit func(*v1alpha1.KickPolicySpec)) *v1alpha1.KickPolicy {
		p := policyOf(matching("app", "web"))
		if edit != nil {
			edit(&p.Spec)
		}
		return p
	}
	windows := policyWithWindows
	provider := func(provider v1alpha1.GitOpsProvider) *v1alpha1.KickPolicy {
		return web(func(s *v1alpha1.KickPolicySpec) { s.GitOps.Provider = provider })
	}
	restart := func(quiet, most time.Duration) *v1alpha1.KickPolicy {
		return web(func(s *v1alpha1.KickPolicySpec) {
			s.Restart.QuietPeriod = &v1alpha1.Duration{Duration: quiet}
			s.Restart.MaxQuiet = &v1alpha1.Duration{Duration: most}
		})
	}
	workloads := func(workloads ...nearbyWorkload) clusterState {
		return clusterState{workloads: workloads, workloadsListed: true}
	}
	beside := func(p *v1alpha1.KickPolicy, workloads ...nearbyWorkload) clusterState {
		p.Name = "other"
		return clusterState{policies: []policy.Policy{parse(t, p)}, workloads: workloads}
	}
	const (
		argo   = "spec.gitOps.provider: is None, but the labels or annotations of deployment/web show that ArgoCD deploys it; to make restarts wait for ArgoCD, set ArgoCD or Auto"
		flux   = "spec.gitOps.provider: is None, but the labels or annotations of deployment/web show that Flux deploys it; to make restarts wait for Flux, set Flux or Auto"
		never  = "spec.schedule.windows: the schedule is never open within the next 366 days, so every restart is blocked; check the Allow and Deny windows"
		shared = "spec.discovery.workloadSelector: KickPolicy other also selects deployment/web, so a restart waits until both policies allow it"
	)
	for name, tc := range map[string]struct {
		policy *v1alpha1.KickPolicy
		state  clusterState
		want   []string
	}{
		"a plain policy":                            {web(nil), workloads(app("web"), app("db")), nil},
		"in KICK's own namespace":                   {web(nil), clusterState{inOwnNamespace: true, workloadsListed: true}, []string{"metadata.namespace: this is KICK's own namespace, where policies have no effect; create the policy in the namespace of your workloads"}},
		"the selector {}":                           {policyOf(metav1.LabelSelector{}), workloads(app("web")), nil},
		"the selector {} before the first workload": {policyOf(metav1.LabelSelector{}), workloads(), nil},
		"a selector that misses":                    {web(nil), workloads(app("db")), []string{"spec.discovery.workloadSelector: app=web selects no workload; labels that exist there: app=db"}},
		"workloads that could not be read":          {web(nil), clusterState{}, nil},
		"a freeze to come":                          {windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: "2026-12-20", Until: "2027-01-04"}), clusterState{}, nil},
		"a freeze that is over":                     {windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, Until: "2026-01-04"}), clusterState{}, []string{"spec.schedule.windows[0]: the freeze until the end of 2026-01-04 (UTC) has ended; you can remove it"}},
		"a date that a tool has rewritten":          {windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, Until: "2027-01-04T00:00:00Z"}), clusterState{}, []string{`spec.schedule.windows[0].until: the window ends at the start of 2027-01-04 (00:00 UTC); to include that day, write "2027-01-04" with the quotes`}},
		"an overlap":                                {web(nil), beside(web(nil), app("web")), []string{shared}},
		"an overlap with {}":                        {web(nil), beside(policyOf(metav1.LabelSelector{}), app("web"), app("db")), []string{shared}},
		"a dry run beside it":                       {web(func(s *v1alpha1.KickPolicySpec) { s.DryRun = true }), beside(web(nil), app("web")), nil},
		"beside one that is suspended":              {web(nil), beside(web(func(s *v1alpha1.KickPolicySpec) { s.Suspend = true }), app("web")), nil},
		"two policies and no workload":              {web(nil), beside(web(nil)), nil},
		"a policy beside it":                        {web(nil), beside(policyOf(matching("app", "db")), app("web"), app("db")), nil},
		"windows that open":                         {windows(open("0 2 * * *", "2h", "")), clusterState{}, nil},
		"windows forbidden all the time":            {windows(open("0 2 * * *", "2h", ""), window(v1alpha1.WindowDeny, "0 1 * * *", "4h", "")), clusterState{}, []string{never}},
		"an opening in a year":                      {windows(open("0 0 5 8 *", "1h", "")), clusterState{}, nil},
		"an opening in four years":                  {windows(open("0 0 29 2 *", "1h", "")), clusterState{}, []string{never}},
		"a window longer than its period":           {windows(open("0 2 * * *", "25h", "")), clusterState{}, []string{"spec.schedule.windows[0]: the window starts again before its duration of 25h is over, so it is always active; shorten the duration"}},
		"a window as long as its period":            {windows(open("0 2 * * *", "24h", "")), clusterState{}, []string{"spec.schedule.windows[0]: the window starts again before its duration of 24h is over, so it is always active; shorten the duration"}},
		"a window shorter than its period":          {windows(open("0 2 * * *", "23h59m", "")), clusterState{}, nil},
		"a day in a zone with a day of 25h":         {windows(open("0 12 * * *", "24h", "Europe/Berlin")), clusterState{}, nil},
		"a window of days on workdays":              {windows(open("0 2 * * 1-5", "25h", "")), clusterState{}, nil},
		"a window over the weekend":                 {windows(open("0 2 * * 1-5", "73h", "")), clusterState{}, []string{"spec.schedule.windows[0]: the window starts again before its duration of 73h is over, so it is always active; shorten the duration"}},
		"a window each minute":                      {windows(open("* * * * *", "1m", "")), clusterState{}, []string{"spec.schedule.windows[0]: the window starts again before its duration of 1m is over, so it is always active; shorten the duration"}},
		"a window each minute of some days":         {windows(open("* * 1-20 * *", "1m", "")), clusterState{}, nil},
		"a Deny that never ends":                    {windows(open("0 2 * * *", "1h", ""), window(v1alpha1.WindowDeny, "0 * * * *", "2h", "")), clusterState{}, []string{never, "spec.schedule.windows[1]: the window starts again before its duration of 2h is over, so it is always active; shorten the duration"}},
		"a quiet period beyond its bound":           {restart(2*time.Minute, time.Minute), clusterState{}, []string{"spec.restart.maxQuiet: 1m0s is less than the quietPeriod of 2m0s, so KICK never waits for the whole quiet period; raise maxQuiet or lower quietPeriod"}},
		"a quiet period up to its bound":            {restart(time.Minute, time.Minute), clusterState{}, nil},
		"Argo CD's annotation":                      {web(nil), workloads(marked("web", "", "argocd.argoproj.io/tracking-id")), []string{argo}},
		"Argo CD's own label":                       {web(nil), workloads(marked("web", "argocd.argoproj.io/instance", "")), []string{argo}},
		"the label of any Helm chart":               {web(nil), workloads(marked("web", "app.kubernetes.io/instance", "")), nil},
		"Flux's label, of a Kustomization":          {web(nil), workloads(marked("web", "kustomize.toolkit.fluxcd.io/name", "")), []string{flux}},
		"Flux's label, of a HelmRelease":            {provider(v1alpha1.ProviderNone), workloads(marked("web", "helm.toolkit.fluxcd.io/name", "")), []string{flux}},
		"marks on a workload beside it":             {web(nil), workloads(app("web"), marked("db", "helm.toolkit.fluxcd.io/name", "")), nil},
		"marks, and the provider Auto":              {provider(v1alpha1.ProviderAuto), workloads(marked("web", "helm.toolkit.fluxcd.io/name", "")), nil},
		"marks, and another provider":               {provider(v1alpha1.ProviderArgoCD), workloads(marked("web", "helm.toolkit.fluxcd.io/name", "")), nil},
		"everything at once, in its own order": {
			policyOf(metav1.LabelSelector{}), beside(policyOf(matching("app", "web")), marked("a", "helm.toolkit.fluxcd.io/name", ""), marked("web", "helm.toolkit.fluxcd.io/name", "")),
			[]string{shared, "spec.gitOps.provider: is None, but the labels or annotations of deployment/a (and 1 more) show that Flux deploys it; to make restarts wait for Flux, set Flux or Auto"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tc.state.now = noon
			if diff := cmp.Diff(tc.want, collectWarnings(tc.policy, parse(t, tc.policy), tc.state)); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestWithoutSecretsTheSettingsForSecretsGetAWarning(t *testing.T) {
	parsed := policy.Policy{
		Expiry: time.Hour, SharedSources: []sourceref.Source{{Kind: v1alpha1.ConfigMap, Name: "ca"}, {Kind: v1alpha1.Secret, Name: "db"}},
	}
	if got := FromSpec(&v1alpha1.KickPolicySpec{}, parsed, noon); len(got) > 0 {
		t.Errorf("with Secrets: %q", got)
	}
	parsed.WithoutSecrets = true
	want := []string{
		"spec.schedule.expiry: has no effect on certificates in Secrets, because " + policy.SecretsNotFollowed,
		"spec.restart.sharedSources: secret/db has no effect, because " + policy.SecretsNotFollowed,
	}
	if diff := cmp.Diff(want, FromSpec(&v1alpha1.KickPolicySpec{}, parsed, noon)); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
