package text_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

type terminal struct{ strings.Builder }

func (*terminal) ClusterFlags() text.ClusterFlags {
	return text.ClusterFlags{Kubectl: " --context=c", Plugin: " --kick-namespace=k", Helm: " --kube-context=c"}
}

func TestEachCommandGetsTheFlagsOnce(t *testing.T) {
	const flags = " --context=c --kick-namespace=k"
	for given, want := range map[string]string{
		"run: kubectl kick restart deploy/web -n shop --override": "run: kubectl kick restart deploy/web -n shop" + flags + " --override",
		"run `kubectl kick doctor` to see why":                    "run `kubectl kick doctor" + flags + "` to see why",
		"kubectl get events -A --field-selector reason=KickError": "kubectl get events -A --context=c --field-selector reason=KickError",
		"kubectl rollout resume d/w -n a && kubectl logs w -n a":  "kubectl rollout resume d/w -n a --context=c && kubectl logs w -n a --context=c",
		"helm upgrade kick charts/kick":                           "helm upgrade --kube-context=c kick charts/kick",
		"kubectl rollout restart bypasses your policies":          "kubectl rollout restart bypasses your policies",
		`because of "a \" kubectl get pods -n shop"`:              `because of "a \" kubectl get pods -n shop"`,
	} {
		for layout, write := range map[string]func(*text.Writer){
			"a line": func(w *text.Writer) { w.Line("%s", given) },
			"parts":  func(w *text.Writer) { w.Parts("", given) },
		} {
			var out terminal
			write(text.NewWriter(&out))
			if got := strings.Join(strings.Fields(out.String()), " "); got != want {
				t.Errorf("%s: got %s, want %s", layout, got, want)
			}
		}
	}
}

func TestATableKeepsItsCells(t *testing.T) {
	const reason = "see kubectl get pods -n shop"
	var out terminal
	text.NewWriter(&out).Table(func(row func(cells ...string)) { row(reason) })
	if out.String() != reason+"\n" {
		t.Errorf("got %s", &out)
	}
}
