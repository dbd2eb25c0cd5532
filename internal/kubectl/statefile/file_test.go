package statefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/connection"
)

const version1 = `{
"kind":"KickRotationState","version":1,"finished":false,"scope":{"namespaces":{"billing":"2","shop":"1"}},"unrelated":["configmap/*"],
"found":true,"beganAt":"2026-11-30T04:00:00Z",
"places":{"shop/Secret/db":{"version":"7","keys":["uri"],"lastWrite":"2026-11-30T03:00:00Z","lastSeen":"2026-11-30T04:00:00Z"}},
"readers":["a","b"],"versions":{"shop/Secret/db":{"version":"7","firstSeen":"2026-11-30T04:00:01Z"}}
}`

func load(t *testing.T, content string) (*File, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rotation.json")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(path)
}

func TestVersion1LoadsAndSavesWhole(t *testing.T) {
	compact := strings.NewReplacer(" ", "", "\n", "").Replace
	for _, content := range []string{version1, "\ufeff" + strings.ReplaceAll(version1, "\n", "\r\n")} {
		f, err := load(t, content)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Save(); err != nil {
			t.Fatal(err)
		}
		saved, _ := os.ReadFile(f.path)
		if entries, _ := os.ReadDir(filepath.Dir(f.path)); len(entries) != 1 || compact(string(saved)) != compact(version1) {
			t.Errorf("%d files, with %s", len(entries), saved)
		}
	}
}

func TestADamagedFileIsRefusedWithoutBeingQuoted(t *testing.T) {
	with := func(old, replacement string) string { return strings.Replace(version1, old, replacement, 1) }
	for _, content := range []string{
		"", "{}", "null", "hunter2", `{"hunter2":1}`, version1[:200], version1 + version1, with(`"readers":["a","b"],`, ""),
		with("places", "plaices"), with("Secret", "Pod"), with(`"billing":"2","shop":"1"`, ""), with(`,"firstSeen":"2026-11-30T04:00:01Z"`, ""),
	} {
		if _, err := load(t, content); err == nil || !strings.Contains(err.Error(), "damaged") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", content, err)
		}
	}
	if _, err := load(t, with(`"version":1`, `"version":2`)); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("a later format: %v", err)
	}
}

func TestARetryMayLeaveOutOnlyADeletedNamespace(t *testing.T) {
	f, _ := load(t, version1)
	for names, same := range map[string]bool{"shop": true, "shop billing": true, "billing": false, "shop other": false, "": false} {
		if err := f.CheckSame(connection.Namespaces{Names: strings.Fields(names)}, connection.SingleNamespace("shop")); (err == nil) != same {
			t.Errorf("%q: %v", names, err)
		}
	}
}
