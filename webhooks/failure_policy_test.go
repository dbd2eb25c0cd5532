package webhooks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// Without a verdict the failure policy decides. The API server applies it on an HTTP error.
func TestTheGuardDeniesOnlyWhatItHasChecked(t *testing.T) {
	away := errors.New("the API server is away")
	unreadable := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return away }}
	broken := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { panic("a bug") }}
	for name, tc := range map[string]struct {
		cluster interceptor.Funcs
		blind   error
		user    string
		status  int
		allowed bool
	}{
		"a restart by somebody":                     {interceptor.Funcs{}, nil, "alice", http.StatusOK, false},
		"a restart by who is exempt":                {interceptor.Funcs{}, nil, "root", http.StatusOK, true},
		"a restart that KICK could not make up for": {interceptor.Funcs{}, away, "alice", http.StatusInternalServerError, false},
		"a restart that passes anyway":              {interceptor.Funcs{}, away, "root", http.StatusOK, true},
		"policies that cannot be read":              {unreadable, nil, "alice", http.StatusInternalServerError, false},
		"a panic":                                   {broken, nil, "alice", http.StatusInternalServerError, false},
	} {
		t.Run(name, func(t *testing.T) {
			request := restart(t)
			request.UserInfo.Username = tc.user
			question, err := json.Marshal(admissionv1.AdmissionReview{
				TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"}, Request: &request.AdmissionRequest,
			})
			if err != nil {
				t.Fatal(err)
			}
			hook := withResponseWriter(&admission.Webhook{Handler: failurePolicyHandler{
				next: newGuard(t, tc.cluster, managingPolicy()), checkWatches: func() error { return tc.blind },
			}})
			answer := httptest.NewRecorder()
			post := httptest.NewRequest(http.MethodPost, guardPath, bytes.NewReader(question))
			post.Header.Set("Content-Type", "application/json")
			hook.ServeHTTP(answer, post)
			if answer.Code != tc.status {
				t.Errorf("the status is %d, want %d: %s", answer.Code, tc.status, answer.Body)
			}
			var review admissionv1.AdmissionReview
			if err := json.Unmarshal(answer.Body.Bytes(), &review); err != nil || review.Response.Allowed != tc.allowed {
				t.Errorf("%v: the answer is %s, want allowed: %t", err, answer.Body, tc.allowed)
			}
		})
	}
}
