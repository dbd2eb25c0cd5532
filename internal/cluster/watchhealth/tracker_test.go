package watchhealth_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	testclock "k8s.io/utils/clock/testing"

	"github.com/kick-dev/kick/internal/cluster/watchhealth"
)

// statusCodes plays the API server: a status code for each request, or an error for zero.
type statusCodes []int

func (a *statusCodes) RoundTrip(*http.Request) (*http.Response, error) {
	code := (*a)[0]
	*a = (*a)[1:]
	if code == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{StatusCode: code, Status: http.StatusText(code), Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

const secretsPath = "/api/v1/secrets"

func TestAMissingWatchIsNamedOnceItIsMissingForAWhile(t *testing.T) {
	type step struct {
		url      string
		code     int
		ends     bool // the stream breaks off
		stops    bool // KICK ends the watch
		optional bool // KICK can work without the watch
		after    time.Duration
	}
	watch := secretsPath + "?watch=true"
	for name, tc := range map[string]struct {
		steps []step
		want  string // in the error; empty for none
	}{
		"a watch that is open":                {[]step{{url: watch, code: 200, after: time.Hour}}, ""},
		"a watch that has just ended":         {[]step{{url: watch, code: 200, ends: true, after: time.Second}}, ""},
		"a watch that ended long ago":         {[]step{{url: watch, code: 200, ends: true, after: 20 * time.Second}}, "no watch of " + secretsPath + " for 20s (it ended)"},
		"a watch that is back":                {[]step{{url: watch, code: 200, ends: true, after: 20 * time.Second}, {url: watch, code: 200}}, ""},
		"one of two watches of a path ended":  {[]step{{url: watch, code: 200}, {url: watch, code: 200, ends: true, after: time.Minute}}, ""},
		"a watch that is forbidden":           {[]step{{url: watch, code: 403, after: 20 * time.Second}}, "Forbidden"},
		"an optional watch that is forbidden": {[]step{{url: watch, code: 403, optional: true, after: time.Minute}}, ""},
		"no API server":                       {[]step{{url: watch, after: 20 * time.Second}}, "connection refused"},
		"retries that continue":               {[]step{{url: watch, after: 4 * time.Minute}, {url: watch, after: 4 * time.Minute}}, "for 8m0s"},
		"a watch that is no longer retried":   {[]step{{url: watch, after: 10 * time.Minute}}, ""},
		"a watch that KICK has ended":         {[]step{{url: watch, code: 200, ends: true, stops: true, after: time.Minute}}, ""},
		"a kind that is not served any more":  {[]step{{url: "/apis/argoproj.io/v1alpha1/applications?watch=true", code: 404, after: time.Minute}}, ""},
		"a kind of KICK's own that is not served": {
			[]step{{url: "/apis/kick.dev/v1alpha1/kickpolicies?watch=true", code: 404, after: time.Minute}}, "Not Found",
		},
		"a request that is no watch": {[]step{{url: secretsPath, code: 403, after: 20 * time.Second}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			clock := testclock.NewFakePassiveClock(time.Unix(1e9, 0))
			watches := watchhealth.New(clock)
			server := &statusCodes{}
			transport := watches.Wrap(server)
			for _, s := range tc.steps {
				*server = append(*server, s.code)
				ctx, stop := context.WithCancel(t.Context())
				t.Cleanup(stop)
				if s.optional {
					ctx = watchhealth.WithOptional(ctx)
				}
				request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://server"+s.url, http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				response, err := transport.RoundTrip(request)
				if s.stops {
					stop()
				}
				if err == nil && s.ends {
					_, _ = io.ReadAll(response.Body)
				}
				if err == nil && s.ends {
					_ = response.Body.Close()
				}
				clock.SetTime(clock.Now().Add(s.after))
			}
			err := watches.Check("")
			unexpected := (err != nil) != (tc.want != "")
			wrongMessage := err != nil && !strings.Contains(err.Error(), tc.want)
			if unexpected || wrongMessage {
				t.Errorf("error %v, want %q", err, tc.want)
			}
		})
	}
}

func TestAMissingWatchOfPoliciesIsNamedAtOnce(t *testing.T) {
	for path, blocks := range map[string]bool{"/apis/kick.dev/v1alpha1/clusterkickpolicies": true, secretsPath: false} {
		watches := watchhealth.New(testclock.NewFakePassiveClock(time.Unix(1e9, 0)))
		response, err := watches.Wrap(&statusCodes{http.StatusOK}).RoundTrip(httptest.NewRequest(http.MethodGet, path+"?watch=true", http.NoBody))
		if err := errors.Join(err, watches.CheckPolicies("shop")); err != nil {
			t.Fatalf("%s is watched: %v", path, err)
		}
		_ = response.Body.Close()
		if err := watches.CheckPolicies("shop"); (err != nil) != blocks {
			t.Errorf("the watch of %s has ended: %v", path, err)
		}
	}
}

// answer makes one attempt to watch a path. A watch that opens lasts until the test ends.
func answer(t *testing.T, watches *watchhealth.Tracker, path string, code int) {
	t.Helper()
	response, err := watches.Wrap(&statusCodes{code}).RoundTrip(httptest.NewRequest(http.MethodGet, path+"?watch=true", http.NoBody))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
}

func TestAMissingWatchBlocksTheNamespacesThatItCovers(t *testing.T) {
	all := []string{"", "shop", "bank"}
	for path, blocked := range map[string][]string{
		"namespaces/shop/kickpolicies":        {"shop"},
		"namespaces/kick-system/kickpolicies": all,
		"kickpolicies":                        all,
		"clusterkickpolicies":                 all,
	} {
		clock := testclock.NewFakePassiveClock(time.Unix(1e9, 0))
		watches := watchhealth.New(clock, "shop", "bank")
		answer(t, watches, "/apis/kick.dev/v1alpha1/"+path, http.StatusForbidden)
		clock.SetTime(clock.Now().Add(time.Minute))
		for _, namespace := range all {
			for _, err := range []error{watches.Check(namespace), watches.CheckPolicies(namespace)} {
				if (err != nil) != slices.Contains(blocked, namespace) {
					t.Errorf("without %s, namespace %q has the error %v", path, namespace, err)
				}
			}
		}
	}
}

func TestRestoredPermissionsCountOnceEveryWatchHasTriedAgain(t *testing.T) {
	const policies = "/apis/kick.dev/v1alpha1/namespaces/shop/kickpolicies"
	const budgets = "/apis/policy/v1/namespaces/shop/poddisruptionbudgets"
	for _, retry := range []int{http.StatusOK, http.StatusForbidden} {
		watches := watchhealth.New(testclock.NewFakePassiveClock(time.Unix(1e9, 0)), "shop")
		answer(t, watches, policies, http.StatusForbidden)
		answer(t, watches, budgets, http.StatusForbidden)
		answer(t, watches, policies, http.StatusOK)
		if watches.CheckPolicies("shop") == nil {
			t.Error("a restart may begin without the budgets")
		}
		answer(t, watches, budgets, retry)
		if err := watches.CheckPolicies("shop"); err != nil {
			t.Errorf("after a retry with %d: %v", retry, err)
		}
	}
}
