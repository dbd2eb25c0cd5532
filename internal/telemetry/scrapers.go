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
	// admittedFor and refusedFor are how long the verdict on a token holds.
	admittedFor = time.Minute
	refusedFor  = 30 * time.Second
	// mostVerdicts bounds the memory that clients with random tokens can take.
	mostVerdicts = 256
	reviewTime   = 10 * time.Second
)

// scrapers asks the API server who may read the metrics. The filter of controller-runtime does the same, but links much of an API server
// into the manager, and takes a bad token for a failure of its own.
type scrapers struct {
	tokens   authentication.TokenReviewInterface
	rights   authorization.SubjectAccessReviewInterface
	verdicts *cache.LRUExpireCache
}

// OnlyScrapers is a FilterProvider. Its filter admits bearer tokens with the right to the path.
func OnlyScrapers(config *rest.Config, connections *http.Client) (metricsserver.Filter, error) {
	tokens, err := authentication.NewForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("set up the TokenReview client: %w", err)
	}
	rights, err := authorization.NewForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("set up the SubjectAccessReview client: %w", err)
	}
	s := scrapers{tokens.TokenReviews(), rights.SubjectAccessReviews(), cache.NewLRUExpireCache(mostVerdicts)}
	return func(log logr.Logger, next http.Handler) (http.Handler, error) {
		return http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
			status, err := s.judge(request)
			if err != nil {
				log.Error(err, "could not check whether a client has permission to read the metrics")
			}
			if status != http.StatusOK {
				http.Error(answer, http.StatusText(status), status)
				return
			}
			next.ServeHTTP(answer, request)
		}), nil
	}, nil
}

// judge returns the HTTP status that a request deserves.
func (s scrapers) judge(request *http.Request) (int, error) {
	credentials := strings.Fields(request.Header.Get("Authorization"))
	if len(credentials) != 2 || !strings.EqualFold(credentials[0], "Bearer") {
		return http.StatusUnauthorized, nil
	}
	wanted := authorizationv1.NonResourceAttributes{Path: request.URL.Path, Verb: strings.ToLower(request.Method)}
	key := sha256.Sum256([]byte(credentials[1] + " " + wanted.Verb + " " + wanted.Path))
	if status, known := s.verdicts.Get(key); known {
		return status.(int), nil
	}
	ctx, cancel := context.WithTimeout(request.Context(), reviewTime)
	defer cancel()
	status, err := s.review(ctx, credentials[1], &wanted)
	switch {
	case err != nil:
		return http.StatusInternalServerError, err
	case status == http.StatusOK:
		s.verdicts.Add(key, status, admittedFor)
	default:
		s.verdicts.Add(key, status, refusedFor)
	}
	return status, nil
}

func (s scrapers) review(ctx context.Context, token string, wanted *authorizationv1.NonResourceAttributes) (status int, err error) {
	who := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token}}
	if who, err = s.tokens.Create(ctx, who, metav1.CreateOptions{}); err != nil {
		return 0, fmt.Errorf("review the token: %w", err)
	}
	if !who.Status.Authenticated {
		return http.StatusUnauthorized, nil
	}
	user := who.Status.User
	right := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: user.Username, UID: user.UID, Groups: user.Groups, Extra: map[string]authorizationv1.ExtraValue{},
		NonResourceAttributes: wanted,
	}}
	for name, values := range user.Extra {
		right.Spec.Extra[name] = authorizationv1.ExtraValue(values)
	}
	if right, err = s.rights.Create(ctx, right, metav1.CreateOptions{}); err != nil {
		return 0, fmt.Errorf("check the permissions of %s: %w", user.Username, err)
	}
	if !right.Status.Allowed {
		return http.StatusForbidden, nil
	}
	return http.StatusOK, nil
}
