package webhooks

import (
	"context"
	"fmt"
	"net/http"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/report"
)

// failurePolicyHandler answers with an HTTP error if the guard reaches no verdict. The API server then applies the failure policy.
// An error inside the review would refuse the write under any failure policy.
type failurePolicyHandler struct {
	next admission.Handler
	// checkWatches returns an error while this replica cannot see the cluster.
	checkWatches func() error
	// onDenied, if set, is called for each refusal that the API server gets.
	onDenied func(ctx context.Context, request admission.Request, message string)
}

// writerKey is the context key of the http.ResponseWriter.
type writerKey struct{}

// withResponseWriter puts the http.ResponseWriter into each request's context, where failurePolicyHandler finds it.
func withResponseWriter(hook http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hook.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), writerKey{}, w)))
	})
}

// Handle implements admission.Handler.
func (v failurePolicyHandler) Handle(ctx context.Context, request admission.Request) (response admission.Response) {
	checked := false
	defer func() { // Also after a panic.
		if !checked {
			ctx.Value(writerKey{}).(http.ResponseWriter).WriteHeader(http.StatusInternalServerError)
		}
	}()
	response = v.next.Handle(ctx, request)
	if admissionResultOf(response) == report.AdmissionDenied || len(response.Patches) > 0 {
		if err := v.checkWatches(); err != nil { // Either answer sends people to KICK, which could do nothing for them.
			response = admission.Errored(http.StatusServiceUnavailable, fmt.Errorf("KICK has no current view of the cluster: %w", err))
		}
	}
	if v.onDenied != nil && admissionResultOf(response) == report.AdmissionDenied {
		v.onDenied(ctx, request, response.Result.Message)
	}
	checked = admissionResultOf(response) != report.AdmissionFailed
	return response
}
