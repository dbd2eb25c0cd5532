package main

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/kick-dev/kick/internal/testing/skip"
)

// checkout is found before any test changes the working folder.
var checkout = must(filepath.Abs("../.."))

const password = "open-sesame"

var asPublisher = remote.WithAuth(&authn.Basic{Username: "publisher", Password: password})

// loopback is a registry that demands a password.
type loopback struct {
	host   string
	writes atomic.Int32
}

func newRegistry(t *testing.T) *loopback {
	t.Helper()
	l := &loopback{}
	store := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if _, given, _ := request.BasicAuth(); given != password {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if request.Method != http.MethodGet && request.Method != http.MethodHead {
			l.writes.Add(1)
		}
		store.ServeHTTP(w, request)
	}))
	t.Cleanup(server.Close)
	l.host = server.Listener.Addr().String()
	logIn(t, l.host, password)
	return l
}

// logIn writes a Docker config, which hides the credentials of the user who runs the tests.
func logIn(t *testing.T, host, secret string) {
	t.Helper()
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	write(t, filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json"),
		fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, host, base64.StdEncoding.EncodeToString([]byte("publisher:"+secret))))
}

// forked builds the sample as a fork would. Its chart has the files of the real one.
func forked(t *testing.T, image string) *release {
	t.Helper()
	r := sample(t, here.String())
	r.binaries = nil
	r.chart = filepath.Join(checkout, "charts", "kick")
	r.addresses = addresses{repository: "Some-One/Fork", image: image}
	if err := r.plan(); err != nil {
		t.Fatal(err)
	}
	entries := must(entriesOf(os.DirFS(r.chart)))
	for i := range entries {
		entries[i].name = "kick/" + entries[i].name
	}
	for _, err := range []error{
		packFile(r.path(r.chartArchive), entries...), r.repackChart(), r.assembleImages(t.Context()), r.writeKrewManifest(t.Context()),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	sum(t, r)
	return r
}

// publishAs starts afresh, as `make publish` does.
func publishAs(t *testing.T, r *release, named addresses) error {
	t.Helper()
	return (&release{version: r.version, commands: r.commands, chart: r.chart, out: r.out, addresses: named}).publish(t.Context())
}

func published(t *testing.T) (*release, *loopback) {
	t.Helper()
	l := newRegistry(t)
	r := forked(t, l.host+"/team/kick")
	if err := publishAs(t, r, addresses{image: r.addresses.image}); err != nil {
		t.Fatal(err)
	}
	return r, l
}

func read(path string) string { return string(must(os.ReadFile(path))) }

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got %v, want an error with %q", err, part)
	}
}

func TestAllNamesOfAForkFollowFromItsRepository(t *testing.T) {
	r := forked(t, "")
	if r.image.String() != "ghcr.io/some-one/fork:v1.2.3" || r.addresses.charts != "ghcr.io/some-one/fork/charts" {
		t.Errorf("the image is %s, and the chart is in %s", r.image, r.addresses.charts)
	}
	index := indexOf(t, r)
	labels := must(must(index.Image(must(index.IndexManifest()).Manifests[0].Digest)).ConfigFile()).Config.Labels
	if got := labels["org.opencontainers.image.source"]; got != "https://github.com/some-one/fork" {
		t.Errorf("the source is %s", got)
	}
	files := must(unpackFile(r.path(r.chartArchive)))
	files[krewManifest] = entry{content: []byte(read(r.path(krewManifest)))}
	for path, want := range map[string]string{
		"kick/values.yaml": "repository: ghcr.io/some-one/fork\n",
		krewManifest:       "uri: https://github.com/some-one/fork/releases/download/v1.2.3/",
	} {
		if !bytes.Contains(files[path].content, []byte(want)) {
			t.Errorf("%s lacks %q", path, want)
		}
	}
	for path, file := range files {
		if bytes.Contains(file.content, []byte("kick-dev/")) {
			t.Errorf("%s still names the original repository", path)
		}
	}
}

func TestBadAddressesAreRefused(t *testing.T) {
	for named, want := range map[addresses]string{
		{repository: "kick"}:                            "write OWNER/NAME",
		{repository: "https://github.com/a/b"}:          "write OWNER/NAME",
		{repository: "a/kick-"}:                         "write IMAGE=",
		{image: "localhost:5000/Kick"}:                  "lower case",
		{image: "localhost:5000/kick:v1"}:               "without a tag",
		{image: "localhost:5000/kick", charts: "a b/c"}: "write CHARTS=",
	} {
		wantError(t, named.complete(), want)
	}
	for _, address := range []string{"kick", "team/kick"} {
		_, err := tagIn(address, sampleVersion)
		wantError(t, err, "write REGISTRY/PATH")
	}
}

func TestThePushedReleaseReadsBackAndMayBePushedAgain(t *testing.T) {
	r, l := published(t)
	index := must(remote.Index(r.image, asPublisher))
	if err := validate.Index(index); err != nil || must(index.Digest()) != must(indexOf(t, r).Digest()) {
		t.Errorf("the registry holds another image than the release: %v", err)
	}
	chart := must(remote.Image(must(name.NewTag(l.host+"/team/kick/charts/kick:1.2.3")), asPublisher))
	if got := must(io.ReadAll(must(must(chart.Layers())[0].Compressed()))); string(got) != read(r.path(r.chartArchive)) {
		t.Error("the registry holds another chart than the release")
	}
	want := fmt.Sprintf("%[1]s/team/kick@%s\n%[1]s/team/kick/charts/kick@%[3]s\n", l.host, must(index.Digest()), must(chart.Digest()))
	if got := read(r.path(digestsFile)); got != want {
		t.Errorf("the digests are\n%swant\n%s", got, want)
	}
	if err := publishAs(t, r, r.addresses); err != nil || read(r.path(digestsFile)) != want {
		t.Errorf("the second push gave other digests: %v", err)
	}

	t.Run("by Helm", func(t *testing.T) {
		r.helm = filepath.Join(checkout, "bin", "helm")
		if _, err := os.Stat(r.helm); err != nil {
			skip.OutsideCI(t, "run make bin/helm first")
		}
		rendered, err := r.helmCommand(t.Context(), "template", "kick", "oci://"+l.host+"/team/kick/charts/kick", "--version", "1.2.3",
			"--plain-http", "--registry-config", filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json"))
		if err != nil || !strings.Contains(rendered, `image: "`+l.host+"/team/kick:") {
			t.Errorf("the chart does not run the pushed image: %v", err)
		}
	})
}

func TestAnInvalidPushWritesNothing(t *testing.T) {
	r, l := published(t)
	before := l.writes.Load()
	refused := func(named addresses, want string) {
		t.Helper()
		wantError(t, publishAs(t, r, named), want)
		if l.writes.Load() != before {
			t.Fatalf("the registry was written to, despite %q", want)
		}
	}
	refused(addresses{image: l.host + "/elsewhere"}, "with the same REPOSITORY and IMAGE")
	if _, err := os.Stat(r.path(digestsFile)); err == nil {
		t.Error("the digests of an earlier push are left to be signed")
	}
	refused(addresses{}, "name where to push")

	logIn(t, "other.invalid", password)
	refused(r.addresses, "run `docker login "+l.host+"`")
	logIn(t, l.host, "wrong")
	refused(r.addresses, "run `docker login "+l.host+"`")
	logIn(t, l.host, password)

	other := entry{"kick/values.yaml", readable, []byte("image:\n  repository: " + r.addresses.image)}
	if err := packFile(r.path(r.chartArchive), other); err != nil {
		t.Fatal(err)
	}
	refused(r.addresses, "does not match SHA256SUMS")
	sum(t, r)
	refused(r.addresses, "charts/kick:1.2.3 is already published with other content")
	r.version = "v1.2.4"
	refused(r.addresses, "with the same VERSION")
}

// Docker Hub answers a nested path with 401, which looks like a missing login.
func TestOnDockerHubTheChartNeedsAPathOfItsOwn(t *testing.T) {
	for _, hub := range []string{"docker.io", "index.docker.io", "registry-1.docker.io"} {
		r := forked(t, hub+"/you/kick")
		_, err := r.chartUpload()
		wantError(t, err, "CHARTS=docker.io/you")
		r.addresses.charts = hub + "/you"
		if chart, err := r.chartUpload(); err != nil || chart.tag.RepositoryStr() != "you/kick" {
			t.Errorf("with the advice, the chart goes to %s: %v", chart.tag, err)
		}
	}
}

func TestTheChartDoesNotReplaceTheImage(t *testing.T) {
	l := newRegistry(t)
	r := forked(t, l.host+"/you/kick")
	withV := r.path(r.indexArchive())
	r.version = "1.2.3"
	write(t, r.path(r.indexArchive()), read(withV))
	var sums string
	for _, file := range []string{r.indexArchive(), r.chartArchive} {
		sums += must(sha256Of(r.path(file))) + "  " + file + "\n"
	}
	write(t, r.path(r.checksum), sums)
	wantError(t, publishAs(t, r, addresses{image: r.addresses.image, charts: l.host + "/you"}), "the chart would replace the image")
}
