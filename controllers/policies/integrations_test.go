package policies

import (
	"context"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/core/integration"
)

func TestOneMissingIntegrationMakesTheConditionFalse(t *testing.T) {
	in := func(f *integration.Integration, state dynamiccache.State) watchedIntegration {
		return watchedIntegration{f, func(context.Context, string) dynamiccache.Availability {
			return dynamiccache.Availability{State: state}
		}}
	}
	for _, tc := range []struct {
		rollouts, csi dynamiccache.State
		status        metav1.ConditionStatus
		reason, says  string
	}{
		{dynamiccache.Readable, dynamiccache.Readable, metav1.ConditionTrue, v1alpha1.ReasonAvailable, "follows Argo Rollouts"},
		{dynamiccache.Readable, dynamiccache.Pending, metav1.ConditionUnknown, v1alpha1.ReasonDiscovering, "follows Argo Rollouts"},
		{dynamiccache.Forbidden, dynamiccache.Pending, metav1.ConditionFalse, v1alpha1.ReasonRightsMissing, "argoRollouts.enabled"},
		{dynamiccache.Absent, dynamiccache.Readable, metav1.ConditionFalse, v1alpha1.ReasonNotInstalled, "install Argo Rollouts"},
		{dynamiccache.Pending, dynamiccache.Forbidden, metav1.ConditionFalse, v1alpha1.ReasonRightsMissing, "secretsStoreCSI.enabled"},
	} {
		got := integrationsAvailable(t.Context(), "shop", []watchedIntegration{in(integration.ArgoRollouts, tc.rollouts), in(integration.SecretsStoreCSI, tc.csi)})
		if got.Status != tc.status || got.Reason != tc.reason || !strings.Contains(got.Message, tc.says) {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}
