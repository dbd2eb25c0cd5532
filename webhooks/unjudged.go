package webhooks

import (
	"context"
	"fmt"
	"net/http"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/report"
)

// verdictsOnly answers with an HTTP error if the guard reaches no verdict. The API server then applies the failure policy.
// An error inside the review would refuse the write under any failure policy.
type verdictsOnly struct {
	next admission.Handler
	// sight returns an error while this replica cannot see the cluster.
	sight func() error
	// refused, if set, is called for each refusal that the API server gets.
	refused func(ctx context.Context, request admission.Request, message string)
}

// writerKey is the context key of the http.ResponseWriter.
type writerKey struct{}

// answerable puts the http.ResponseWriter into each request's context, where verdictsOnly finds it.
func answerable(hook http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hook.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), writerKey{}, w)))
	})
}

// Handle implements admission.Handler.
func (v verdictsOnly) Handle(ctx context.Context, request admission.Request) (response admission.Response) {
	judged := false
	defer func() { // Also after a panic.
		if !judged {
			ctx.Value(writerKey{}).(http.ResponseWriter).WriteHeader(http.StatusInternalServerError)
		}
	}()
	response = v.next.Handle(ctx, request)
	if verdictOf(response) == report.AdmissionDenied || len(response.Patches) > 0 {
		if err := v.sight(); err != nil { // Either answer sends people to KICK, which could do nothing for them.
			response = admission.Errored(http.StatusServiceUnavailable, fmt.Errorf("KICK has no current view of the cluster: %w", err))
		}
	}
	if v.refused != nil && verdictOf(response) == report.AdmissionDenied {
		v.refused(ctx, request, response.Result.Message)
	}
	judged = verdictOf(response) != report.AdmissionFailed
	return response
}
