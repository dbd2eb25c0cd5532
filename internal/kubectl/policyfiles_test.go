package kubectl

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"
)

func TestPoliciesAreReadFromFilesAndFolders(t *testing.T) {
	called := func(name string) []byte { return []byte(strings.ReplaceAll(sound, "name: web", "name: "+name)) }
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
		"preview --offline -f .":                           {1, 0, "-R reads"},
		"calendar -f shop/web.yaml --time-zone asia/tokyo": {0, 1, "KickPolicy web of namespace shop, in the time of Asia/Tokyo"},
		"calendar -f shop windows":                         {0, 1, "KickPolicy windows"},
		"calendar -f shop":                                 {1, 0, "web -n shop, windows -n shop"},
		"calendar -f shop web -n bank":                     {1, 0, "web -n shop"},
		"calendar":                                         {1, 0, "name a policy"},
	} {
		t.Run(command, func(t *testing.T) {
			code, out, complaints := run(t, "", strings.Fields(command)...)
			if code != tc.code || strings.Count(out, "KickPolicy ") != tc.policies || !strings.Contains(out+complaints, tc.says) {
				t.Errorf("exit code %d:\n%s%s", code, out, complaints)
			}
		})
	}
}
