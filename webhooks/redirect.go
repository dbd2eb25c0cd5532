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
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// +kubebuilder:webhook:path=/redirect-restarts,mutating=true,failurePolicy=ignore,sideEffects=None,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=redirect.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent

// redirectPath is the URL path of the redirector.
const redirectPath = "/redirect-restarts"

// redirector is the mutating webhook for restarts. It turns a direct restart into a redirected restart, and keeps KICK's stamp if an
// overwritten value is applied again. It denies nothing: the validating webhook checks the remaining updates.
type redirector struct {
	guard *guard
}

// Handle implements admission.Handler.
func (r *redirector) Handle(ctx context.Context, req admission.Request) admission.Response {
	return r.guard.review(ctx, req, func(result guardResult, change *stampChange) admission.Response {
		if result.action == keepOwnStamp {
			return withAuditAnnotations(keepStamp(req, change), result)
		}
		if result.action != redirect {
			return admission.Allowed("")
		}
		response, err := r.redirect(ctx, req, change)
		if err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		if len(response.Warnings) == 0 { // The other warnings say that nothing restarts.
			response = response.WithWarnings(fmt.Sprintf("KICK restarts this %s. Follow it with: %s",
				r.describeRestartTime(ctx, req, result), pluginCommand(advice.Wait, workloadKey(req))))
			if hint := r.guard.freezeHint(ctx, req); hint != "" {
				response = response.WithWarnings(hint)
			}
		}
		return withAuditAnnotations(response, result)
	})
}

// keepStamp removes an overwritten value from an update. The record of overwritten values is kept for the next deploy, even if the update
// replaces the annotations.
func keepStamp(req admission.Request, change *stampChange) admission.Response {
	changed, err := change.withoutStamp()
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	annotate(changed, restartannotation.OverwrittenKey, change.old.GetAnnotations()[restartannotation.OverwrittenKey])
	return patchResponse(req, changed)
}

func (r *redirector) redirect(ctx context.Context, req admission.Request, change *stampChange) (admission.Response, error) {
	current := &v1alpha1.KickRequest{}
	uid := change.old.GetUID()
	name := client.ObjectKey{Namespace: req.Namespace, Name: request.Name(v1alpha1.WorkloadKind(req.Kind.Kind), req.Name)}
	if err := client.IgnoreNotFound(r.guard.resolver.Workloads.Live.Get(ctx, name, current)); err != nil {
		return admission.Response{}, fmt.Errorf("get request %s: %w", name, err)
	}
	var warnings []string
	annotation := change.old.GetAnnotations()[restartannotation.RedirectKey]
	writer, _ := change.writer()
	declared := restartannotation.DeclaredFrom(change.old.GetAnnotations())
	declaredAnnotation := change.old.GetAnnotations()[restartannotation.DeclaredKey]
	switch redirected := restartannotation.NewRedirect(req.UserInfo.Username, change.stamp, r.guard.clock.Now()); {
	case current.Spec.TargetRef.UID == uid && redirected.RepeatsLast(current), declared.Repeats(writer.Manager, change.stamp):
		warnings = append(warnings, "this value of "+string(change.field)+" has already requested a restart, so KICK does not restart "+
			"the workload again")
	case !ptr.Deref(req.DryRun, false): // A tool that compares by a dry run would report the annotation as drift.
		key, err := r.guard.ledger.Key(ctx)
		if err != nil {
			return admission.Response{}, err
		}
		if annotation, err = redirected.Sign(key.Secret, uid); err != nil {
			return admission.Response{}, fmt.Errorf("sign the restart: %w", err)
		}
		if change.mayRecur(r.guard.clock.Now()) {
			declaredAnnotation = declared.With(writer.Manager, change.stamp)
		}
	}
	if current.Spec.TargetRef.UID == uid && requeststatus.AwaitsUnfinishedRelease(&current.Status) {
		warnings = append(warnings, "KICK does not restart this yet: "+current.Status.Ready().Message)
	}
	changed, err := change.withoutStamp()
	if err != nil {
		return admission.Response{}, err
	}
	annotations := map[string]string{restartannotation.RedirectKey: annotation, restartannotation.DeclaredKey: declaredAnnotation}
	for key, value := range annotations {
		if value != "" {
			annotate(changed, key, value)
		}
	}
	return patchResponse(req, changed).WithWarnings(warnings...), nil
}

// maxPoliciesToEvaluate is the number of policies up to which the warning names a time. If the redirector times out, the restart is not
// redirected.
const maxPoliciesToEvaluate = 8

// describeRestartTime says when a redirected restart can run. kubectl prints "restarted" next, even if that is ten days away.
func (r *redirector) describeRestartTime(ctx context.Context, req admission.Request, result guardResult) string {
	// The webhook has just read the policies and decoded the object without an error.
	policies, _ := r.guard.resolver.Policies(ctx, req.Namespace)
	updated, _ := decodePartialWorkload(req.Object, req.Kind.Kind)
	effective := policy.EffectiveFor(policies, updated.policyWorkload())
	var block *gate.Block
	if len(effective.Policies) <= maxPoliciesToEvaluate {
		block = gate.Evaluate(gate.Input{Policy: effective, Now: r.guard.clock.Now()})
	}
	switch {
	case block != nil && block.OpensAt != "":
		return fmt.Sprintf("at %s, when %s opens", block.OpensAt, strings.Join(block.Policies, " and "))
	case len(effective.Policies) > 1:
		return "when all its policies allow it"
	default:
		return "when " + policyDisplayName(result.policy) + " allows it"
	}
}
