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
	// resolver reads policies from the cache, and revisions from the API server.
	resolver *facts.Resolver
	// ledger has the key of the signatures.
	ledger ledger.LiveReader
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

func (e Exemptions) includes(user authenticationv1.UserInfo) bool {
	return slices.Contains(e.Users, user.Username) ||
		slices.ContainsFunc(user.Groups, func(group string) bool { return slices.Contains(e.Groups, group) })
}

// Handle implements admission.Handler.
func (g *guard) Handle(ctx context.Context, request admission.Request) admission.Response {
	return g.review(ctx, request, func(decision guardResult, _ *stampChange) admission.Response {
		response := toResponse(decision, request)
		if response.Allowed {
			return response
		}
		if advice := g.freezeHint(ctx, request); advice != "" {
			response.Result.Message += "\n" + advice
		}
		return response
	})
}

// review judges a write and passes the verdict to respond. The edit may be nil for a write that is allowed.
func (g *guard) review(ctx context.Context, request admission.Request, respond func(guardResult, *stampChange) admission.Response) admission.Response {
	if request.Operation != admissionv1.Update || request.SubResource != "" {
		return admission.Allowed("")
	}
	kind := request.Kind.Kind
	if !workload.Known(v1alpha1.WorkloadKind(kind)) {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("kind %q is not a kind of workload that KICK supports", kind))
	}
	old, err := decodePartialWorkload(request.OldObject, kind)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the old object: %w", err))
	}
	updated, err := decodePartialWorkload(request.Object, kind)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode the object: %w", err))
	}
	checked, err := g.collectFacts(ctx, request, old, updated)
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	decision := checkUpdate(checked)
	if decision.action == allow {
		return respond(decision, nil)
	}
	change, err := decodeStampChange(request, checked.field, *checked.updated)
	if err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	checked.templateChanged = change.templateChanged()
	checked.fromManifest = change.fromManifest()
	if decision.action == readHistory {
		if checked.stampHistory, err = g.readStampHistory(ctx, request, change); err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		checked.historyRead = true
	}
	if checkUpdate(checked).action != allow && checked.field.InTemplate() {
		checked.templateUser = g.templateUserOf(ctx, request)
	}
	return respond(checkUpdate(checked), change)
}

// collectFacts collects the facts that need no API request.
func (g *guard) collectFacts(ctx context.Context, request admission.Request, old, updated partialWorkload) (workloadUpdate, error) {
	in := changedStampField(old, updated)
	checked := workloadUpdate{
		field: in, old: old.stamp(in), updated: updated.stamp(in),
		byKICK: g.account != "" && request.UserInfo.Username == g.account,
		exempt: g.exempt.includes(request.UserInfo),

		flaggerPromotion: isFlaggerPromotion(old, updated),
		stampIsNow:       isCurrentSecond(updated.stamp(in), g.clock.Now()),
	}
	if !in.InTemplate() { // No revision has it.
		checked.restartAtTiming = restartAtTimingOf(old, updated, g.clock.Now())
		checked.historyRead = true
	}
	policies, err := g.resolver.Policies(ctx, request.Namespace)
	if err == nil && old.isFlaggerPrimary() { // A primary opts out by the annotations of its target, which the write lacks.
		var primary *workload.Workload
		if primary, err = g.resolver.Workloads.GetCached(ctx, workloadKey(request)); primary != nil {
			joined := primary.ForPolicy()
			policies = slices.DeleteFunc(policies, func(p policy.Policy) bool { return p.MatchesKindAndLabels(joined) && !p.SelectsWorkload(joined) })
		}
	}
	checked.guards = policy.GuardPolicies(policies, old.policyWorkload(), updated.policyWorkload(), g.clock.Now())
	return checked, err
}

// toResponse turns a verdict into an admission response.
func toResponse(decision guardResult, request admission.Request) admission.Response {
	if decision.action == redirect && decision.policy.DenyUnlessRedirected {
		decision.action = deny
	}
	response := admission.Allowed("")
	message := denialMessage(decision)
	target := workloadKey(request)
	if decision.templateUser.Name != "" {
		message = fmt.Sprintf("%s uses this Pod template, so this restart would start a new release of %[1]s; %s",
			decision.templateUser.ID(), message)
		target = decision.templateUser
	}
	switch {
	case decision.rule == ruleTemplateOnly:
		response = response.WithWarnings(message)
	case decision.action == deny:
		response = admission.Denied(message + "\n  " + pluginCommand("restart", target))
	case decision.action == warn, decision.action == redirect: // A stamp to redirect gets here only if the redirector has failed.
		response = response.WithWarnings(message + " " + pluginCommand("restart", target))
	}
	return withAuditAnnotations(response, decision)
}

// withAuditAnnotations adds the rule and the policy of a verdict for the audit log.
func withAuditAnnotations(response admission.Response, decision guardResult) admission.Response {
	response.AuditAnnotations = map[string]string{auditRule: string(decision.rule)}
	if decision.policy.Name != "" {
		response.AuditAnnotations[auditPolicy] = decision.policy.Name
	}
	return response
}
