package health

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
)

// Question is the value of the annotation registration.SourcesAnnotation by which a user without access to KICK's namespace asks the
// webhook for an Answer. No source has this name.
//
// The webhook admits a question that has the placeholder target, and puts the answer into the annotation. It denies any other question,
// with the answer in its message, which no quota or other webhook can prevent.
const Question = "health"

// answerPrefix precedes the Answer, in the annotation and in the message of a denial.
const answerPrefix = "this dry run only asked for KICK's health: "

// placeholder makes the dry run of a request valid, although it is about no workload.
var placeholder = v1alpha1.TargetRef{
	APIVersion: appsv1.SchemeGroupVersion.String(), Kind: v1alpha1.Deployment, Name: "kick-health-check", UID: "none",
}

// HasPlaceholder reports whether the spec of a request has the placeholder target, and nothing else.
func HasPlaceholder(dryRun *v1alpha1.KickRequest) bool {
	return dryRun.Spec == v1alpha1.KickRequestSpec{TargetRef: placeholder}
}

// newDryRun returns a valid request that makes the API server call the webhook.
func newDryRun(namespace, annotation string) *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{
		Namespace: namespace, Name: request.Name(placeholder.Kind, placeholder.Name), Labels: request.Labels(),
		Annotations: map[string]string{registration.SourcesAnnotation: annotation},
		Spec:        v1alpha1.KickRequestSpec{TargetRef: placeholder},
	}
}

// Answer is the health of KICK for the users of one namespace.
type Answer struct {
	// NoLeader is true if KICK has elected no leader, or its leader is gone.
	NoLeader bool `json:"noLeader,omitempty"`
	Summary
}

// Message is the text that the webhook responds with.
func (a Answer) Message() (string, error) {
	text, err := json.Marshal(a)
	return answerPrefix + string(text), err
}

// AnswerIn finds the answer in an annotation or an error message, and returns false if there is none.
func AnswerIn(message string) (answer Answer, found bool) {
	_, text, found := strings.Cut(message, answerPrefix)
	return answer, found && json.Unmarshal([]byte(text), &answer) == nil
}

// Ask puts the Question about a namespace to the webhook, in a dry run. The error is nil only if the webhook has answered.
// The webhook only counts the failures unless the question shows that the user can read a workload there.
func Ask(ctx context.Context, cluster client.Client, namespace string) (Answer, error) {
	answer, err := ask(ctx, cluster, newDryRun(namespace, Question))
	if err != nil || answer.Omitted[namespace] == 0 {
		return answer, err
	}
	readable, _ := (&workload.Client{Live: cluster}).InNamespace(ctx, namespace)
	if len(readable) == 0 {
		return answer, nil
	}
	witness, err := json.Marshal(readable[0].TargetRef())
	if err != nil {
		return answer, fmt.Errorf("encode the question: %w", err)
	}
	question := newDryRun(namespace, Question)
	question.Annotations[registration.WitnessAnnotation] = string(witness)
	return ask(ctx, cluster, question)
}

// WitnessOf returns the workload that the author of a question claims to have read, the zero value for none.
func WitnessOf(question *v1alpha1.KickRequest) (witness v1alpha1.TargetRef) {
	_ = json.Unmarshal([]byte(question.Annotations[registration.WitnessAnnotation]), &witness)
	return witness
}

func ask(ctx context.Context, writer client.Writer, question *v1alpha1.KickRequest) (Answer, error) {
	answer, err := send(ctx, writer, question.DeepCopy())
	if err == nil || Unreachable(err) || lacksPermission(err) {
		return answer, err
	}
	// A quota or another webhook may have refused the admitted dry run, which is just when the user needs the answer. A denial by KICK's
	// mutating webhook comes before both.
	question.Spec = v1alpha1.KickRequestSpec{}
	return send(ctx, writer, question)
}

func send(ctx context.Context, writer client.Writer, question *v1alpha1.KickRequest) (Answer, error) {
	err := writer.Create(ctx, question, client.DryRunAll)
	response := question.Annotations[registration.SourcesAnnotation]
	if err != nil {
		response = err.Error()
	}
	if answer, answered := AnswerIn(response); answered {
		return answer, nil
	}
	return Answer{}, cmp.Or(err, errors.New("the dry run was admitted"))
}

// lacksPermission tells a denial by the authorizer from one by admission (k8s.io/apiserver, forbiddenMessage).
func lacksPermission(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "cannot create resource")
}

// Unreachable reports whether the error of a dry run says that the API server could not call the webhook.
func Unreachable(err error) bool {
	return apierrors.IsInternalError(err) && strings.Contains(err.Error(), fmt.Sprintf("failed calling webhook %q", registration.Sources))
}
