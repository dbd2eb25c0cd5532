package explain_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

func TestAPolicyThatAlmostSelectsAWorkloadIsTheAnswer(t *testing.T) {
	selecting := func(app string) metav1.LabelSelector {
		return metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}
	}
	for name, tc := range map[string]struct {
		discovery v1alpha1.Discovery
		want      string
	}{
		"Pod labels":    {v1alpha1.Discovery{WorkloadSelector: selecting("web")}, "matches the labels of the Pods"},
		"no annotation": {v1alpha1.Discovery{WorkloadSelector: metav1.LabelSelector{}, Honor: []v1alpha1.Tool{v1alpha1.Reloader}}, "no annotation enables"},
		"another app":   {v1alpha1.Discovery{WorkloadSelector: selecting("api")}, "no KickPolicy or ClusterKickPolicy selects"},
	} {
		parsed, errs := policy.Parse(&v1alpha1.KickPolicy{
			Namespace: "shop", Name: "all", Spec: v1alpha1.KickPolicySpec{Discovery: tc.discovery},
		})
		if len(errs) > 0 {
			t.Fatal(errs)
		}
		web := policy.Workload{Namespace: "shop", Kind: v1alpha1.Deployment}
		misses := explain.NearMissesOf([]policy.Policy{parsed}, web, labels.Set{"app": "web"})
		if got := explain.Of(explain.Input{Kind: web.Kind, NearMisses: misses}).Answer.Why; !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
