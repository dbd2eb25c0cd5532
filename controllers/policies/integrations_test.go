package policies

import (
	"context"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/optional"
	"github.com/kick-dev/kick/internal/core/feature"
)

func TestOneMissingIntegrationMakesTheConditionFalse(t *testing.T) {
	in := func(f *feature.Integration, state optional.State) watchedIntegration {
		return watchedIntegration{f, func(context.Context) optional.Availability { return optional.Availability{State: state} }}
	}
	for _, tc := range []struct {
		rollouts, csi optional.State
		status        metav1.ConditionStatus
		reason, says  string
	}{
		{optional.Readable, optional.Readable, metav1.ConditionTrue, v1alpha1.ReasonAvailable, "follows Argo Rollouts"},
		{optional.Readable, optional.Pending, metav1.ConditionUnknown, v1alpha1.ReasonDiscovering, "follows Argo Rollouts"},
		{optional.Forbidden, optional.Pending, metav1.ConditionFalse, v1alpha1.ReasonRightsMissing, "argoRollouts.enabled"},
		{optional.Absent, optional.Readable, metav1.ConditionFalse, v1alpha1.ReasonNotInstalled, "install Argo Rollouts"},
		{optional.Pending, optional.Forbidden, metav1.ConditionFalse, v1alpha1.ReasonRightsMissing, "secretsStoreCSI.enabled"},
	} {
		got := integrationsAvailable(t.Context(), []watchedIntegration{in(feature.ArgoRollouts, tc.rollouts), in(feature.SecretsStoreCSI, tc.csi)})
		if got.Status != tc.status || got.Reason != tc.reason || !strings.Contains(got.Message, tc.says) {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}
