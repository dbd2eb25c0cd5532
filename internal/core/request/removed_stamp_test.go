package request_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestARemovedStampNamesWhoWroteTheWorkloadSince(t *testing.T) {
	creator := rollout.ManagerWrite{Manager: "helm", At: at(-60), OwnsTemplate: true}
	for name, test := range map[string]struct {
		writes []rollout.ManagerWrite
		want   string
	}{
		"the one that wrote the template": {
			[]rollout.ManagerWrite{creator, {Manager: "argocd-controller", At: at(61), OwnsTemplate: true}, {Manager: "kubectl-label", At: at(62)}},
			"was modified by argocd-controller;",
		},
		"one that wrote something else, where nobody wrote the template": {
			[]rollout.ManagerWrite{creator, {Manager: "rancher", At: at(62)}}, "was modified by rancher;",
		},
		"the one before as such, where nobody is known to have written since": {
			[]rollout.ManagerWrite{creator}, "does not record who modified the workload after the restart; before the restart, it was last modified by helm;",
		},
		"nobody where nothing is known": {nil, "does not record who modified the workload after the restart;"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.kick()
			f.decide()
			f.facts.Writes = test.writes
			f.facts.Stamp = ""
			f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
			f.facts.Rollout = rollout.State{Complete: true}
			f.decide()
			if message := f.status.Conditions[0].Message; !strings.Contains(message, test.want) {
				t.Errorf("message %q, want %q in it", message, test.want)
			}
		})
	}
}

func TestARemovedStampNamesTheCauseThatTheManifestShows(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.facts.ManifestConflict = gitops.ManifestConflict{Cause: "the cause", Remedy: "its fix"}
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.facts.Rollout = rollout.State{Complete: true}
	f.decide()
	if message := f.status.Conditions[0].Message; !strings.Contains(message, "the cause: its fix") || strings.Contains(message, "exclude") {
		t.Errorf("the message is %q", message)
	}
}

func TestARemovedStampNamesTheOwnerOfTheWorkload(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.facts.Owner = "Keycloak sso"
	f.facts.Stamp = ""
	f.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	f.facts.Rollout = rollout.State{Complete: true}
	f.decide()
	if message := f.status.Conditions[0].Message; !strings.Contains(message, "Keycloak sso owns the workload") {
		t.Errorf("message %q", message)
	}
}
