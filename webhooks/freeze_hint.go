package webhooks

import (
	"context"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// freezeHint names the freeze that a requested restart would wait for, and the command for an emergency. It is empty without a freeze.
func (g *guard) freezeHint(ctx context.Context, request admission.Request) string {
	// The webhook has just read the policies and decoded the object without an error.
	policies, _ := g.resolver.Policies(ctx, request.Namespace)
	updated, _ := decodePartialWorkload(request.Object, request.Kind.Kind)
	freeze := policy.EffectiveFor(policies, updated.policyWorkload()).FreezeAt(g.clock.Now())
	if freeze == nil {
		return ""
	}
	return freeze.Cause + ", so the restart has to wait; " + freeze.EmergencyHint(emergencyTarget(request)+" -n "+request.Namespace)
}

// emergencyTarget is the Secret of the updated workload, a placeholder if the workload has several Secrets, and the workload itself if it
// has none.
func emergencyTarget(request admission.Request) string {
	var object struct {
		Spec struct {
			Template corev1.PodTemplateSpec `json:"template"`
		} `json:"spec"`
	}
	_ = json.Unmarshal(request.Object.Raw, &object) // An unreadable template names no Secret.
	references := sourceref.Extract(&object.Spec.Template.Spec)
	secrets := slices.DeleteFunc(references, func(r sourceref.Reference) bool { return r.Kind != v1alpha1.Secret })
	switch len(secrets) {
	case 0:
		return workloadKey(request).ID().String()
	case 1:
		return secrets[0].AnnotationEntry()
	default:
		return "secret/NAME"
	}
}
