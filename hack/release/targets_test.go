package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/testing/skip"
)

// runMake ignores the variables of a make that runs the tests.
func runMake(t *testing.T, arguments ...string) (string, error) {
	t.Helper()
	return command(t.Context(), []string{"MAKEFLAGS="}, "make", append([]string{"--silent", "-C", checkout}, arguments...)...)
}

// fake puts a script on the PATH that prints how it was called.
func fake(t *testing.T, program, then string) {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, program), []byte("#!/bin/sh\necho \"$@\"\n"+then), executable); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func TestOnlyTheCommandLineSetsTheDestinations(t *testing.T) {
	for _, program := range []string{"go", "gh", "cosign"} {
		fake(t, program, "")
	}
	for _, variable := range []string{"IMAGE", "REPOSITORY", "CHARTS", "KEY", "KEYLESS"} {
		t.Setenv(variable, "1")
	}
	if called := must(runMake(t, "publish")); !strings.Contains(called, "-repository  -image  -charts  -out") {
		t.Errorf("make publish ran go %s", called)
	}
	for target, want := range map[string]string{"sign": "Name how to sign", "attach": "Name the repository"} {
		_, err := runMake(t, target)
		wantError(t, err, want)
	}
}

func TestAPreReleaseTagGivesAPreRelease(t *testing.T) {
	for _, c := range []struct{ gh, want string }{{`[ "$2" != view ]`, "release create"}, {"", "release upload"}} {
		fake(t, "gh", c.gh)
		for version, pre := range map[string]bool{"v1.2.3": false, "v1.2.3-rc.1": true} {
			dist := t.TempDir()
			file := filepath.Join(dist, (&release{version: version}).indexArchive())
			write(t, file, "image")
			write(t, filepath.Join(dist, notesFile), "helm install")
			called := must(runMake(t, "attach", "REPOSITORY=a/b", "VERSION="+version, "DIST="+dist))
			if !strings.HasPrefix(called, c.want+" "+version+" --repo github.com/a/b") || !strings.Contains(called, file) ||
				strings.Contains(called, "--prerelease") != pre || !regexp.MustCompile(`--notes(-file \S+.md| helm install)`).MatchString(called) {
				t.Errorf("make attach ran gh %s", called)
			}
		}
	}
}

func TestSignaturesOfThePushedDigestsVerify(t *testing.T) {
	if _, err := exec.LookPath("cosign"); err != nil {
		skip.OutsideCI(t, "install cosign from conda-forge")
	}
	r, l := published(t)
	t.Setenv("COSIGN_PASSWORD", "")
	cosign := func(arguments ...string) error {
		_, err := command(t.Context(), nil, "cosign", arguments...)
		return err
	}
	for _, key := range []string{"ours", "theirs"} {
		if err := cosign("generate-key-pair", "--output-key-prefix", key); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := runMake(t, "sign", "KEY="+must(filepath.Abs("ours.key")), "DIST="+must(filepath.Abs(r.out))); err != nil {
		t.Fatal(err)
	}
	for _, check := range [][]string{
		{"verify", r.image.String()},
		{"verify", l.host + "/team/kick/charts/kick:1.2.3"},
		{"verify-blob", "--bundle", r.path("SHA256SUMS.sigstore.json"), r.path(r.checksum)},
	} {
		for key, genuine := range map[string]bool{"ours.pub": true, "theirs.pub": false} {
			if err := cosign(append(check, "--insecure-ignore-tlog", "--key", key)...); (err == nil) != genuine {
				t.Errorf("%v with %s: %v", check, key, err)
			}
		}
	}
}
