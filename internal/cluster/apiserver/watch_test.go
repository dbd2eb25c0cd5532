package apiserver_test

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
	const added = `{"type":"ADDED","object":{"metadata":{"resourceVersion":"7"}}}` + "\n"
	for name, tc := range map[string]struct {
		stream string
		want   []string
	}{
		"a bookmark":      {added + `{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"9"}}}`, []string{"ADDED 7", "BOOKMARK 9"}},
		"sorted keys":     {`{"object":{"metadata":{"resourceVersion":"8"},"newField":1},"type":"DELETED"}`, []string{"DELETED 8"}},
		"an old version":  {`{"type":"ERROR","object":{"status":"Failure","reason":"Expired","code":410}}`, []string{"ERROR Expired"}},
		"a cut stream":    {added + added[:30], []string{"ADDED 7"}},
		"an unknown type": {`{"type":"MOVED","object":{}}` + added, []string{"ERROR InternalError"}},
		"a wrong field":   {`{"type":"MODIFIED","object":{"status":1}}` + added, []string{"ERROR InternalError"}},
		"no object":       {`{"type":"MODIFIED","object":null}` + added, []string{"ERROR InternalError"}},
		"no JSON":         {`<html>`, []string{"ERROR InternalError"}},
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
