// Package oidc fakes a cluster whose user logs in with the oidc auth provider, and has an expired token.
package oidc

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

// Cluster is one server on loopback that is both the issuer and the API server.
type Cluster struct {
	Kubeconfig string
	// Accepted counts the requests with the refreshed token.
	Accepted atomic.Int32
}

var expired, refreshed = tokenUntil(1), tokenUntil(1 << 36)

func tokenUntil(seconds int64) string {
	return "e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, seconds)) + ".e30"
}

// Start answers every request that has the refreshed token with the same JSON.
func Start(t *testing.T, body string) *Cluster {
	t.Helper()
	c := &Cluster{Kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path == "/.well-known/openid-configuration":
			_, _ = fmt.Fprintf(w, `{"token_endpoint": "https://%s/token"}`, r.Host)
		case r.URL.Path == "/token" && r.FormValue("refresh_token") == "first":
			_, _ = fmt.Fprintf(w, `{"access_token": "unused", "refresh_token": "second", "id_token": %q}`, refreshed)
		case r.Header.Get("Authorization") == "Bearer "+refreshed:
			c.Accepted.Add(1)
			_, _ = io.WriteString(w, body)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(server.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	config := fmt.Appendf(nil, kubeconfig, server.URL, base64.StdEncoding.EncodeToString(ca), expired)
	if err := os.WriteFile(c.Kubeconfig, config, 0o600); err != nil {
		t.Fatal(err)
	}
	return c
}

const kubeconfig = `
apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: %[1]q, certificate-authority-data: %[2]q}}]
users:
- name: u
  user:
    auth-provider:
      name: oidc
      config: {idp-issuer-url: %[1]q, idp-certificate-authority-data: %[2]q, client-id: kubectl, id-token: %[3]q, refresh-token: first}
`

// WantSavedToken fails unless the API server has accepted a request, and the kubeconfig has the new tokens.
func (c *Cluster) WantSavedToken(t *testing.T) {
	t.Helper()
	saved, err := os.ReadFile(c.Kubeconfig)
	if c.Accepted.Load() == 0 || !strings.Contains(string(saved), "refresh-token: second") {
		t.Errorf("%d requests had the new token, and the kubeconfig is %s (%v)", c.Accepted.Load(), saved, err)
	}
}
