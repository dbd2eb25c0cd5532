package webhooks

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// +kubebuilder:webhook:path=/redirect-restarts,mutating=true,failurePolicy=ignore,sideEffects=None,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=redirect.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent

// redirectPath is where the API server finds the redirector.
const redirectPath = "/redirect-restarts"

// redirector replaces a foreign stamp by a wish, or by the stamp that displaced it. It refuses nothing: the guard judges the rest.
type redirector struct {
	guard *guard
}

// Handle implements admission.Handler.
func (r *redirector) Handle(ctx context.Context, written admission.Request) admission.Response {
	return r.guard.review(ctx, written, func(decision guardResult, change *stampChange) admission.Response {
		if decision.action == keepOwnStamp {
			return withAuditAnnotations(keepStamp(written, change), decision)
		}
		if decision.action != redirect {
			return admission.Allowed("")
		}
		response, err := r.redirect(ctx, written, change)
		if err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		if len(response.Warnings) == 0 { // A repeated value has been told that nothing restarts.
			response = response.WithWarnings(fmt.Sprintf("KICK restarts this %s. Follow it with: %s",
				r.describeRestartTime(ctx, written, decision), pluginCommand("wait", workloadKey(written))))
			if advice := r.guard.freezeHint(ctx, written); advice != "" {
				response = response.WithWarnings(advice)
			}
		}
		return withAuditAnnotations(response, decision)
	})
}

// keepStamp takes a displaced value out of a write. The record stays for the next deploy, also if the write replaces the annotations.
func keepStamp(written admission.Request, change *stampChange) admission.Response {
	changed, err := change.withoutStamp()
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	annotate(changed, restartannotation.OverwrittenKey, change.old.GetAnnotations()[restartannotation.OverwrittenKey])
	return patchResponse(written, changed)
}

func (r *redirector) redirect(ctx context.Context, written admission.Request, change *stampChange) (admission.Response, error) {
	present := &v1alpha1.KickRequest{}
	uid := change.old.GetUID()
	name := client.ObjectKey{Namespace: written.Namespace, Name: request.Name(v1alpha1.WorkloadKind(written.Kind.Kind), written.Name)}
	if err := client.IgnoreNotFound(r.guard.resolver.Workloads.Live.Get(ctx, name, present)); err != nil {
		return admission.Response{}, fmt.Errorf("get request %s: %w", name, err)
	}
	var warnings []string
	annotation := change.old.GetAnnotations()[restartannotation.RedirectKey]
	switch asked := restartannotation.NewRedirect(written.UserInfo.Username, change.stamp, r.guard.clock.Now()); {
	case present.Spec.TargetRef.UID == uid && asked.RepeatsLast(present):
		warnings = append(warnings, "this value of "+string(change.field)+" has already requested a restart, so KICK does not restart "+
			"the workload again")
	case !ptr.Deref(written.DryRun, false): // A tool that compares by a dry run would take a wish for drift.
		key, err := r.guard.ledger.Key(ctx)
		if err != nil {
			return admission.Response{}, err
		}
		if annotation, err = asked.Sign(key.Secret, uid); err != nil {
			return admission.Response{}, fmt.Errorf("sign the restart: %w", err)
		}
	}
	changed, err := change.withoutStamp()
	if err != nil {
		return admission.Response{}, err
	}
	if annotation != "" {
		annotate(changed, restartannotation.RedirectKey, annotation)
	}
	return patchResponse(written, changed).WithWarnings(warnings...), nil
}

// maxPoliciesToEvaluate is the number of policies up to which the warning names a time. A redirector that answers late lets the restart pass.
const maxPoliciesToEvaluate = 8

// describeRestartTime says when a redirected restart can run. kubectl prints "restarted" next, even if that is ten days away.
func (r *redirector) describeRestartTime(ctx context.Context, written admission.Request, decision guardResult) string {
	// The guard has just read both without an error.
	policies, _ := r.guard.resolver.Policies(ctx, written.Namespace)
	updated, _ := decodePartialWorkload(written.Object, written.Kind.Kind)
	scope := policy.EffectiveFor(policies, updated.policyWorkload())
	var block *gate.Block
	if len(scope.Policies) <= maxPoliciesToEvaluate {
		block = gate.Evaluate(gate.Input{Scope: scope, Now: r.guard.clock.Now()})
	}
	switch {
	case block != nil && block.OpensAt != "":
		return fmt.Sprintf("at %s, when %s opens", block.OpensAt, strings.Join(block.Policies, " and "))
	case len(scope.Policies) > 1:
		return "when all its policies allow it"
	default:
		return "when " + policyDisplayName(decision.policy) + " allows it"
	}
}
