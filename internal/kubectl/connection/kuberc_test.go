package connection_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// kubeconfigFormat takes a server, and a file that the credential plugin creates.
const kubeconfigFormat = `
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: %q, insecure-skip-tls-verify: true}}]
users: [{name: test, user: {exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: touch, args: [%q]}}}]
`

func TestACredentialPluginRunsOnlyIfTheKubercPermitsIt(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	for preferences, runs := range map[string]bool{
		"": true, "kind: Preference": true, "credentialPluginPolicy: AllowAll": true,
		"credentialPluginPolicy: DenyAll": false, "credentialPluginPolicy: [": false, "credentialPluginPolicy: denyall": false,
		"# Mine\r\n---\r\ncredentialPluginPolicy: DenyAll\r\n":                               false,
		"{credentialPluginPolicy: Allowlist, credentialPluginAllowlist: [{command: touch}]}": true,
		"{credentialPluginPolicy: Allowlist, credentialPluginAllowlist: [{name: touch}]}":    true,
		"{credentialPluginPolicy: Allowlist, credentialPluginAllowlist: [{command: other}]}": false,
	} {
		folder := t.TempDir()
		in := func(name string) string { return filepath.Join(folder, name) }
		kubeconfig := fmt.Appendf(nil, kubeconfigFormat, server.URL, in("ran"))
		if err := errors.Join(os.WriteFile(in("config"), kubeconfig, 0o600), os.WriteFile(in("kuberc"), []byte(preferences), 0o600)); err != nil {
			t.Fatal(err)
		}
		t.Setenv("KUBERC", in("kuberc"))
		cluster, err := connection.Open(&genericclioptions.ConfigFlags{KubeConfig: new(in("config"))}, "test")
		if err == nil {
			_, err = cluster.User(t.Context())
		}
		if _, missing := os.Stat(in("ran")); runs != (missing == nil) {
			t.Errorf("%q: want the plugin to run: %t; the call ends with: %v", preferences, runs, err)
		}
	}
}

func TestAnImpersonatedUserNeedNotAskWhoTheyAre(t *testing.T) {
	refuse := func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("not permitted"))
	}
	for _, name := range []string{"alice", ""} {
		cluster := connection.Cluster{
			Config: &rest.Config{Impersonate: rest.ImpersonationConfig{UserName: name}},
			Client: fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{Create: refuse}).Build(),
		}
		if user, err := cluster.User(t.Context()); user != name || (err == nil) != (name != "") {
			t.Errorf("--as %q: got %q, %v", name, user, err)
		}
	}
}
