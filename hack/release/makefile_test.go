package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// make 3.81 ignores .SHELLFLAGS, as a newer one does with .SHELLFLAGS=-c.
func TestAFailureFailsTheTargetWithoutShellFlags(t *testing.T) {
	dist := t.TempDir()
	write(t, filepath.Join(dist, (&release{version: "v1"}).indexArchive()), "image")
	for title, c := range map[string]struct {
		program, script string
		arguments       []string
	}{
		"the start of a pipe":    {"go", `[ "$1" != build ]`, []string{"build"}},
		"a pipe in a list":       {"go", `[ "$1" != build ]`, []string{"bin/helm"}},
		"the first of a loop":    {"submake", `[ "$1" != test-unit ]`, []string{"test", "MAKE=submake"}},
		"the first in a branch":  {"gh", `[ "$2" != upload ]`, []string{"attach", "REPOSITORY=a/b", "VERSION=v1", "DIST=" + dist}},
		"a command substitution": {"go", `[ "$1" != list ]`, []string{"test-race", "C_COMPILER=1"}},
	} {
		t.Run(title, func(t *testing.T) {
			fake(t, c.program, c.script)
			_, err := runMake(t, append(c.arguments, ".SHELLFLAGS=-c")...)
			wantError(t, err, c.arguments[0]+"] Error 1")
		})
	}
}

func TestTheMakefilesAndScriptsNeedNothingNewerThanMacOSHas(t *testing.T) {
	newerMake := regexp.MustCompile(`^\.(ONESHELL|SHELLFLAGS|RECIPEPREFIX)|^[\w.]+ *(!=|::=)|\$\((file|let|intcmp) |^[^\t]*&:|\.WAIT|` +
		`^undefine |^define .*=|(^|: *)private |(override export|export override) `)
	newerBash := regexp.MustCompile(`\b(mapfile|readarray|coproc|globstar|inherit_errexit|EPOCHSECONDS|wait -n)\b|(declare|local) -[Ang]|` +
		`\$\{\w+(,|\^|@[A-Za-z]|\[-)|\|&|&>>|;;?&|\[\[? -v `)
	for pattern, newer := range map[string][]*regexp.Regexp{
		"Makefile": {newerMake, newerBash}, "hack/*/*.mk": {newerMake, newerBash}, "*/*.sh": {newerBash}, ".ci/run": {newerBash},
	} {
		files := must(filepath.Glob(filepath.Join(checkout, pattern)))
		if len(files) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, file := range files {
			for line := range strings.Lines(read(file)) {
				for _, feature := range newer {
					if feature.MatchString(line) {
						t.Errorf("%s needs more than make 3.81 and bash 3.2: %s", file, line)
					}
				}
			}
		}
	}
}
