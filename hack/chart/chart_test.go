package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// config writes a config folder; edit changes the three samples first.
func config(t *testing.T, edit func(files map[string]string)) string {
	t.Helper()
	files := map[string]string{
		"crd/bases/kick.dev_things.yaml": sampleCRD,
		"rbac/role.yaml":                 sampleRoles,
		"webhook/manifests.yaml":         sampleWebhooks,
	}
	if edit != nil {
		edit(files)
	}
	folder := t.TempDir()
	for name, text := range files {
		path := filepath.Join(folder, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestTheTemplateFolderHoldsOnlyGeneratedFiles(t *testing.T) {
	out := filepath.Join(t.TempDir(), "generated")
	if err := write(out, map[string]string{"crd.gone.yaml": "a CRD that no longer exists"}); err != nil {
		t.Fatal(err)
	}
	if err := run(config(t, nil), out); err != nil {
		t.Fatal(err)
	}

	want := map[string]string{"crd.things.yaml": wantCRD, "rbac.yaml": wantRBAC, "webhook.yaml": wantWebhook}
	entries, err := os.ReadDir(out)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		text, err := os.ReadFile(filepath.Join(out, entry.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if string(text) != want[entry.Name()] {
			t.Errorf("%s is\n%s\nwant\n%s", entry.Name(), text, want[entry.Name()])
		}
		delete(want, entry.Name())
	}
	for name := range want {
		t.Errorf("%s was not written", name)
	}
}

func TestInputThatTheChartCannotExpressIsAnError(t *testing.T) {
	replace := func(file, old, changed string) func(map[string]string) {
		return func(files map[string]string) { files[file] = strings.ReplaceAll(files[file], old, changed) }
	}
	tests := map[string]struct {
		edit func(map[string]string)
		want string
	}{
		"a role of another name": {
			replace("rbac/role.yaml", "name: kick-manager", "name: other"), `"other"`,
		},
		"a role in another namespace": {
			replace("rbac/role.yaml", "kick-system", "default"), `"default"`,
		},
		"a rule for an object of another name": {
			replace("rbac/role.yaml", "resourceNames: [kick]", "resourceNames: [other]"), `"other"`,
		},
		"a webhook without a path": {
			replace("webhook/manifests.yaml", "/validate", `""`), "path",
		},
		"a CRD without a name": {
			replace("crd/bases/kick.dev_things.yaml", "things.kick.dev", `""`), "name",
		},
		"no webhook at all": {
			func(files map[string]string) { delete(files, "webhook/manifests.yaml") }, "manifests.yaml",
		},
		"text that is no YAML": {
			replace("rbac/role.yaml", "rules:", "rules: }"), "role.yaml",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := generate(config(t, test.edit))
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error is %v, want one that names %s", err, test.want)
			}
		})
	}
}

func TestASelectorOfNamespacesThatTheChartCannotAddToIsAnError(t *testing.T) {
	_, err := namespaces("Kind", "name", &metav1.LabelSelector{MatchLabels: map[string]string{"team": "shop"}})
	if err == nil || !strings.Contains(err.Error(), "matchLabels") {
		t.Errorf("error is %v, want one about matchLabels", err)
	}
}
