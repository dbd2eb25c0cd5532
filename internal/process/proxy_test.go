package process

import (
	"net"
	"net/url"
	"testing"

	"golang.org/x/net/http/httpproxy"
)

func TestOnlyTheAPIServerIsAddedToTheHostsWithoutAProxy(t *testing.T) {
	for _, apiServer := range []string{"10.96.0.1", "fd00::1", "api.example.test"} {
		t.Setenv("HTTPS_PROXY", "http://proxy.example.test")
		t.Setenv("NO_PROXY", "")
		t.Setenv("no_proxy", "internal.example.test")
		t.Setenv("KUBERNETES_SERVICE_HOST", apiServer)
		if err := ExemptAPIServerFromProxy(); err != nil {
			t.Fatal(err)
		}
		proxyFor := httpproxy.FromEnvironment().ProxyFunc()
		for host, want := range map[string]bool{apiServer: false, "internal.example.test": false, "chat.example.test": true} {
			if proxy, err := proxyFor(&url.URL{Scheme: "https", Host: net.JoinHostPort(host, "443")}); err != nil || (proxy != nil) != want {
				t.Errorf("%s goes through %v: %v", host, proxy, err)
			}
		}
	}
}
