package kubectl

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"github.com/kick-dev/kick/internal/kubectl/statefile"
)

func TestPoliciesAreReadFromFilesAndFolders(t *testing.T) {
	called := func(name string) []byte {
		return []byte(strings.ReplaceAll(validPolicyYAML, "name: web", "name: "+name))
	}
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(
		strings.ReplaceAll("kind: ConfigMap\n---\n"+string(called("windows")), "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{
		"shop/web.yaml": {Data: called("web")}, "shop/windows.yml": {Data: []byte(wide)}, "shop/README.md": {Data: []byte("a: [")},
		"shop/patch.json": {Data: []byte(`[{"op": "remove"}]`)}, "shop/more/deep.yaml": {Data: called("deep")},
	}); err != nil {
		t.Fatal(err)
	}
	for command, tc := range map[string]struct {
		code, policies int
		says           string
	}{
		"preview --offline -f shop":                        {0, 2, "KickPolicy windows"},
		"preview --offline -R -f .":                        {0, 3, "KickPolicy deep"},
		"preview --offline -f .":                           {1, 0, "add -R"},
		"calendar -f shop/web.yaml --time-zone asia/tokyo": {0, 1, "in namespace shop: when restarts may run (time zone Asia/Tokyo)"},
		"calendar -f shop windows":                         {0, 1, "KickPolicy windows"},
		"calendar -f shop":                                 {1, 0, "web -n shop, windows -n shop"},
		"calendar -f shop web -n bank":                     {1, 0, "web -n shop"},
		"calendar":                                         {1, 0, "name a policy"},
	} {
		t.Run(command, func(t *testing.T) {
			code, out, errOut := run(t, "", strings.Fields(command)...)
			if code != tc.code || strings.Count(out, "KickPolicy ") != tc.policies || !strings.Contains(out+errOut, tc.says) {
				t.Errorf("exit code %d:\n%s%s", code, out, errOut)
			}
		})
	}
}

func TestPolicyFileErrorsAreReported(t *testing.T) {
	for says, in := range map[string]string{
		"line 5 is indented with a tab":            strings.Replace(validPolicyYAML, "  dryRun", "\tdryRun", 1),
		"line 1 has a non-breaking space":          strings.Replace(validPolicyYAML, " ", "\u00a0", 1),
		"line 1 is a Markdown fence":               "```yaml\n" + validPolicyYAML + "```\n",
		"line 1 is a comment with //":              "// mine\n" + validPolicyYAML,
		"line 7 starts the cron value with * or @": validPolicyYAML + "  schedule: {windows: [{cron: @daily}]}\n",
		"lines end with CR only":                   strings.ReplaceAll(validPolicyYAML+"---\n"+validPolicyYAML, "\n", "\r"),
		"whole number, without quotes":             validPolicyYAML + "  restart: {maxConcurrent: '5'}\n",
		"without dashes":                           strings.Replace(validPolicyYAML, "{app: web}", "[app: web]", 1),
		"document 2 is larger than 16 MiB":         validPolicyYAML + "---\n" + strings.Repeat("a wrong file\n", 2<<20),
		"write one of ":                            strings.Replace(validPolicyYAML, "KickPolicy", "ＫｉｃｋＰｏｌｉｃｙ", 1),
	} {
		if code, _, errOut := run(t, in, "preview", "--offline", "-f", "-"); code != 1 || !strings.Contains(errOut, says) {
			t.Errorf("exit code %d, says %q, want %q", code, errOut, says)
		}
	}
}

func TestPreviewWarnsOfAWorkloadAmongTheFiles(t *testing.T) {
	const rendered = "\n---\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    metadata:\n      annotations:\n"
	code, out, errOut := run(t, validPolicyYAML+rendered, "preview", "--offline", "-f", "-")
	if code != 0 || !strings.Contains(out, "Warning: deployment/web in the files: the manifest has an empty annotations: (null)") {
		t.Errorf("exit code %d:\n%s%s", code, out, errOut)
	}
}

func TestPreviewReadsWhatKubectlReads(t *testing.T) {
	const asJSON = `{"apiVersion": "kick.dev\/v1alpha1", "kind": "KickPolicy", "metadata": {"name": "web"}, "spec": {"discovery": {%s}}}`
	valid := fmt.Sprintf(asJSON, `"workloadSelector": {}`)
	const merged = `  schedule:
    windows:
    - &night {kind: Allow, cron: 0 2 * * *, duration: 1h}
    - {<<: *night, cron: 0 4 * * *}
`
	for name, tc := range map[string]struct {
		in, says string
		code     int
	}{
		"JSON objects in a row":            {valid + "\n" + strings.Replace(valid, "web", "second", 1), "KickPolicy second", 0},
		"the second of which is invalid":   {valid + fmt.Sprintf(asJSON, `"selector": {}`), "spec.discovery.selector", 1},
		"a repeated label of a Service":    {validPolicyYAML + "---\nkind: Service\nmetadata: {labels: {a: b, a: b}}\n", "KickPolicy web", 0},
		"a merge key with an override":     {validPolicyYAML + merged, "KickPolicy web", 0},
		"a repeated key in a policy":       {validPolicyYAML + "  suspend: true\n  suspend: false\n", `"suspend" already defined`, 1},
		"a window that is easy to misread": {validPolicyYAML + strings.Replace(merged, "0 4 * * *", "0 4 1-7 * 1", 1), "Mon#1", 1},
	} {
		if code, out, errOut := run(t, tc.in, "preview", "--offline", "-f", "-"); code != tc.code || !strings.Contains(out+errOut, tc.says) {
			t.Errorf("%s: exit code %d:\n%s%s", name, code, out, errOut)
		}
	}
}

func TestAFileOfAGibibyteIsRefusedWithoutBeingRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk.img")
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, 1<<30)); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	code, _, errOut := run(t, "", "preview", "--offline", "-f", path)
	_, stateErr := statefile.Load(path)
	runtime.ReadMemStats(&after)
	if says := errOut + fmt.Sprint(stateErr); code != 1 || strings.Count(says, "larger than 64 MiB") != 2 {
		t.Errorf("exit code %d: %s", code, says)
	}
	if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 900 {
		t.Errorf("both together have allocated %d MiB", allocated)
	}
}
