package policywarning

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func parse(t testing.TB, p *v1alpha1.KickPolicy) policy.Policy {
	t.Helper()
	parsed, errs := policy.Parse(p)
	if len(errs) > 0 {
		t.Fatal(errs.ToAggregate())
	}
	return parsed
}

func policyOf(selector metav1.LabelSelector) *v1alpha1.KickPolicy {
	p := &v1alpha1.KickPolicy{Name: "p"}
	p.Spec.Discovery.WorkloadSelector = selector
	return p
}

func matching(key, value string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchLabels: map[string]string{key: value}}
}

func window(kind v1alpha1.WindowKind, cron, duration, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: kind, Cron: cron, Duration: duration, TimeZone: zone}
}

func open(cron, duration, zone string) v1alpha1.Window {
	return window(v1alpha1.WindowAllow, cron, duration, zone)
}

func policyWithWindows(windows ...v1alpha1.Window) *v1alpha1.KickPolicy {
	p := policyOf(matching("app", "web"))
	p.Spec.Schedule.Windows = windows
	return p
}

// managingPolicy is the policy in the namespace shop that manages the Deployment web.
func managingPolicy() *v1alpha1.KickPolicy {
	p := policyOf(matching("app", "web"))
	p.Namespace = "shop"
	p.Name = "nightly"
	return p
}
