package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/testing/oidc"
)

// checkout is a folder with fakes of all programs, and a kubeconfig whose server knows only nodes.
type checkout struct {
	*testing.T
	installer
	said   *strings.Builder
	server string
	images map[string]v1.Image
}

// newCheckout refuses the list of nodes if there are none.
func newCheckout(t *testing.T, context string, nodes ...corev1.Node) *checkout {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if len(nodes) == 0 {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(corev1.NodeList{Items: nodes})
	}))
	t.Cleanup(server.Close)
	dir := t.TempDir()
	t.Chdir(dir)
	for variable, path := range map[string]string{"PATH": "bin", "KUBECONFIG": "kubeconfig", "DOCKER_CONFIG": "docker", "HOME": "home"} {
		t.Setenv(variable, filepath.Join(dir, path))
	}
	t.Setenv("HELM_KUBEAPISERVER", "elsewhere")
	c := &checkout{T: t, said: &strings.Builder{}, server: server.URL}
	c.installer = installer{version: "v1-dirty", namespace: "tools", out: c.said}
	c.write("kubeconfig", fmt.Sprintf(`{"current-context": %[1]q, "contexts": [{"name": %[1]q, "context": {"cluster": "c"}}],
		"clusters": [{"name": "c", "cluster": {"server": %q}}]}`, context, server.URL))
	c.write("calls", "")
	c.write(buildDir+"/kick-1.tgz", "")
	for _, program := range []string{"make", "go", "helm", "kubectl-kick", "kind", "k3d", "minikube"} {
		c.write("bin/"+program, "#!/bin/sh\necho \""+program+" $*$HELM_KUBEAPISERVER\" >>calls\n")
	}
	c.changeCode()
	return c
}

func (c *checkout) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *checkout) write(path, content string) {
	c.must(os.MkdirAll(filepath.Dir(path), 0o755))
	c.must(os.WriteFile(path, []byte(content), 0o755))
}

// changeCode leaves new images under the same version.
func (c *checkout) changeCode() {
	c.images = map[string]v1.Image{}
	for _, architecture := range supportedArchitectures {
		image, err := random.Image(64, 1)
		c.must(err)
		c.must(tarball.WriteToFile(buildDir+"/kick-image_v1-dirty_linux_"+architecture+".tar", name.MustParseReference("kick.invalid/b:1"), image))
		c.images[architecture] = image
	}
}

// calls returns the programs that ran since the last call.
func (c *checkout) calls() string {
	calls, err := os.ReadFile("calls")
	c.must(err)
	c.write("calls", "")
	return string(calls)
}

// installed installs, and returns the calls and the tag that Helm got.
func (c *checkout) installed() (calls, tag string) {
	c.must(c.install(c.Context()))
	calls = c.calls()
	found := regexp.MustCompile(`image\.tag=([^,]+)`).FindStringSubmatch(calls)
	if found == nil {
		c.Fatalf("Helm got no tag:\n%s", calls)
	}
	return calls, found[1]
}

func (c *checkout) wantImage(got v1.Image, architecture string) {
	id, err := got.ConfigName()
	c.must(err)
	if want, _ := c.images[architecture].ConfigName(); id != want {
		c.Errorf("the image for %s is %s, want %s", architecture, id, want)
	}
}

func TestLoadersGetTheImageThatHelmAsksFor(t *testing.T) {
	for context, local := range map[string]struct {
		node   corev1.Node
		loader string
	}{
		"kind-dev": {kindNode, "kind load image-archive --name dev"},
		"k3d-dev":  {k3dNode, "k3d image import --cluster dev"},
		"dev":      {minikubeNode("dev"), "minikube image load --profile dev"},
	} {
		t.Run(context, func(t *testing.T) {
			c := newCheckout(t, context, local.node)
			c.helmFlags = []string{"--set", "replicas=3"}
			calls, tag := c.installed()
			calls = regexp.MustCompile(`minikube image ls .*\n`).ReplaceAllString(calls, "")
			want := fmt.Sprintf(`make build bin/helm VERSION=v1-dirty
go run ./hack/release -trial -version v1-dirty -platforms linux/amd64 -helm bin/helm -image kick.invalid/kick -out bin/install
%[1]s bin/install/loaded.tar
helm upgrade --install kick bin/install/kick-1.tgz --kube-context %[2]s --namespace tools --create-namespace --reset-then-reuse-values --wait --set replicas=3 --set-string image.repository=kick.invalid/kick,image.tag=%[3]s,image.digest=,image.pullPolicy=IfNotPresent
kubectl-kick doctor --context %[2]s --kick-namespace tools
`, local.loader, context, tag)
			if calls != want {
				t.Errorf("the calls are\n%swant\n%s", calls, want)
			}
			asked, err := name.NewTag(loadedRepository + ":" + tag)
			c.must(err)
			loaded, err := tarball.ImageFromPath("bin/install/loaded.tar", &asked)
			c.must(err)
			c.wantImage(loaded, "amd64")
			if first := "Context:   " + context + "\nServer:    " + c.server + "\n"; !strings.HasPrefix(c.said.String(), first) {
				t.Errorf("the output does not begin with the cluster:\n%s", c.said)
			}
		})
	}
}

func TestOnlyChangedCodeGetsANewTag(t *testing.T) {
	c := newCheckout(t, "kind-dev", kindNode)
	_, first := c.installed()
	_, again := c.installed()
	c.changeCode()
	if _, changed := c.installed(); again != first || changed == first {
		t.Errorf("the tags are %s, %s for the same code, and %s for other code", first, again, changed)
	}
}

func TestThePushUsesDockersCredentials(t *testing.T) {
	store := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "you" || password != "open" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		store.ServeHTTP(w, r)
	}))
	defer server.Close()
	host := server.Listener.Addr().String()
	c := newCheckout(t, "a user who may not list nodes")
	c.image = host + "/you/kick"
	c.write("docker/config.json", `{}`)
	wantError(t, c.install(t.Context()), "docker login "+host)
	if calls := c.calls(); strings.Contains(calls, "helm upgrade") {
		t.Errorf("Helm ran without an image:\n%s", calls)
	}

	c.write("docker/config.json", fmt.Sprintf(`{"auths": {%q: {"username": "you", "password": "open"}}}`, host))
	calls, tag := c.installed()
	if !strings.Contains(calls, "image.repository="+c.image+",") {
		t.Errorf("Helm got another repository:\n%s", calls)
	}
	pushed, err := name.NewTag(c.image + ":" + tag)
	c.must(err)
	for _, architecture := range supportedArchitectures {
		image, err := remote.Image(pushed, remote.WithAuth(&authn.Basic{Username: "you", Password: "open"}),
			remote.WithPlatform(v1.Platform{OS: "linux", Architecture: architecture}))
		c.must(err)
		c.wantImage(image, architecture)
	}
}

func TestNothingRunsWhileSomethingIsMissing(t *testing.T) {
	for missing, advice := range map[string]string{"kubeconfig": "set KUBECONFIG", "bin/kind": "kind is not on the PATH"} {
		t.Run(advice, func(t *testing.T) {
			c := newCheckout(t, "kind-dev", kindNode)
			c.must(os.Remove(missing))
			wantError(t, c.install(t.Context()), advice)
			if calls := c.calls(); calls != "" {
				t.Errorf("these ran:\n%s", calls)
			}
		})
	}
}

func TestAFailedStepFailsTheInstallation(t *testing.T) {
	for program, advice := range map[string]string{"kind": "IMAGE=", "helm": "describe pods -n tools", "kubectl-kick": "KICK is installed, but"} {
		t.Run(program, func(t *testing.T) {
			c := newCheckout(t, "kind-dev", kindNode)
			c.write("bin/"+program, "#!/bin/sh\nexit 1\n")
			wantError(t, c.install(t.Context()), advice)
		})
	}
}

func TestAnOIDCTokenIsRefreshedAndSaved(t *testing.T) {
	cluster := oidc.Start(t, `{"items": [{"metadata": {"name": "a"}}]}`)
	t.Setenv("KUBECONFIG", cluster.Kubeconfig)
	target, err := currentCluster()
	if err != nil {
		t.Fatal(err)
	}
	if nodes, err := target.nodes(t.Context()); err != nil || len(nodes) != 1 {
		t.Errorf("the nodes are %v: %v", nodes, err)
	}
	cluster.WantSavedToken(t)
}

func TestATransientDoctorFailureIsRetried(t *testing.T) {
	c := newCheckout(t, "kind-dev", kindNode)
	c.write(plugin, "#!/bin/sh\n[ -e looked ] && exit 0\n: >looked\nexit 1\n")
	c.must(c.install(t.Context()))
}

func TestUninstallNamesEveryCRDThatStays(t *testing.T) {
	crds, _ := filepath.Glob("../../config/crd/bases/kick.dev_*.yaml")
	c := newCheckout(t, "prod", cloudNode)
	c.must(c.uninstall(t.Context()))
	if calls := c.calls(); calls != "make bin/helm\nhelm uninstall kick --kube-context prod --namespace tools --ignore-not-found --wait\n" {
		t.Errorf("the calls are\n%s", calls)
	}
	if len(crds) == 0 {
		t.Fatal("config/crd/bases has no CRD")
	}
	for _, crd := range crds {
		plural := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(crd), "kick.dev_"), ".yaml")
		if !regexp.MustCompile(`[{,]` + plural + `[,}]`).MatchString(c.said.String()) {
			t.Errorf("the output lacks %s:\n%s", plural, c.said)
		}
	}
}
