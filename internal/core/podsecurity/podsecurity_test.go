package podsecurity_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/podsecurity"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestOnlyAViolatingPodOfTheCurrentRevisionPredictsARefusal(t *testing.T) {
	privileged := &corev1.SecurityContext{Privileged: new(true)}
	onHost := func(p *corev1.Pod) { p.Spec.HostNetwork = true }
	for name, tc := range map[string]struct {
		level string
		edit  func(*corev1.Pod)
		says  string
	}{
		"no level":             {"", onHost, ""},
		"privileged":           {"privileged", onHost, ""},
		"baseline is met":      {"baseline", func(*corev1.Pod) {}, ""},
		"baseline is violated": {"baseline", onHost, "hostNetwork=true"},
		"restricted":           {"restricted", func(*corev1.Pod) {}, "runAsNonRoot"},
		"an injected sidecar": {"baseline", func(p *corev1.Pod) {
			p.Spec.InitContainers = []corev1.Container{{Name: "mesh", SecurityContext: privileged}}
		}, `"mesh"`},
		"kubectl debug": {"baseline", func(p *corev1.Pod) {
			debug := corev1.EphemeralContainerCommon{Name: "debug", SecurityContext: privileged}
			p.Spec.EphemeralContainers = []corev1.EphemeralContainer{{EphemeralContainerCommon: debug}}
		}, ""},
		"an older revision": {"baseline", func(p *corev1.Pod) {
			onHost(p)
			p.OwnerReferences[0].Name = "web-1"
		}, ""},
	} {
		labels := map[string]string{"pod-security.kubernetes.io/warn": "restricted"}
		if tc.level != "" {
			labels["pod-security.kubernetes.io/enforce"] = tc.level
		}
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}}}
		pod.OwnerReferences = []metav1.OwnerReference{{Name: "web-2", Controller: new(true)}}
		tc.edit(pod)
		check := podsecurity.ForNamespace(labels)
		check.Add(pod)
		if got := check.Refusal(&rollout.Revision{Name: "web-2"}); (got == "") != (tc.says == "") || !strings.Contains(got, tc.says) {
			t.Errorf("%s: %q, want %q", name, got, tc.says)
		}
	}
}

func TestARestartByEvictionMattersEvenIfNoPodMayBeUnavailable(t *testing.T) {
	state := rollout.State{Replicas: 1, MinAvailable: 1}
	surging := podsecurity.Matters(state)
	state.RestartsByEviction = true
	if surging || !podsecurity.Matters(state) {
		t.Errorf("a surge matters: %t, and an eviction: %t", surging, podsecurity.Matters(state))
	}
}
