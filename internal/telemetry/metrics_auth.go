package telemetry

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

const (
	// allowCacheTTL and denyCacheTTL are how long the result for a token is cached.
	allowCacheTTL = time.Minute
	denyCacheTTL  = 30 * time.Second
	// maxCachedResults bounds the memory that clients with random tokens can take.
	maxCachedResults = 256
	reviewTimeout    = 10 * time.Second
)

// metricsAuthorizer asks the API server who may read the metrics. The filter of controller-runtime does the same, but links much of an API
// server into the manager, and treats an invalid token as an internal error.
type metricsAuthorizer struct {
	tokenReviews  authentication.TokenReviewInterface
	accessReviews authorization.SubjectAccessReviewInterface
	results       *cache.LRUExpireCache
}

// MetricsAuthFilter is a FilterProvider. Its filter allows bearer tokens that have the RBAC permission for the path.
func MetricsAuthFilter(config *rest.Config, httpClient *http.Client) (metricsserver.Filter, error) {
	authenticationClient, err := authentication.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("set up the TokenReview client: %w", err)
	}
	authorizationClient, err := authorization.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("set up the SubjectAccessReview client: %w", err)
	}
	a := metricsAuthorizer{
		tokenReviews:  authenticationClient.TokenReviews(),
		accessReviews: authorizationClient.SubjectAccessReviews(),
		results:       cache.NewLRUExpireCache(maxCachedResults),
	}
	return func(log logr.Logger, next http.Handler) (http.Handler, error) {
		return http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			status, err := a.authorize(request)
			if err != nil {
				log.Error(err, "could not check whether a client has permission to read the metrics")
			}
			if status != http.StatusOK {
				http.Error(response, http.StatusText(status), status)
				return
			}
			next.ServeHTTP(response, request)
		}), nil
	}, nil
}

// authorize returns the HTTP status for a request: 200 if the request is allowed.
func (a metricsAuthorizer) authorize(request *http.Request) (int, error) {
	credentials := strings.Fields(request.Header.Get("Authorization"))
	if len(credentials) != 2 || !strings.EqualFold(credentials[0], "Bearer") {
		return http.StatusUnauthorized, nil
	}
	attributes := authorizationv1.NonResourceAttributes{Path: request.URL.Path, Verb: strings.ToLower(request.Method)}
	key := sha256.Sum256([]byte(credentials[1] + " " + attributes.Verb + " " + attributes.Path))
	if status, known := a.results.Get(key); known {
		return status.(int), nil
	}
	ctx, cancel := context.WithTimeout(request.Context(), reviewTimeout)
	defer cancel()
	status, err := a.review(ctx, credentials[1], &attributes)
	switch {
	case err != nil:
		return http.StatusInternalServerError, err
	case status == http.StatusOK:
		a.results.Add(key, status, allowCacheTTL)
	default:
		a.results.Add(key, status, denyCacheTTL)
	}
	return status, nil
}

func (a metricsAuthorizer) review(ctx context.Context, token string, attributes *authorizationv1.NonResourceAttributes,
) (status int, err error) {
	tokenReview := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token}}
	if tokenReview, err = a.tokenReviews.Create(ctx, tokenReview, metav1.CreateOptions{}); err != nil {
		return 0, fmt.Errorf("review the token: %w", err)
	}
	if !tokenReview.Status.Authenticated {
		return http.StatusUnauthorized, nil
	}
	user := tokenReview.Status.User
	accessReview := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: user.Username, UID: user.UID, Groups: user.Groups, Extra: map[string]authorizationv1.ExtraValue{},
		NonResourceAttributes: attributes,
	}}
	for name, values := range user.Extra {
		accessReview.Spec.Extra[name] = authorizationv1.ExtraValue(values)
	}
	if accessReview, err = a.accessReviews.Create(ctx, accessReview, metav1.CreateOptions{}); err != nil {
		return 0, fmt.Errorf("check the permissions of %s: %w", user.Username, err)
	}
	if !accessReview.Status.Allowed {
		return http.StatusForbidden, nil
	}
	return http.StatusOK, nil
}
