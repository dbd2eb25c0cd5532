package webhooks

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/webhooks/registration"
)

// +kubebuilder:webhook:path=/guard-restarts,mutating=false,failurePolicy=ignore,sideEffects=None,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=guard.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent
// +kubebuilder:webhook:path=/guard-restarts,mutating=false,failurePolicy=ignore,sideEffects=None,groups=apps,resources=deployments;statefulsets;daemonsets,verbs=update,versions=v1,name=rollback.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent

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
	return g.review(ctx, request, func(decision verdict, _ *edit) admission.Response { return answer(decision, request) })
}

// review judges a write and passes the verdict to respond. The edit may be nil for a write that is allowed.
func (g *guard) review(ctx context.Context, request admission.Request, respond func(verdict, *edit) admission.Response) admission.Response {
	if request.Operation != admissionv1.Update || request.SubResource != "" {
		return admission.Allowed("")
	}
	kind := request.Kind.Kind
	if !workload.Known(v1alpha1.WorkloadKind(kind)) {
		return admission.Errored(http.StatusBadRequest, fmt.Errorf("kind %q is no workload KICK knows", kind))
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
	change, err := decodeEdit(request, stampAnnotation(old, updated))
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
	return respond(judge(judged), change)
}

// restartable holds the few fields of a workload that the guard needs. Decoding only these saves time when many updates arrive at once.
type restartable struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Labels      labels.Set        `json:"labels"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Spec struct {
		Template struct {
			Metadata struct {
				Annotations map[string]string `json:"annotations"`
			} `json:"metadata"`
		} `json:"template"`
	} `json:"spec"`
}

// decodeRestartable decodes a workload of the given kind into a restartable.
func decodeRestartable(raw runtime.RawExtension, kind string) (restartable, error) {
	var seen restartable
	if err := json.Unmarshal(raw.Raw, &seen); err != nil {
		return seen, err
	}
	if seen.Kind != "" && seen.Kind != kind {
		return seen, fmt.Errorf("it is a %q and not the %s that is to be judged", seen.Kind, kind)
	}
	seen.Kind = kind
	return seen, nil
}

// described lacks the owners, which only say which sources count.
func (r restartable) described() policy.Workload {
	return policy.Workload{
		Kind: v1alpha1.WorkloadKind(r.Kind), Labels: r.Metadata.Labels,
		Annotations: r.Metadata.Annotations, PodAnnotations: r.Spec.Template.Metadata.Annotations,
	}
}

// stamp is an annotation of the Pod template, nil if it is absent.
func (r restartable) stamp(annotation string) *string {
	if value, present := r.Spec.Template.Metadata.Annotations[annotation]; present {
		return &value
	}
	return nil
}

// stampAnnotation names the annotation by which a write restarts: restartedAt, unless only Rancher's changes.
func stampAnnotation(old, updated restartable) string {
	changes := func(annotation string) bool { return !ptr.Equal(old.stamp(annotation), updated.stamp(annotation)) }
	if changes(registration.RancherAnnotation) && !changes(v1alpha1.RestartedAtAnnotation) {
		return registration.RancherAnnotation
	}
	return v1alpha1.RestartedAtAnnotation
}

// gather collects the facts that need no API request.
func (g *guard) gather(ctx context.Context, request admission.Request, old, updated restartable) (write, error) {
	annotation := stampAnnotation(old, updated)
	judged := write{
		old:     old.stamp(annotation),
		updated: updated.stamp(annotation),
		own:     g.account != "" && request.UserInfo.Username == g.account,
		exempt:  g.exempt.cover(request.UserInfo),

		momentary: momentary(updated.stamp(annotation), g.clock.Now()),
	}
	policies, err := g.scopes.Policies(ctx, request.Namespace)
	judged.guards = policy.Guards(policies, old.described(), updated.described(), g.clock.Now())
	return judged, err
}

// answer turns a verdict into an admission response.
func answer(decision verdict, request admission.Request) admission.Response {
	if decision.effect == redirect && decision.policy.StandsInForFreeze {
		decision.effect = deny
	}
	response := admission.Allowed("")
	switch decision.effect {
	case deny:
		response = admission.Denied(objection(decision) + "\n  " + command("restart", request))
	case warn, redirect: // A stamp to redirect gets here only if the redirector has failed.
		response = response.WithWarnings(objection(decision) + " " + command("restart", request))
	default:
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
