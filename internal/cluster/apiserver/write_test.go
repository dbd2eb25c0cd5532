package apiserver_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/apiserver"
)

func TestAWriteAcceptsTheWholeObjectAsItsResponse(t *testing.T) {
	config, httpClient := respondingWith(t, http.StatusCreated, `{"apiVersion":"kick.dev/v1alpha1","kind":"KickRequest",
		"metadata":{"namespace":"shop","name":"web","uid":"1234","resourceVersion":"7"},"spec":{}}`)
	writer, err := apiserver.WithMetadataOnlyResponses(nil, config, httpClient)
	if err != nil {
		t.Fatal(err)
	}
	created := &v1alpha1.KickRequest{Namespace: "shop", Name: "web"}
	if err := writer.Create(t.Context(), created); err != nil || created.UID != "1234" || created.ResourceVersion != "7" {
		t.Errorf("got %+v, %v", created.ObjectMeta, err)
	}
}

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
