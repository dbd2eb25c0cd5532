package kubectl

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"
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
