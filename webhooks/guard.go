package webhooks

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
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
	// policies reads KickPolicies from the cache.
	policies client.Reader
	// workloads reads revisions from the API server.
	workloads *workload.Client
	clock     Clock
	// namespace is KICK's own, which is never managed.
	namespace string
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
	if request.Operation != admissionv1.Update || request.SubResource != "" {
		return admission.Allowed("")
	}
	kind := v1alpha1.WorkloadKind(request.Kind.Kind)
	if !workload.Known(kind) {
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
	facts, err := g.gather(ctx, request, old, updated)
	if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	decision := judge(facts)
	if decision.effect == readHistory {
		if facts.history, err = g.history(ctx, request); err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		facts.historyRead = true
		decision = judge(facts)
	}
	return answer(decision, old.target(), request)
}

// restartable holds the few fields of a workload that the guard needs. Decoding only these saves time when many updates arrive at once.
type restartable struct {
	Kind     v1alpha1.WorkloadKind `json:"kind"`
	Metadata struct {
		Name   string     `json:"name"`
		UID    types.UID  `json:"uid"`
		Labels labels.Set `json:"labels"`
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
func decodeRestartable(raw runtime.RawExtension, kind v1alpha1.WorkloadKind) (restartable, error) {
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

// stamp is the annotation restartedAt of the Pod template, nil if there is none.
func (r restartable) stamp() *string {
	if value, present := r.Spec.Template.Metadata.Annotations[v1alpha1.RestartedAtAnnotation]; present {
		return &value
	}
	return nil
}

// target is how a KickRequest names the workload.
func (r restartable) target() v1alpha1.TargetRef {
	return v1alpha1.TargetRef{
		APIVersion: appsv1.SchemeGroupVersion.String(), Kind: r.Kind, Name: r.Metadata.Name, UID: r.Metadata.UID,
	}
}

// history holds the values of restartedAt that revisions of the workload carry.
func (g *guard) history(ctx context.Context, request admission.Request) ([]string, error) {
	object, _ := workload.NewObject(v1alpha1.WorkloadKind(request.Kind.Kind)) // Handle knows the kind.
	if err := g.decoder.DecodeRaw(request.OldObject, object); err != nil {
		return nil, fmt.Errorf("decode the old object: %w", err)
	}
	object.SetNamespace(request.Namespace)
	old, _ := workload.Of(object)
	return g.workloads.Inspect(old).Stamps(ctx)
}

// gather collects the facts that need no API request.
func (g *guard) gather(ctx context.Context, request admission.Request, old, updated restartable) (write, error) {
	facts := write{
		old:     old.stamp(),
		updated: updated.stamp(),
		own:     g.account != "" && request.UserInfo.Username == g.account,
		exempt:  g.exempt.cover(request.UserInfo),

		momentary: momentary(updated.stamp(), g.clock.Now()),
	}
	if request.Namespace == g.namespace {
		return facts, nil
	}
	var policies v1alpha1.KickPolicyList
	if err := g.policies.List(ctx, &policies, client.InNamespace(request.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return write{}, fmt.Errorf("list the policies of namespace %s: %w", request.Namespace, err)
	}
	facts.guards = guardsOf(policies.Items, old.Metadata.Labels, updated.Metadata.Labels)
	return facts, nil
}

// answer turns a verdict into an admission response.
func answer(decision verdict, target v1alpha1.TargetRef, request admission.Request) admission.Response {
	response := admission.Allowed("")
	if decision.effect != allow {
		command, err := askCommand(request.Namespace, target, request.UserInfo.Username)
		if err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		paragraphs := objection(decision, target, command)
		if decision.effect == deny {
			response = admission.Denied(strings.Join(paragraphs, "\n\n"))
		} else { // A warning has one line.
			response = response.WithWarnings(strings.Join(paragraphs, "  "))
		}
	}
	response.AuditAnnotations = map[string]string{auditRule: string(decision.rule)}
	if decision.policy != "" {
		response.AuditAnnotations[auditPolicy] = decision.policy
	}
	return response
}
