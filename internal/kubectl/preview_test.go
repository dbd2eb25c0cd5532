package kubectl

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/golden"
)

// run runs the plugin without a cluster.
func run(t *testing.T, in string, arguments ...string) (code int, out, errOut string) {
	t.Helper()
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("HOME", "/home/anna")
	var stdout, stderr bytes.Buffer
	streams := genericiooptions.IOStreams{In: strings.NewReader(in), Out: &stdout, ErrOut: &stderr}
	code = Run(t.Context(), "v1.2.3", streams, arguments)
	return code, stdout.String(), stderr.String()
}

const validPolicyYAML = `apiVersion: kick.dev/v1alpha1
kind: KickPolicy
metadata: {name: web, namespace: shop}
spec:
  dryRun: true
  discovery: {workloadSelector: {matchLabels: {app: web}}}
`

func TestPreviewChecksWithoutACluster(t *testing.T) {
	for name, tc := range map[string]struct {
		in   string
		code int
	}{
		"sound":              {validPolicyYAML, 0},
		"two of two":         {validPolicyYAML + "---\n" + strings.ReplaceAll(validPolicyYAML, "name: web", "name: api"), 0},
		"among other things": {"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\n---\n" + validPolicyYAML, 0},
		"an empty list":      {validPolicyYAML + "  schedule:\n    windows:\n    # - {kind: Allow, cron: \"0 2 * * *\", duration: 1h}\n", 0},
		"bad names":          {strings.ReplaceAll(validPolicyYAML, "name: web, namespace: shop", "name: My_Web, labels: {team: a b}"), 1},
		"a number as label":  {strings.ReplaceAll(validPolicyYAML, "name: web,", "name: web, labels: {version: 5},"), 1},
		"no name":            {strings.ReplaceAll(validPolicyYAML, "name: web, ", ""), 1},
		"a name to come":     {strings.ReplaceAll(validPolicyYAML, "name: web", "generateName: web-"), 0},
		"a list":             {"apiVersion: v1\nkind: List\nitems:\n- " + strings.ReplaceAll(strings.TrimSpace(validPolicyYAML), "\n", "\n  ") + "\n- {apiVersion: v1, kind: ConfigMap}\n", 0},
		"another version":    {validPolicyYAML + "---\n" + strings.ReplaceAll(validPolicyYAML, "v1alpha1", "v1"), 1},
		"no policy":          {"apiVersion: v1\nkind: ConfigMap\n", 1},
		"no YAML":            {"a: [", 1},
		"unknown fields":     {validPolicyYAML + "  shedule: {windows: []}\n", 1},
		"no selector":        {strings.ReplaceAll(validPolicyYAML, "workloadSelector: {matchLabels: {app: web}}", ""), 1},
		"a bad cron":         {validPolicyYAML + "  schedule: {windows: [{kind: Allow, cron: \"0 25 * * *\", duration: 1h}]}\n", 1},
		"many faults": {validPolicyYAML + "  schedule: {windows: [{kind: Allow, cron: \"@nightly\", duration: 0s, timeZone: Mars/Base}]}\n" + "---\n" +
			strings.ReplaceAll(validPolicyYAML, "dryRun: true", "dryRun: 3"), 1},
		"an unknown kind":    {validPolicyYAML + "---\n" + strings.ReplaceAll(validPolicyYAML, "KickPolicy", "KickPolicies"), 1},
		"another group":      {validPolicyYAML + "---\n" + strings.ReplaceAll(validPolicyYAML, "kick.dev", "kick.io"), 1},
		"a bad notification": {validPolicyYAML + "---\napiVersion: kick.dev/v1alpha1\nkind: KickNotification\nmetadata: {name: chat}\nspec: {event: [Failed]}\n", 1},
		"fields astray": {strings.NewReplacer("{matchLabels: {app: web}}", "{app.kubernetes.io/name: web}", "namespace", "namspace").Replace(validPolicyYAML) +
			"  quiet_period: 1m\n  selector: {}\n  gitOps: {colour: red}\n  schedule: {windows: [{schedule: x, timezone: UTC, to: x}]}\n", 1},
		"wrong types":   {strings.ReplaceAll(validPolicyYAML, "app: web", "kick: true") + "  guard: Off\n  restart: {quietPeriod: 30}\n  schedule: {windows: {kind: Deny}}\n", 1},
		"half windows":  {validPolicyYAML + "  schedule: {windows: [{kind: Deny}, {kind: Deny, cron: '@daily'}, {kind: Deny, cron: '@daily', duration: 1h, until: 2027-01-04}]}\n", 1},
		"an old freeze": {validPolicyYAML + "  schedule: {windows: [{kind: Deny, from: 2020-12-20, until: 2021-01-04, timeZone: europe/berlin}]}\n", 0},
		"a rule broken": {validPolicyYAML + "  restart: {rolloutDeadline: 0s}\n", 1},
	} {
		t.Run(name, func(t *testing.T) {
			code, out, errOut := run(t, tc.in, "preview", "--offline", "-f", "-")
			if code != tc.code {
				t.Errorf("exit code %d, want %d", code, tc.code)
			}
			golden.Compare(t, filepath.Join("preview", strings.ReplaceAll(name, " ", "-")), out+errOut)
		})
	}
}

func TestArgumentsAreChecked(t *testing.T) {
	for name, tc := range map[string]struct {
		arguments []string
		says      string
	}{
		"no kind":        {[]string{"explain", "web"}, "write KIND/NAME"},
		"another kind":   {[]string{"explain", "job/web"}, "deployment, statefulset, daemonset or rollout"},
		"no name":        {[]string{"explain", "deployment/"}, "write deployment/NAME"},
		"no workload":    {[]string{"wait"}, "wait needs a workload"},
		"no duration":    {[]string{"wait", "deployment/web", "--timeout", "soon"}, "write numbers with the units"},
		"no format":      {[]string{"status", "-o", "xml"}, "must be one of text, wide, json, yaml"},
		"too few days":   {[]string{"calendar", "web", "--days", "0"}, "between 1 and 366"},
		"a wrong zone":   {[]string{"calendar", "web", "--time-zone", "Mars/Base"}, "Europe/Berlin"},
		"no file":        {[]string{"preview"}, "preview needs --filename"},
		"no such thing":  {[]string{"dance"}, `unknown command "dance"`},
		"a missing file": {[]string{"preview", "-f", "gone.yaml"}, "gone.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			code, _, errOut := runCommandLine(t, strings.Join(tc.arguments, " "))
			if code != 1 || !strings.Contains(errOut, tc.says) {
				t.Errorf("exit code %d, says %q, want %q", code, errOut, tc.says)
			}
		})
	}
}

// Other users write names, reasons and messages. These texts must not control the reader's terminal.
func TestControlCharactersAreEscaped(t *testing.T) {
	policy := validPolicyYAML + "  \"\\e[2J\\rnothing is wrong\": 1\n"
	if _, _, errOut := run(t, policy, "preview", "--offline", "-f", "-"); !strings.Contains(errOut, `^[[2J\rnothing is wrong`) {
		t.Errorf("it says %q", errOut)
	}
}

func TestTheVersionIsShown(t *testing.T) {
	for _, argument := range []string{"version", "--version"} {
		if code, out, _ := run(t, "", argument); code != 0 || !strings.HasPrefix(out, "kubectl kick version ") {
			t.Errorf("%s: exit code %d, shows %q", argument, code, out)
		}
	}
}

func TestEveryCommandHasHelp(t *testing.T) {
	_, out, _ := run(t, "", "--help")
	golden.Compare(t, "help", out)
	for _, command := range []string{"status", "explain", "wait", "restart", "preview", "calendar", "timeline", "doctor", "migrate", "version"} {
		if !strings.Contains(out, "  "+command+" ") {
			t.Errorf("the help does not name %s", command)
		}
		code, help, _ := run(t, "", command, "--help")
		if code != 0 || !strings.Contains(help, "kubectl kick options") {
			t.Errorf("%s does not point to the flags of kubectl:\n%s", command, help)
		}
	}
}

func TestPreviewWarnsOfAnIntegrationWithoutItsCRD(t *testing.T) {
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(v1alpha1.ArgoRollout.GroupVersion().WithKind(string(v1alpha1.ArgoRollout)), meta.RESTScopeNamespace)
	both := &v1alpha1.Discovery{Kinds: []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout}, SecretsStoreCSI: v1alpha1.SourcesFollow}
	if message := missingCRDWarnings(mapper, both); len(message) != 1 || !strings.Contains(message[0], "install the Secrets Store CSI driver") {
		t.Errorf("with Rollouts and no driver: %q", message)
	}
	if message := missingCRDWarnings(mapper, &v1alpha1.Discovery{}); len(message) > 0 {
		t.Errorf("for a policy that asks for neither: %q", message)
	}
}
