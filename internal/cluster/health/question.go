package health

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
)

// Question is the value of the annotation registration.SourcesAnnotation by which a user without access to KICK's namespace asks the
// webhook for an Answer. No source has this name.
const Question = "health"

// answerPrefix precedes the Answer in the message with which the webhook refuses the dry run. An admitted dry run would not reach the user
// if a quota or another webhook refuses KickRequests, which is just when the user needs the answer.
const answerPrefix = "this dry run only asked for KICK's health: "

// Answer is the health of KICK for the users of one namespace.
type Answer struct {
	// NoLeader is true if KICK has elected no leader, or its leader is gone.
	NoLeader bool `json:"noLeader,omitempty"`
	Summary
}

// Message is the text of the webhook's refusal.
func (a Answer) Message() (string, error) {
	text, err := json.Marshal(a)
	return answerPrefix + string(text), err
}

// AnswerIn finds the answer in the error of a dry run, and returns false if the error has another cause.
func AnswerIn(refusal error) (answer Answer, found bool) {
	if refusal == nil {
		return answer, false
	}
	_, text, found := strings.Cut(refusal.Error(), answerPrefix)
	return answer, found && json.Unmarshal([]byte(text), &answer) == nil
}

// Ask puts the Question about a namespace to the webhook, in a dry run. The error is nil only if the webhook has answered.
func Ask(ctx context.Context, writer client.Writer, namespace string) (Answer, error) {
	question := &v1alpha1.KickRequest{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: Question, Annotations: map[string]string{registration.SourcesAnnotation: Question},
	}}
	refusal := writer.Create(ctx, question, client.DryRunAll)
	if answer, answered := AnswerIn(refusal); answered {
		return answer, nil
	}
	return Answer{}, cmp.Or(refusal, errors.New("the dry run was admitted"))
}

// Unreachable reports whether an error of Ask says that the API server could not call the webhook.
func Unreachable(err error) bool {
	return apierrors.IsInternalError(err) && strings.Contains(err.Error(), fmt.Sprintf("failed calling webhook %q", registration.Sources))
}

// CallWebhook returns an error if the API server cannot reach KICK's webhooks. Nothing else shows that, because the webhooks for restarts
// fail open. Other refusals of the dry run, for example in a terminating namespace, say nothing about the webhooks.
func CallWebhook(ctx context.Context, writer client.Writer, namespace string) error {
	if _, err := Ask(ctx, writer, namespace); Unreachable(err) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("the API server cannot call KICK's webhooks; kubectl kick doctor checks their certificate and Service: %w", err)
	}
	return nil
}
