package apiserver_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/internal/cluster/apiserver"
)

func TestOneVersionReaderFollowsTheServerThroughItsUpgrades(t *testing.T) {
	answers := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, <-answers) }))
	defer server.Close()
	read := apiserver.VersionReader(&rest.Config{Host: server.URL})
	for _, tc := range []struct{ answer, want string }{
		{`{"gitVersion":"v1.36.4+k3s1"}`, "1.36.4"},
		{`{"gitVersion":"v1.37.0-eks-4f2d","minor":"37+"}`, "1.37.0"},
		{`{"gitVersion":"v1.37.1-gke.1200","emulationMajor":"1","emulationMinor":"36"}`, "1.36"},
		{`{"gitVersion":"v1.37.1-gke.1200","emulationMajor":"1","emulationMinor":"37+"}`, "1.37"},
		{`{"gitVersion":"nightly"}`, ""},
		{`<html>`, ""},
	} {
		answers <- tc.answer
		var got string
		found, err := read(t.Context())
		if err == nil {
			got = found.String()
		}
		if got != tc.want {
			t.Errorf("%s: got %q (%v), want %q", tc.answer, got, err, tc.want)
		}
	}
}
