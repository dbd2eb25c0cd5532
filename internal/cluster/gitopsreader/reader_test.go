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
	b := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Absent)
	b.expectPresence(v1alpha1.ProviderFlux, gitops.Absent)

	b.serve(applicationKind, gitops.HelmRelease)
	b.discover()
	b.expectPresence(v1alpha1.ProviderFlux, gitops.Available) // without kustomize-controller
	b.expectNotified("shop/Deployment/web")
	if now := b.watches.availability(v1alpha1.ProviderArgoCD); now.Presence != gitops.Unavailable {
		t.Errorf("Argo CD without projects: %+v", now)
	}

	b.serve(applicationKind, projectKind, gitops.HelmRelease)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
}

func TestUnwantedKindsCostNoRequest(t *testing.T) {
	b := newFixture(t, Options{})
	b.serve(applicationKind, projectKind, gitops.Kustomization, gitops.HelmRelease)
	b.wanted = nil
	b.discover()
	if actions := append(b.served.Actions(), b.client.Actions()...); len(actions) > 0 {
		t.Errorf("asked: %v", actions)
	}
	b.wanted = []v1alpha1.GitOpsProvider{v1alpha1.ProviderFlux}
	b.discover()
	b.expectPresence(v1alpha1.ProviderFlux, gitops.Available)
	requestedAt := len(b.served.Actions())
	b.discover()
	if again := len(b.served.Actions()); again != requestedAt {
		t.Errorf("asked again for kinds that are watched: %d requests after %d", again, requestedAt)
	}
	for _, action := range b.client.Actions() {
		if action.GetResource().Group == "argoproj.io" {
			t.Errorf("asked for %s", action.GetResource())
		}
	}
}

func TestANamespacedReaderMakesNoClusterWideRequest(t *testing.T) {
	b := newFixture(t, Options{Namespaces: []string{"shop", "argocd"}, ArgoCDNamespaces: []string{"argocd"}},
		newApplication("argocd", "shop", "", "web"), newApplication("other", "other", "", "api"))
	b.serve(applicationKind, projectKind)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	b.expectNotified("shop/Deployment/web")
	namespaces := map[string]bool{}
	for _, action := range b.client.Actions() {
		namespaces[action.GetNamespace()] = true
	}
	if diff := cmp.Diff(map[string]bool{"shop": true, "argocd": true}, namespaces); diff != "" {
		t.Errorf("namespaces (-want +got):\n%s", diff)
	}
}

// The tools usually have their own namespaces. "Does not exist" would send the user looking in the wrong place.
func TestAnOwnerOutsideTheNamespacesIsNotReportedAsMissing(t *testing.T) {
	b := newFixture(t, Options{Namespaces: []string{"shop"}}, newApplication("argocd", "shop", "", "web"), newApplication("shop", "own", "", "api"))
	b.serve(applicationKind, projectKind, gitops.Kustomization)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	b.expectPresence(v1alpha1.ProviderFlux, gitops.Available)

	web := newWorkload(t, "web", map[string]string{gitops.TrackingAnnotation: "shop:apps/Deployment:shop/web"})
	web.Object().SetLabels(map[string]string{"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"})
	for _, provider := range []v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD, v1alpha1.ProviderFlux} {
		facts := b.Facts(t.Context(), web, []v1alpha1.GitOpsProvider{provider})
		if _, hold := facts.Owner(provider); !strings.Contains(hold.Message, "not in any namespace that KICK reads: shop") {
			t.Errorf("%s: %s", provider, hold.Message)
		}
	}
	facts := b.Facts(t.Context(), newWorkload(t, "api", nil), []v1alpha1.GitOpsProvider{v1alpha1.ProviderArgoCD})
	owner, hold := facts.Owner(v1alpha1.ProviderArgoCD)
	if hold != nil {
		t.Fatal(hold.Message)
	}
	if hold := owner.CheckWindows(time.Now(), false); hold == nil || !strings.Contains(hold.Message, "not in any namespace that KICK reads: shop") {
		t.Errorf("the project: %+v", hold)
	}
}

func TestAForbiddenKindIsUnavailableUntilPermitted(t *testing.T) {
	b := newFixture(t, Options{})
	b.forbidden["appprojects"] = true
	b.serve(applicationKind, projectKind)
	b.discover()
	b.eventually("the missing right is named", func() bool {
		b.discover()
		now := b.watches.availability(v1alpha1.ProviderArgoCD)
		return now.Presence == gitops.Unavailable && strings.Contains(now.Message, "does not have permission to list or watch appprojects.argoproj.io")
	})
	b.mu.Lock()
	b.forbidden["appprojects"] = false
	b.mu.Unlock()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
}

func TestAnObjectAppearsWithTheFirstListAndNotWithAnUpdate(t *testing.T) {
	b := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	b.serve(applicationKind, projectKind)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	b.expectNotified("shop/Deployment/web")
	listed := b.added.Load()
	b.update(newApplication("argocd", "shop", "", "api"))
	b.expectNotified("shop/Deployment/api", "shop/Deployment/web")
	if updated := b.added.Load(); !listed || updated {
		t.Errorf("appeared with the list: %t, with the update: %t", listed, updated)
	}
}

func TestEventsNotifyTheAffectedWorkloads(t *testing.T) {
	shop := newApplication("argocd", "shop", "", "web")
	team := newApplication("team", "team", "p", "api", "db")
	project := newProject("p")
	b := newFixture(t, Options{}, shop, team, project, newProject("default"), newProject("global"))
	b.serve(applicationKind, projectKind, gitops.HelmRelease)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	b.expectPresence(v1alpha1.ProviderFlux, gitops.Available)
	b.expectNotified("shop/Deployment/web", "shop/Deployment/api", "shop/Deployment/db")

	set := func(o *unstructured.Unstructured, value any, path ...string) {
		t.Helper()
		if err := unstructured.SetNestedField(o.Object, value, path...); err != nil {
			t.Fatal(err)
		}
		b.update(o)
	}
	set(shop, "now", "status", "reconciledAt") // Such writes wake nobody, which the next expectation shows.
	set(team, "OutOfSync", "status", "sync", "status")
	b.expectNotified("shop/Deployment/api", "shop/Deployment/db")

	moved := newApplication("argocd", "shop", "", "web2")
	b.update(moved)
	b.expectNotified("shop/Deployment/web", "shop/Deployment/web2")

	set(project, []any{map[string]any{"kind": "deny"}}, "spec", "syncWindows")
	b.expectNotified("shop/Deployment/api", "shop/Deployment/db")

	settings := newSettings("- projectName: global\n")
	if err := b.client.Tracker().Add(settings); err != nil {
		t.Fatal(err)
	}
	b.expectNotified("shop/Deployment/web2", "shop/Deployment/api", "shop/Deployment/db")
	global := newProject("global")
	set(global, []any{map[string]any{"kind": "deny"}}, "spec", "syncWindows")
	b.expectNotified("shop/Deployment/web2", "shop/Deployment/api", "shop/Deployment/db")

	if err := b.client.Tracker().Delete(kinds[applicationKind].resource, "argocd", "shop"); err != nil {
		t.Fatal(err)
	}
	b.expectNotified("shop/Deployment/web2")

	release := newHelmRelease(nil)
	if err := b.client.Tracker().Create(kinds[gitops.HelmRelease].resource, release, "flux-system"); err != nil {
		t.Fatal(err)
	}
	b.expectNotified("unlisted")
	b.update(newHelmRelease(map[string]any{"entries": []any{map[string]any{"id": "shop_web_apps_Deployment"}}}))
	b.expectNotified("shop/Deployment/web", "unlisted")
}

func TestFactsContainOnlyTheObjectsOfTheWorkload(t *testing.T) {
	named := newApplication("argocd", "named", "")
	b := newFixture(t, Options{LocalDestinations: []string{"here"}},
		newApplication("argocd", "shop", "p", "web"), named, newApplication("team", "named", ""), newApplication("team", "other", "", "api"),
		newProject("p"), newProject("default"), newProject("global"), newProject("stranger"), newSettings("- projectName: global\n"))
	b.serve(applicationKind, projectKind)
	b.discover()
	b.expectPresence(v1alpha1.ProviderArgoCD, gitops.Available)
	facts := b.Facts(t.Context(), newWorkload(t, "web", map[string]string{gitops.TrackingAnnotation: "named:apps/Deployment:shop/web"}),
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

	facts = b.Facts(t.Context(), newWorkload(t, "x", map[string]string{gitops.TrackingAnnotation: "team_named:apps/Deployment:shop/x"}),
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
	t.Run("that a right is gone", func(t *testing.T) {
		b := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
		b.forbidden["applications"] = true
		facts, err := b.ReadLive(t.Context(), cached)
		if err != nil || facts.ArgoCD.Presence != gitops.Unavailable {
			t.Errorf("%v, %+v", err, facts.ArgoCD.Availability)
		}
	})
}

func TestFactsWaitForTheFirstDiscovery(t *testing.T) {
	b := newFixture(t, Options{}, newApplication("argocd", "shop", "", "web"))
	b.serve(applicationKind, projectKind)
	go func() { _ = b.Start(t.Context()) }()
	facts := b.Facts(t.Context(), newWorkload(t, "web", nil), b.wanted)
	if facts.ArgoCD.Presence != gitops.Available || len(facts.ArgoCD.Applications) != 1 {
		t.Errorf("%+v", facts.ArgoCD)
	}
}
