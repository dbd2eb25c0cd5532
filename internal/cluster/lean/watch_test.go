package lean_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/lean"
)

// hangUp stands for a server that closes the connection without an answer.
const hangUp = 0

func watchOf(t *testing.T, code int, stream string) (watch.Interface, error) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if want := "/apis/kick.dev/v1alpha1/kickrequests?allowWatchBookmarks=true&resourceVersion=6&watch=true"; r.URL.String() != want {
			t.Errorf("asked for %s, want %s", r.URL, want)
		}
		if code == hangUp {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		_, _ = io.WriteString(w, stream)
	}))
	t.Cleanup(server.Close)
	requests, err := lean.NewRequests(&rest.Config{Host: server.URL}, server.Client())
	if err != nil {
		t.Fatal(err)
	}
	return requests.Watch(t.Context(), metav1.ListOptions{ResourceVersion: "6"})
}

const (
	web  = `{"kind":"KickRequest","metadata":{"name":"web","resourceVersion":"7"},"status":{"phase":"Executing"}}`
	gone = `{"kind":"Status","metadata":{},"status":"Failure","message":"too old","reason":"Expired","code":410}`
)

func TestAWatchEndsAsThatOfClientGoDoes(t *testing.T) {
	const added, unreadable = `{"type":"ADDED","object":` + web + "}\n", "ERROR 500 InternalError"
	for name, tc := range map[string]struct {
		stream string
		want   []string
	}{
		"at its end": {
			added + `{"object":` + web + `,"type":"DELETED"}{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"9"}}}`,
			[]string{"ADDED web 7 Executing", "DELETED web 7 Executing", "BOOKMARK  9 "},
		},
		"with the error of the server": {added + `{"type":"ERROR","object":` + gone + "}", []string{"ADDED web 7 Executing", "ERROR 410 Expired"}},
		"in the middle of an event":    {added + added[:60], []string{"ADDED web 7 Executing"}},
		"at a field of another type":   {`{"type":"ADDED","object":{"metadata":{},"status":"Failure"}}` + added, []string{unreadable}},
		"at an event without object":   {`{"type":"ADDED"}` + added, []string{unreadable}},
		"at an unknown type":           {`{"type":"MOVED","object":` + web + "}", []string{unreadable}},
		"at what is no JSON":           {"<html>", []string{unreadable}},
	} {
		t.Run(name, func(t *testing.T) {
			events, err := watchOf(t, http.StatusOK, tc.stream)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for event := range events.ResultChan() {
				switch object := event.Object.(type) {
				case *v1alpha1.KickRequest:
					got = append(got, fmt.Sprintf("%s %s %s %s", event.Type, object.Name, object.ResourceVersion, object.Status.Phase))
				case *metav1.Status:
					got = append(got, fmt.Sprintf("%s %d %s", event.Type, object.Code, object.Reason))
				}
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

// The informer lists again after this error, and retries after others.
func TestARefusedWatchKeepsItsReason(t *testing.T) {
	if _, err := watchOf(t, http.StatusGone, `{"apiVersion":"v1",`+gone[1:]); !apierrors.IsResourceExpired(err) {
		t.Errorf("got %v, want that the version has expired", err)
	}
}

func TestABrokenConnectionIsNoError(t *testing.T) {
	events, err := watchOf(t, hangUp, "")
	if err != nil {
		t.Fatal(err)
	}
	if event, open := <-events.ResultChan(); open {
		t.Errorf("got %v, want the end of the watch", event)
	}
}
