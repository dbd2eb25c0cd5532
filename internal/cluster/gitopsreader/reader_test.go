package gitopsreader

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

func TestAToolIsReadableOnceItsKindsAreServed(t *testing.T) {
	f := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Absent)
	f.expectPresence(v1alpha1.ProviderFlux, gitops.Absent)

	f.serve(applicationKind, gitops.HelmRelease)
	f.discover()
	f.expectPresence(v1alpha1.ProviderFlux, gitops.Available) // without kustomize-controller
	f.expectNotified("shop/Deployment/web")
	if now := f.watches.availability(v1alpha1.ProviderArgoCD); now.Presence != gitops.Unavailable {
		t.Errorf("Argo CD without projects: %+v", now)
	}

	f.serve(applicationKind, projectKind, gitops.HelmRelease)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
}

func TestUnwantedKindsCostNoRequest(t *testing.T) {
	f := newFixture(t, Options{})
	f.serve(applicationKind, projectKind, gitops.Kustomization, gitops.HelmRelease)
	f.wanted = nil
	f.discover()
	if actions := append(f.served.Actions(), f.client.Actions()...); len(actions) > 0 {
		t.Errorf("asked: %v", actions)
	}
	f.wanted = []v1alpha1.GitOpsProvider{v1alpha1.ProviderFlux}
	f.discover()
	f.expectPresence(v1alpha1.ProviderFlux, gitops.Available)
	requests := len(f.served.Actions())
	f.discover()
	if again := len(f.served.Actions()); again != requests {
		t.Errorf("asked again for kinds that are watched: %d requests after %d", again, requests)
	}
	for _, action := range f.client.Actions() {
		if action.GetResource().Group == "argoproj.io" {
			t.Errorf("asked for %s", action.GetResource())
		}
	}
}

func TestANamespacedReaderMakesNoClusterWideRequest(t *testing.T) {
	f := newFixture(t, Options{Namespaces: []string{"shop", "argocd"}, ArgoCDNamespaces: []string{"argocd"}},
		newApplication("argocd", "shop", "", "web"), newApplication("other", "other", "", "api"))
	f.serve(applicationKind, projectKind)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	f.expectNotified("shop/Deployment/web")
	namespaces := map[string]bool{}
	for _, action := range f.client.Actions() {
		namespaces[action.GetNamespace()] = true
	}
	if diff := cmp.Diff(map[string]bool{"shop": true, "argocd": true}, namespaces); diff != "" {
		t.Errorf("namespaces (-want +got):\n%s", diff)
	}
}

// The tools usually have their own namespaces. "Does not exist" would send the user looking in the wrong place.
func TestAnOwnerOutsideTheNamespacesIsNotReportedAsMissing(t *testing.T) {
	f := newFixture(t, Options{Namespaces: []string{"shop"}}, newApplication("argocd", "shop", "", "web"), newApplication("shop", "own", "", "api"))
	f.serve(applicationKind, projectKind, gitops.Kustomization)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	f.expectPresence(v1alpha1.ProviderFlux, gitops.Available)

	web := newWorkload(t, "web", map[string]string{gitops.TrackingAnnotation: "shop:apps/Deployment:shop/web"})
	web.Object().SetLabels(map[string]string{"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"})
	for _, provider := range []v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD, v1alpha1.ProviderFlux} {
		facts := f.Facts(t.Context(), web, []v1alpha1.GitOpsProvider{provider})
		if _, block := facts.Owner(provider); !strings.Contains(block.Message, "not in any namespace that KICK reads: shop") {
			t.Errorf("%s: %s", provider, block.Message)
		}
	}
	facts := f.Facts(t.Context(), newWorkload(t, "api", nil), []v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD})
	owner, block := facts.Owner(v1alpha1.ProviderArgoCD)
	if block != nil {
		t.Fatal(block.Message)
	}
	if block := owner.CheckWindows(time.Now(), false); block == nil || !strings.Contains(block.Message, "not in any namespace that KICK reads: shop") {
		t.Errorf("the project: %+v", block)
	}
}

func TestAForbiddenKindIsUnavailableUntilPermitted(t *testing.T) {
	f := newFixture(t, Options{})
	f.forbidden["appprojects"] = true
	f.serve(applicationKind, projectKind)
	f.discover()
	f.eventually("the missing permission is named", func() bool {
		f.discover()
		now := f.watches.availability(v1alpha1.ProviderArgoCD)
		return now.Presence == gitops.Unavailable && strings.Contains(now.Message, "does not have permission to list or watch appprojects.argoproj.io")
	})
	f.mu.Lock()
	f.forbidden["appprojects"] = false
	f.mu.Unlock()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
}

func TestAnObjectAppearsWithTheFirstListAndNotWithAnUpdate(t *testing.T) {
	f := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	f.serve(applicationKind, projectKind)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	f.expectNotified("shop/Deployment/web")
	listed := f.added.Load()
	f.update(newApplication("argocd", "shop", "", "api"))
	f.expectNotified("shop/Deployment/api", "shop/Deployment/web")
	if updated := f.added.Load(); !listed || updated {
		t.Errorf("appeared with the list: %t, with the update: %t", listed, updated)
	}
}

func TestEventsNotifyTheAffectedWorkloads(t *testing.T) {
	shop := newApplication("argocd", "shop", "", "web")
	team := newApplication("team", "team", "p", "api", "db")
	project := newProject("p")
	f := newFixture(t, Options{}, shop, team, project, newProject("default"), newProject("global"))
	f.serve(applicationKind, projectKind, gitops.HelmRelease)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	f.expectPresence(v1alpha1.ProviderFlux, gitops.Available)
	f.expectNotified("shop/Deployment/web", "shop/Deployment/api", "shop/Deployment/db")

	set := func(o *unstructured.Unstructured, value any, path ...string) {
		t.Helper()
		if err := unstructured.SetNestedField(o.Object, value, path...); err != nil {
			t.Fatal(err)
		}
		f.update(o)
	}
	set(shop, "now", "status", "reconciledAt") // Such writes notify nobody, which the next expectation shows.
	set(team, "OutOfSync", "status", "sync", "status")
	f.expectNotified("shop/Deployment/api", "shop/Deployment/db")

	moved := newApplication("argocd", "shop", "", "web2")
	f.update(moved)
	f.expectNotified("shop/Deployment/web", "shop/Deployment/web2")

	set(project, []any{map[string]any{"kind": "deny"}}, "spec", "syncWindows")
	f.expectNotified("shop/Deployment/api", "shop/Deployment/db")

	settings := newSettings("- projectName: global\n")
	if err := f.client.Tracker().Add(settings); err != nil {
		t.Fatal(err)
	}
	f.expectNotified("shop/Deployment/web2", "shop/Deployment/api", "shop/Deployment/db")
	global := newProject("global")
	set(global, []any{map[string]any{"kind": "deny"}}, "spec", "syncWindows")
	f.expectNotified("shop/Deployment/web2", "shop/Deployment/api", "shop/Deployment/db")

	if err := f.client.Tracker().Delete(kinds[applicationKind].resource, "argocd", "shop"); err != nil {
		t.Fatal(err)
	}
	f.expectNotified("shop/Deployment/web2")

	release := newHelmRelease(nil)
	if err := f.client.Tracker().Create(kinds[gitops.HelmRelease].resource, release, "flux-system"); err != nil {
		t.Fatal(err)
	}
	f.expectNotified("unlisted")
	f.update(newHelmRelease(map[string]any{"entries": []any{map[string]any{"id": "shop_web_apps_Deployment"}}}))
	f.expectNotified("shop/Deployment/web", "unlisted")
}

func TestFactsContainOnlyTheObjectsOfTheWorkload(t *testing.T) {
	named := newApplication("argocd", "named", "")
	f := newFixture(t, Options{LocalDestinations: []string{"here"}},
		newApplication("argocd", "shop", "p", "web"), named, newApplication("team", "named", ""), newApplication("team", "other", "", "api"),
		newProject("p"), newProject("default"), newProject("global"), newProject("stranger"), newSettings("- projectName: global\n"))
	f.serve(applicationKind, projectKind)
	f.discover()
	f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	facts := f.Facts(t.Context(), newWorkload(t, "web", map[string]string{gitops.TrackingAnnotation: "named:apps/Deployment:shop/web"}),
		[]v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD})
	var applications, projects []string
	for _, a := range facts.ArgoCD.Applications {
		applications = append(applications, a.Namespace+"/"+a.Name)
	}
	for name := range facts.ArgoCD.ControlPlanes["argocd"].Projects {
		projects = append(projects, name)
	}
	slices.Sort(projects)
	want := [][]string{{"argocd/shop", "argocd/named"}, {"default", "global", "p"}, {"here"}}
	if diff := cmp.Diff(want, [][]string{applications, projects, facts.ArgoCD.LocalDestinations}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	facts = f.Facts(t.Context(), newWorkload(t, "x", map[string]string{gitops.TrackingAnnotation: "team_named:apps/Deployment:shop/x"}),
		[]v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD})
	if len(facts.ArgoCD.Applications) != 1 || facts.ArgoCD.Applications[0].Namespace != "team" {
		t.Errorf("an Application of another namespace: %+v", facts.ArgoCD.Applications)
	}
}

func TestLiveReadsPastTheCache(t *testing.T) {
	web := gitops.ID{Kind: v1alpha1.Deployment, Namespace: "shop", Name: "web"}
	cached := gitops.Facts{
		Workload: gitops.Workload{Kind: web.Kind, Namespace: web.Namespace, Name: web.Name},
		ArgoCD: gitops.ArgoCD{
			Availability: gitops.Availability{Presence: gitops.Available},
			Applications: []gitops.Application{{
				Namespace: "argocd", Name: "shop", Destination: gitops.Destination{Name: "in-cluster"},
				Workloads: []gitops.ListedWorkload{{ID: web, Status: "Synced"}}, Sync: gitops.Sync{Status: "Synced"},
			}},
		},
		Flux: gitops.Flux{Availability: gitops.Availability{Presence: gitops.Available}},
	}
	t.Run("an operation", func(t *testing.T) {
		live := newApplication("argocd", "shop", "", "web")
		live.Object["operation"] = map[string]any{"sync": map[string]any{}}
		facts, err := newFixture(t, Options{}, live).ReadLive(t.Context(), cached)
		if err != nil {
			t.Fatal(err)
		}
		if len(facts.ArgoCD.Applications) != 1 || facts.ArgoCD.Applications[0].Operation == nil {
			t.Errorf("%+v", facts.ArgoCD.Applications)
		}
		if cached.ArgoCD.Applications[0].Operation != nil {
			t.Error("the cached facts were changed")
		}
	})
	t.Run("that the owner is gone", func(t *testing.T) {
		facts, err := newFixture(t, Options{}).ReadLive(t.Context(), cached)
		if err != nil || len(facts.ArgoCD.Applications) > 0 {
			t.Errorf("%v, %+v", err, facts.ArgoCD.Applications)
		}
	})
	t.Run("that a permission is gone", func(t *testing.T) {
		f := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
		f.forbidden["applications"] = true
		facts, err := f.ReadLive(t.Context(), cached)
		if err != nil || facts.ArgoCD.Presence != gitops.Unavailable {
			t.Errorf("%v, %+v", err, facts.ArgoCD.Availability)
		}
	})
}

func TestFactsWaitForTheFirstDiscovery(t *testing.T) {
	f := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	f.serve(applicationKind, projectKind)
	go func() { _ = f.Start(t.Context()) }()
	facts := f.Facts(t.Context(), newWorkload(t, "web", nil), f.wanted)
	if facts.ArgoCD.Presence != gitops.Available || len(facts.ArgoCD.Applications) != 1 {
		t.Errorf("%+v", facts.ArgoCD)
	}
}

func TestAForbiddenNamespaceBlocksOnlyTheWorkloadsThatDependOnIt(t *testing.T) {
	for forbidden, want := range map[string]gitops.Presence{"bank": gitops.Available, "shop": gitops.Unavailable, "argocd": gitops.Unavailable} {
		options := Options{Namespaces: []string{"shop", "bank"}, ArgoCDNamespaces: []string{"argocd"}}
		f := newFixture(t, options, newApplication("argocd", "shop", "", "web"))
		f.forbidden["namespace "+forbidden] = true
		f.serve(applicationKind, projectKind)
		f.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
		if got := f.Facts(t.Context(), newWorkload(t, "web", nil), f.wanted).ArgoCD; got.Presence != want {
			t.Errorf("without %s: %+v", forbidden, got.Availability)
		}
	}
}
