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
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/watchhealth"
)

// If the webhook cannot check an update, the failure policy decides. The API server applies that policy on an HTTP error.
func TestTheGuardDeniesOnlyWhatItHasChecked(t *testing.T) {
	unavailable := errors.New("the API server is unavailable")
	unreadable := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
		return unavailable
	}}
	broken := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { panic("a bug") }}
	for name, tc := range map[string]struct {
		cluster  interceptor.Funcs
		watchErr error
		user     string
		status   int
		allowed  bool
	}{
		"a restart by somebody":                   {interceptor.Funcs{}, nil, "alice", http.StatusOK, false},
		"a restart by who is exempt":              {interceptor.Funcs{}, nil, "root", http.StatusOK, true},
		"a restart that KICK could not run later": {interceptor.Funcs{}, unavailable, "alice", http.StatusInternalServerError, false},
		"a restart that is allowed anyway":        {interceptor.Funcs{}, unavailable, "root", http.StatusOK, true},
		"policies that cannot be read":            {unreadable, nil, "alice", http.StatusInternalServerError, false},
		"a namespace that only looks empty":       {interceptor.Funcs{}, watchhealth.ErrNotListed, "root", http.StatusInternalServerError, false},
		"a panic":                                 {broken, nil, "alice", http.StatusInternalServerError, false},
	} {
		t.Run(name, func(t *testing.T) {
			request := restart(t)
			request.UserInfo.Username = tc.user
			body, err := json.Marshal(admissionv1.AdmissionReview{
				APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview", Request: &request.AdmissionRequest,
			})
			if err != nil {
				t.Fatal(err)
			}
			hook := withResponseWriter(&admission.Webhook{Handler: failurePolicyHandler{
				next: newGuard(t, tc.cluster, managingPolicy()), checkWatches: func(string) error { return tc.watchErr },
			}})
			recorder := httptest.NewRecorder()
			post := httptest.NewRequest(http.MethodPost, guardPath, bytes.NewReader(body))
			post.Header.Set("Content-Type", "application/json")
			hook.ServeHTTP(recorder, post)
			if recorder.Code != tc.status {
				t.Errorf("the status is %d, want %d: %s", recorder.Code, tc.status, recorder.Body)
			}
			var review admissionv1.AdmissionReview
			if err := json.Unmarshal(recorder.Body.Bytes(), &review); err != nil || review.Response.Allowed != tc.allowed {
				t.Errorf("%v: the answer is %s, want allowed: %t", err, recorder.Body, tc.allowed)
			}
		})
	}
}
