package webhooks

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/watchhealth"
	"github.com/kick-dev/kick/internal/report"
)

// failurePolicyHandler responds with an HTTP error if the next handler could not check the request. The API server then applies the
// failure policy. An error inside the AdmissionReview would deny the update under any failure policy.
type failurePolicyHandler struct {
	next admission.Handler
	// checkWatches returns an error while this replica lacks a watch that covers a namespace.
	checkWatches func(namespace string) error
	// onDenied, if set, is called for each denial that is sent to the API server.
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
func (h failurePolicyHandler) Handle(ctx context.Context, request admission.Request) (response admission.Response) {
	checked := false
	defer func() { // Also after a panic.
		if !checked {
			ctx.Value(writerKey{}).(http.ResponseWriter).WriteHeader(http.StatusInternalServerError)
		}
	}()
	response = h.next.Handle(ctx, request)
	if err := h.checkWatches(request.Namespace); err != nil {
		// A denial and a redirect both rely on KICK, which could not run the restart. Without a first list, KICK has checked nothing.
		reliesOnKick := admissionResultOf(response) == report.AdmissionDenied || len(response.Patches) > 0
		if reliesOnKick || errors.Is(err, watchhealth.ErrNotListed) {
			response = admission.Errored(http.StatusServiceUnavailable, fmt.Errorf("KICK has no current view of the cluster: %w", err))
		}
	}
	if h.onDenied != nil && admissionResultOf(response) == report.AdmissionDenied {
		h.onDenied(ctx, request, response.Result.Message)
	}
	checked = admissionResultOf(response) != report.AdmissionFailed
	return response
}
