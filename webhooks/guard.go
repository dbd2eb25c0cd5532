package webhooks

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// +kubebuilder:webhook:path=/guard-restarts,mutating=false,failurePolicy=ignore,sideEffects=NoneOnDryRun,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=guard.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent
// +kubebuilder:webhook:path=/guard-restarts,mutating=false,failurePolicy=ignore,sideEffects=NoneOnDryRun,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=rollback.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent

// guardPath is where the API server finds the guard.
const guardPath = "/guard-restarts"

// The audit annotations of the guard; the API server puts the name of the webhook in front.
const (
	auditRule   = "rule"
	auditPolicy = "policy"
)

// guard reserves restarts of managed workloads for KICK. It gathers the facts for judge and answers with the verdict.
type guard struct {
	// decoder decodes a whole workload, which is needed only to read its revisions.
	decoder admission.Decoder
	// scopes reads policies from the cache, and revisions from the API server.
	scopes *facts.Scopes
	// ledger has the key of the signatures.
	ledger ledger.Follower
	clock  Clock
	// account is the user name of KICK's own service account.
	account string
	exempt  Exemptions
}

// Exemptions names the users who may restart managed workloads directly.
type Exemptions struct {
	// Users by their exact names, and members of Groups.
	Users, Groups []string
}

func (e Exemptions) cover(user authenticationv1.UserInfo) bool {
	return slices.Contains(e.Users, user.Username) ||
		slices.ContainsFunc(user.Groups, func(group string) bool { return slices.Contains(e.Groups, group) })
}

// Handle implements admission.Handler.
func (g *guard) Handle(ctx context.Context, request admission.Request) admission.Response {
	return g.review(ctx, request, func(decision verdict, _ *edit) admission.Response {
		response := answer(decision, request)
		if response.Allowed {
			return response
		}
		if advice := g.freezeAdvice(ctx, request); advice != "" {
			response.Result.Message += "\n" + advice
		}
		return response
	})
}

// review judges a write and passes the verdict to respond. The edit may be nil for a write that is allowed.
func (g *guard) review(ctx context.Context, request admission.Request, respond func(verdict, *edit) admission.Response) admission.Response {
	if request.Operation != admissionv1.Update || request.SubResource != "" {
		return admission.Allowed("")
	}
	kind := request.Kind.Kind
	if !workload.Known(v1alpha1.WorkloadKind(kind)) {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("kind %q is not a kind of workload that KICK supports", kind))
	}
	old, err := decodeRestartable(request.OldObject, kind)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the old object: %w", err))
	}
	updated, err := decodeRestartable(request.Object, kind)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the object: %w", err))
	}
	judged, err := g.gather(ctx, request, old, updated)
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	decision := judge(judged)
	if decision.effect == allow {
		return respond(decision, nil)
	}
	change, err := decodeEdit(request, judged.place, *judged.updated)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	judged.rolls, judged.declared = change.rolls(), change.declared()
	if decision.effect == readHistory {
		if judged.past, err = g.recall(ctx, request, change); err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		judged.historyRead = true
	}
	if judge(judged).effect != allow && judged.place.InTemplate() {
		judged.runner = g.runnerOf(ctx, request)
	}
	return respond(judge(judged), change)
}

// gather collects the facts that need no API request.
func (g *guard) gather(ctx context.Context, request admission.Request, old, updated restartable) (write, error) {
	in := placeOf(old, updated)
	judged := write{
		place: in, old: old.stamp(in), updated: updated.stamp(in),
		own:    g.account != "" && request.UserInfo.Username == g.account,
		exempt: g.exempt.cover(request.UserInfo),

		promoted:  promotes(old, updated),
		momentary: momentary(updated.stamp(in), g.clock.Now()),
	}
	if !in.InTemplate() { // No revision has it.
		judged.timing, judged.historyRead = timingOf(old, updated, g.clock.Now()), true
	}
	policies, err := g.scopes.Policies(ctx, request.Namespace)
	if err == nil && old.ofFlagger() { // A primary opts out by the annotations of its target, which the write lacks.
		var primary *workload.Workload
		if primary, err = g.scopes.Workloads.Cached(ctx, writtenTo(request)); primary != nil {
			joined := primary.Described()
			policies = slices.DeleteFunc(policies, func(p policy.Policy) bool { return p.Covers(joined) && !p.SelectsWorkload(joined) })
		}
	}
	judged.guards = policy.Guards(policies, old.described(), updated.described(), g.clock.Now())
	return judged, err
}

// answer turns a verdict into an admission response.
func answer(decision verdict, request admission.Request) admission.Response {
	if decision.effect == redirect && decision.policy.StandsInForFreeze {
		decision.effect = deny
	}
	response := admission.Allowed("")
	objected, target := objection(decision), writtenTo(request)
	if decision.runner.Name != "" {
		objected = fmt.Sprintf("%s uses this Pod template, so this restart would start a new release of %[1]s; %s",
			decision.runner.ID(), objected)
		target = decision.runner
	}
	switch {
	case decision.rule == ruleTemplateOnly:
		response = response.WithWarnings(objected)
	case decision.effect == deny:
		response = admission.Denied(objected + "\n  " + command("restart", target))
	case decision.effect == warn, decision.effect == redirect: // A stamp to redirect gets here only if the redirector has failed.
		response = response.WithWarnings(objected + " " + command("restart", target))
	}
	return audited(response, decision)
}

// audited adds the rule and the policy of a verdict for the audit log.
func audited(response admission.Response, decision verdict) admission.Response {
	response.AuditAnnotations = map[string]string{auditRule: string(decision.rule)}
	if decision.policy.Name != "" {
		response.AuditAnnotations[auditPolicy] = decision.policy.Name
	}
	return response
}
