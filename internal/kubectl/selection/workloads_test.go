package selection

import (
	"fmt"
	"strings"
	"testing"
)

func TestWorkloadsAreChosenAsInKubectl(t *testing.T) {
	for _, tc := range []struct {
		arguments, selector string
		all                 bool
		want                string
	}{
		{"deploy/a sts/b deployments.apps/a", "", false, "[shop/Deployment/a shop/StatefulSet/b]"},
		{"deploy a b", "", false, "[shop/Deployment/a shop/Deployment/b]"},
		{"deploy,ds a", "", false, "[shop/Deployment/a shop/DaemonSet/a]"},
		{"deploy", "", false, "[] [Deployment]"},
		{"deploy,sts", "app=web", false, "[] [Deployment StatefulSet] app=web"},
		{"", "", true, "[] [DaemonSet Deployment Rollout StatefulSet]"},
		{"", "", false, "no workloads were given"},
		{"", " ", false, "no workloads were given"},
		{"", "app=web", true, "--all cannot be combined with -l"},
		{"", "app in", false, "is not a label selector"},
		{"deploy/a", "", true, "names cannot be combined"},
		{"deploy/a b", "", false, "KIND/NAME"},
		{"pods", "", true, "not a kind that KICK restarts"},
	} {
		selected, err := Parse("shop", strings.Fields(tc.arguments), tc.selector, tc.all)
		got := fmt.Sprint(selected.Named, selected.Kinds, selected.Labels)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%+v: %s", tc, got)
		}
	}
}
