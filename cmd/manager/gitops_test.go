package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/internal/cluster/gitopsreader"
)

func TestGitOpsOptions(t *testing.T) {
	for name, tc := range map[string]struct {
		arguments []string
		want      gitopsreader.Options
	}{
		"the defaults": {nil, gitopsreader.Options{Namespaces: []string{"shop"}, ArgoCDNamespaces: []string{"argocd"}}},
		"lists": {
			[]string{"--argocd-namespaces=a, b,", "--argocd-local-destinations=production,https://10.0.0.1"},
			gitopsreader.Options{
				Namespaces: []string{"shop"}, ArgoCDNamespaces: []string{"a", "b"},
				LocalDestinations: []string{"production", "https://10.0.0.1"},
			},
		},
		"no control plane": {[]string{"--argocd-namespaces="}, gitopsreader.Options{Namespaces: []string{"shop"}}},
	} {
		t.Run(name, func(t *testing.T) {
			parsed, err := parseOptions(append(tc.arguments, "--namespace=kick-system", "--watch-namespaces=shop", "--metrics-auth=false"))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tc.want, parsed.gitOps); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
