package sourceref_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestDeclarationsAsPeopleTypeThem(t *testing.T) {
	for _, text := range []string{
		"secret/licence,configmap/flags", " Secret/licence ,\n\tcm/flags,\n", "secrets/licence ConfigMaps/flags", "secret / licence; cm/flags",
	} {
		workloadAnnotations := map[string]string{sourceref.ExtraSources: text}
		if got := fmt.Sprint(sourceref.DeclaredSources(workloadAnnotations), sourceref.DeclarationProblems(workloadAnnotations, nil)); got != "[Secret/licence ConfigMap/flags] []" {
			t.Errorf("%q gives %s", text, got)
		}
	}
}

func TestATypoInADeclarationSaysWhatToWrite(t *testing.T) {
	type set = map[string]string
	for _, tc := range []struct {
		workload, pod set
		says          string
		counts        int
	}{
		{set{sourceref.ExtraSources: "licence, cm/flags"}, nil, `"licence" has no kind; write secret/licence or configmap/licence`, 1},
		{set{sourceref.ExtraSources: "secert/licence"}, nil, "write secret/licence or", 0},
		{set{sourceref.ExtraSources: "shop/licence"}, nil, "without a namespace", 0},
		{set{sourceref.ExtraSources: "secret/shop/licence"}, nil, "has a namespace", 0},
		{set{sourceref.ExtraSources: "secret/tls-.*"}, nil, "without a pattern", 0},
		{set{sourceref.ExtraSources: "secret/"}, nil, "has an invalid name", 0},
		{set{sourceref.ExtraSources: "secret/" + strings.Repeat("x", 9000)}, nil, "x…", 0},
		{set{sourceref.ExtraSources: strings.Repeat("cm/a,", 501)}, nil, "only the first 500", 500},
		{set{"kick.dev/extra-source": "cm/a"}, nil, "write kick.dev/extra-sources", 0},
		{set{"kick.io/extraSources": "cm/a"}, nil, "write kick.dev/extra-sources", 0},
		{set{"wave.pusher.com/extra-secrets": "a"}, set{sourceref.ExtraSources: "cm/a, b"}, `on the Pod template: "b" has no kind`, 0},
		{nil, set{"kick.dev/extra-source": "cm/a"}, "on the Pod template: KICK does not read this annotation", 0},
	} {
		problems := sourceref.DeclarationProblems(tc.workload, tc.pod)
		if len(problems) != 1 || !strings.Contains(problems[0], tc.says) || len(sourceref.DeclaredSources(tc.workload)) != tc.counts {
			t.Errorf("%.80v: %q, want %q and %d sources", tc.workload, problems, tc.says, tc.counts)
		}
	}
}

func TestAnAnnotationAddsOptionalSourcesAsAWhole(t *testing.T) {
	db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	licence := sourceref.Source{Kind: v1alpha1.Secret, Name: "licence"}
	app := sourceref.Reader{Container: "app"}
	anyContainer := sourceref.Reader{Channel: sourceref.Unspecified}
	read := sourceref.Reference{Source: db, Readers: []sourceref.Reader{app}, Keys: []string{"k"}, Required: true}
	for origin, first := range map[sourceref.Origin]sourceref.Reference{
		sourceref.OtherTool: read,
		sourceref.Declared: {
			Source: db, Origin: sourceref.Declared, Readers: []sourceref.Reader{anyContainer, app}, AllKeys: true, Required: true, Optional: true,
		},
	} {
		want := []sourceref.Reference{first, {Source: licence, Origin: origin, Readers: []sourceref.Reader{anyContainer}, AllKeys: true, Optional: true}}
		if diff := cmp.Diff(want, sourceref.WithAnnotated([]sourceref.Reference{read}, origin, licence, db, licence)); diff != "" {
			t.Errorf("origin %d (-want +got):\n%s", origin, diff)
		}
	}
}
