package kubectl

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/klog/v2"

	"github.com/kick-dev/kick/internal/kubectl/text"
	"github.com/kick-dev/kick/internal/testing/golden"
)

// runCommandLine runs a command line against an API server that refuses everything. A space at the end begins an empty argument.
func runCommandLine(t *testing.T, line string) (code int, stdout, stderr string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(kubeconfig, fmt.Appendf(nil, `current-context: staging
clusters: [{name: north, cluster: {server: %q}}]
users: [{name: edith}]
contexts: [{name: staging, context: {cluster: north}}, {name: production, context: {cluster: north}}]
`, server.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", kubeconfig)
	streams, _, out, errOut := genericiooptions.NewTestIOStreams()
	code = Run(t.Context(), "v1.2.3", streams, strings.Split(line, " "))
	return code, out.String(), errOut.String()
}

func TestUsageErrorsSayWhatIsMissing(t *testing.T) {
	var all strings.Builder
	for _, line := range []string{
		"explain", "explain web", "explain deployment", "explain deploy/", "explain deployment/web deployment/api", "explain deployment web api",
		"wait", "wait deployment/web --timeout", "wait deployment/web --timeout 10", "status --colour", "doctor shop", "preview policy.yaml",
		"test-notification", "test-notification chat --timeout 0", "explian",
		"wait secret", "wait secret/db secret/tls", "wait deployment/web cm/ca", "wait secret/shop/db", "wait secret/db -l app=web", "wait pod/web-0",
		"wait spc/vault", "explain pod/", "scan shop", "scan -l =",
		"scan deploy/web -A", "status pod/web-0", "status deploy/web -l app=web", "explain deploy/web -l app=web", "explain secret/db -l app=web", "migrate -o json",
		"status -A --namespaces shop",
	} {
		code, out, errOut := runCommandLine(t, line)
		if code != 1 || out != "" {
			t.Errorf("%s: exit code %d, output %q", line, code, out)
		}
		fmt.Fprintf(&all, "$ kubectl kick %s\n%s\n", line, errOut)
	}
	golden.Compare(t, "usage-errors", all.String())
}

func TestHelpLeavesTheConnectionFlagsToOptions(t *testing.T) {
	for line, own := range map[string]string{"--help": "doctor", "status --help": "--ended", "help wait": "--timeout"} {
		_, help, _ := runCommandLine(t, line)
		if strings.Contains(help, "--kubeconfig") || !strings.Contains(help, "kubectl kick options") || !strings.Contains(help, own) {
			t.Errorf("%s:\n%s", line, help)
		}
	}
	if _, options, _ := runCommandLine(t, "options"); !strings.Contains(options, "--kubeconfig") || !strings.Contains(options, "--kick-namespace") {
		t.Error(options)
	}
}

// The number is cobra's directive to the shell: 0 offers files, 4 offers none, 6 also adds no space, 8 filters files.
func TestCompletionWithoutCluster(t *testing.T) {
	for line, want := range map[string]string{
		"expl":                    "explain :4",
		"explain ":                "configmap/ pod/ secret/ daemonset/ deployment/ rollout/ statefulset/ :6",
		"wait st":                 "statefulset/ :6",
		"explain deployment/":     ":4",
		"explain deployment/web ": ":4",
		"wait secret/db ":         ":4",
		"wait p":                  ":4",
		"wait deploy/web se":      ":4",
		"doctor ":                 ":4",
		"doctor -o ":              "text json yaml :4",
		"status --kubec":          "--kubeconfig :4",
		"status --kubeconfig ":    ":0",
		"status --context ":       "production staging :4",
		"status --cluster ":       "north :4",
		"status --user ":          "edith :4",
		"preview -f ":             "yaml yml json :8",
	} {
		_, out, _ := runCommandLine(t, "__completeNoDesc "+line)
		if got := strings.Join(strings.Fields(out), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestTheHelpListsEveryCommandOnce(t *testing.T) {
	_, help, _ := runCommandLine(t, "--help")
	for _, cmd := range newRoot(nil, "", genericiooptions.NewTestIOStreamsDiscard()).Commands() {
		if strings.Count(help, "\n  "+cmd.Name()+" ") != 1 {
			t.Errorf("%s is not in exactly one group", cmd.Name())
		}
	}
}

func TestVerbosityStopsBeforeResponseBodies(t *testing.T) {
	defer runCommandLine(t, "version -v=0")
	for line, want := range map[string]klog.Level{"version -v=6": 6, "-v 6 version": 6, "version --v=9": 7} {
		if code, _, errOut := runCommandLine(t, line); code != 0 || !klog.V(want).Enabled() || klog.V(want+1).Enabled() {
			t.Errorf("%s: exit code %d, %s", line, code, errOut)
		}
	}
}

func TestHelpShowsSwitchesAsUsersTypeThem(t *testing.T) {
	for line, want := range map[string]string{"wait --help": "--strict  ", "options": "--insecure-skip-tls-verify  ", "restart --help": "docs/gate.md"} {
		if _, out, _ := runCommandLine(t, line); !strings.Contains(out, want) || strings.Contains(out, "|false") || strings.Contains(out, "default false") {
			t.Errorf("%s prints:\n%s", line, out)
		}
	}
}

func TestTheProseOfTheHelpFitsATerminal(t *testing.T) {
	commands := []string{""}
	for _, group := range commandGroups {
		commands = append(commands, group.names...)
	}
	for _, command := range commands {
		var out strings.Builder
		Run(t.Context(), "test", genericiooptions.IOStreams{Out: &out}, strings.Fields(command+" --help"))
		for line := range strings.SplitSeq(out.String(), "\n") {
			tooLong := len(line) > text.Width && !strings.HasPrefix(line, "  kubectl ")
			if tooLong || regexp.MustCompile(`^\S.* kubectl( kick)?$`).MatchString(line) {
				t.Errorf("%s: %s", command, line)
			}
		}
	}
}
