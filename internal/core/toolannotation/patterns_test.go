package toolannotation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

func listing(list string) toolannotation.WorkloadAnnotations {
	return toolannotation.WorkloadAnnotations{Workload: map[string]string{toolannotation.DefaultReloaderAnnotations().SecretReload: list}}
}

func secret(name string) sourceref.Source { return sourceref.Source{Kind: v1alpha1.Secret, Name: name} }

func TestAListNamesWhatReloaderWouldMatch(t *testing.T) {
	for _, tc := range []struct{ list, names, skips, listed string }{
		{" db ,\ncache,", "cache", "db2", "[Secret/db Secret/cache] []"},
		{"tls.example", "tls-example", "tls.example.com", "[Secret/tls.example] [Secret]"},
		{"tls-.*", "tls-a", "my-tls-a", "[] [Secret]"},
		{"a|b", "a-and-more", "b-and-more", "[] [Secret]"},
		{"(,db", "db", "(", "[Secret/db] []"},
	} {
		triggers := toolannotation.TriggersOf(v1alpha1.Reloader, listing(tc.list))
		if !triggers.Lists(secret(tc.names)) || triggers.Lists(secret(tc.skips)) || fmt.Sprint(triggers.Listed()) != tc.listed {
			t.Errorf("%q has to name %s, skip %s and list %s", tc.list, tc.names, tc.skips, tc.listed)
		}
	}
}

func TestAHugeOrInvalidListIsTruncatedWithAWarning(t *testing.T) {
	for _, tc := range []struct {
		list, says string
		limit      int
	}{
		{"[", "is not a regular expression", 1},
		{"(a{1000}){1000}", "is not a regular expression", 1},
		{strings.Repeat("(.*){1000}", 20), "too large", 1},
		{strings.Repeat("(a|b)*", 40000), "too large", 1},
		{strings.Repeat("(x.*){100},", 400), "too large", 8},
		{strings.Repeat("name,", 50000), "only the first 500", 500},
	} {
		w := listing("d.*," + tc.list)
		triggers := toolannotation.TriggersOf(v1alpha1.Reloader, w)
		warnings := strings.Join(new(toolannotation.DefaultReloaderAnnotations()).Warnings(w, false), "\n")
		if kept := len(triggers[v1alpha1.Secret].Patterns()); kept > tc.limit || !triggers.Lists(secret("db")) {
			t.Errorf("%.40q: keeps %d entries, want the first and at most %d", tc.list, kept, tc.limit)
		}
		if !strings.Contains(warnings, tc.says) || len(warnings) > 600 {
			t.Errorf("%.40q: says %.700q, want %q in few words", tc.list, warnings, tc.says)
		}
	}
}
