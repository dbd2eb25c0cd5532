package apiserver_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/apiserver"
)

// respondingWith starts a server that gives every request the same JSON response.
func respondingWith(t *testing.T, code int, body string) (*rest.Config, *http.Client) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	return &rest.Config{Host: server.URL}, server.Client()
}

func watchResponse(t *testing.T, code int, body string) (watch.Interface, error) {
	t.Helper()
	watchRequests, err := apiserver.NewRequestWatch(respondingWith(t, code, body))
	if err != nil {
		t.Fatal(err)
	}
	return watchRequests(t.Context(), metav1.ListOptions{})
}

func TestTheWatchOfRequestsSkipsNoEventSilently(t *testing.T) {
	const added = `{"type":"ADDED","object":{"metadata":{"resourceVersion":"7"}}}`
	const expired = `{"status":"Failure","reason":"Expired","code":410}`
	lines := func(events ...string) string { return strings.Join(events, "\n") + "\n" }
	undecodable := []string{"ERROR InternalError"}
	for name, tc := range map[string]struct {
		stream string
		want   []string
	}{
		"a bookmark":      {lines(added, strings.Replace(added, "ADDED", "BOOKMARK", 1)), []string{"ADDED 7", "BOOKMARK 7"}},
		"a long line":     {lines(strings.Repeat(" ", 2<<20) + added), []string{"ADDED 7"}},
		"a new field":     {lines(`{"type":"DELETED","object":{"metadata":{"resourceVersion":"8"},"new":1}}`), []string{"DELETED 8"}},
		"an old version":  {lines(`{"type":"ERROR","object":` + expired + `}`), []string{"ERROR Expired"}},
		"sorted keys":     {lines(`{"object":` + expired + `,"type":"ERROR"}`), []string{"ERROR Expired"}},
		"a cut stream":    {lines(added) + added[:30], []string{"ADDED 7"}},
		"an unknown type": {lines(strings.Replace(added, "ADDED", "MOVED", 1), added), undecodable},
		"a wrong field":   {lines(`{"type":"ADDED","object":{"metadata":{"resourceVersion":"6"},"status":1}}`, added), undecodable},
		"no object":       {lines(`{"type":"MODIFIED","object":null}`, added), undecodable},
		"no JSON":         {lines(`<html>`), undecodable},
	} {
		t.Run(name, func(t *testing.T) {
			watcher, err := watchResponse(t, http.StatusOK, tc.stream)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for event := range watcher.ResultChan() {
				if kickRequest, isRequest := event.Object.(*v1alpha1.KickRequest); isRequest {
					got = append(got, fmt.Sprint(event.Type, " ", kickRequest.ResourceVersion))
				} else {
					got = append(got, fmt.Sprint(event.Type, " ", apierrors.ReasonForError(apierrors.FromObject(event.Object))))
				}
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestARefusedWatchOfRequestsHasTheReasonOfTheAPIServer(t *testing.T) {
	_, err := watchResponse(t, http.StatusGone, `{"apiVersion":"v1","kind":"Status","status":"Failure","reason":"Expired","code":410}`)
	if !apierrors.IsResourceExpired(err) {
		t.Errorf("got %v", err)
	}
}
