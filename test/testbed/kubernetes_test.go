package testbed

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// These tests know two releases. One is a package, and the other compiles from a three-line program.
const packagedVersion, compiledSource = "1.30.3", "1.37.2"

func TestTheControlPlaneComesFromTheFastestOrigin(t *testing.T) {
	for name, tc := range map[string]struct {
		wanted  string
		named   string // the version of the binaries in KUBERNETES_BIN
		cached  string // what an earlier call has asked for
		manager string // the script of the package manager
		want    string
		said    []string
	}{
		"binaries that the user names": {
			named: "1.35.0", manager: installs, want: "1.35.0",
			said: []string{"1.35.0 from "},
		},
		"the cache, if the user names binaries of another version": {
			wanted: "1.30", named: "1.35.0", cached: "1.30", manager: installs, want: packagedVersion,
			said: []string{"holds 1.35.0, not 1.30", "1.30.3 from the cache"},
		},
		"a package manager, if the cache has nothing": {
			manager: installs, want: packagedVersion,
			said: []string{"KUBERNETES_BIN is not set", "not from the cache: it has no 1.37.2, 1.30.3",
				"installing 1.30.3 from conda-forge with micromamba"},
		},
		"a build, if the package manager fails": {
			manager: "echo there is >&2; echo no network >&2; exit 1", want: compiledSource,
			said: []string{"not from conda-forge: micromamba create: exit status 1 there is no network", "building"},
		},
		"a build, if the checksum is another": {
			manager: strings.ReplaceAll(installs, "of-the-", "forged-"), want: compiledSource,
			said: []string{"its checksum is forged-server, not of-the-server", "building"},
		},
		"a build, if there is no package manager": {
			want: compiledSource,
			said: []string{"neither micromamba nor mamba nor conda is installed", "building"},
		},
		"a build, if no package has the version": {
			wanted: "v1.37", manager: installs, want: compiledSource,
			said: []string{"not from conda-forge: it has no 1.37.2 for " + platform, "building"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, out := newTestBuilder(t, tc.manager)
			if tc.named != "" {
				t.Setenv(folderVariable, fakeBinaries(t, tc.named))
			}
			if tc.cached != "" {
				if _, err := b.kubernetes(t.Context(), tc.cached); err != nil {
					t.Fatal(err)
				}
				out.Reset()
			}
			got, err := b.kubernetes(t.Context(), tc.wanted)
			if err != nil {
				t.Fatal(err)
			}
			if got.version != tc.want {
				t.Errorf("got %s, want %s", got.version, tc.want)
			}
			if version, err := versionIn(t.Context(), got.folder); err != nil || version != tc.want {
				t.Errorf("the binaries are of %s, %v", version, err)
			}
			for _, part := range tc.said {
				if !strings.Contains(out.String(), part) {
					t.Errorf("%q was not said:\n%s", part, out)
				}
			}
		})
	}
}

func TestAnUnavailableVersionIsAnError(t *testing.T) {
	for name, tc := range map[string]struct {
		wanted, manager, want string
	}{
		"one that does not exist":     {"1.29", installs, "there is no Kubernetes 1.29 for " + platform + ", only 1.37.2, 1.30.3"},
		"one that only starts alike":  {"1.3", installs, "there is no Kubernetes 1.3 "},
		"one that is not installable": {"1.30", "exit 1", "install Kubernetes 1.30.3, or name a folder with its binaries in KUBERNETES_BIN: "},
	} {
		t.Run(name, func(t *testing.T) {
			b, _ := newTestBuilder(t, tc.manager)
			t.Setenv(VersionVariable, tc.wanted)
			if _, err := b.kubernetes(t.Context(), ""); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %s", err, tc.want)
			}
		})
	}
}

// installs is the script of a package manager that works: it gets the folder to fill
// as the argument after --prefix.
const installs = `
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" "$2/conda-meta"
echo '{"sha256": "of-the-server"}' > "$2/conda-meta/kubernetes-server-1.30.3-h0.json"
echo '{"sha256": "of-the-client"}' > "$2/conda-meta/kubernetes-client-1.30.3-h0.json"
for command in kube-apiserver kube-controller-manager kube-scheduler kubectl; do
  printf '#!/bin/sh\necho Kubernetes v1.30.3\n' > "$2/bin/$command"
  chmod +x "$2/bin/$command"
done`

// newTestBuilder returns a builder with an empty cache. Its micromamba is a script, or missing.
func newTestBuilder(t *testing.T, manager string) (*builder, *strings.Builder) {
	t.Helper()
	shared := packages[platform]
	packages[platform] = []release{{version: packagedVersion, build: "h0", server: "of-the-server", client: "of-the-client"}}
	t.Cleanup(func() { packages[platform] = shared })

	root := t.TempDir()
	source := filepath.Join(root, "test", "testbed", "components", kubernetesModule.name)
	write(t, filepath.Join(source, "go.mod"), "module kubernetes\n\ngo 1.27\n")
	write(t, filepath.Join(source, "main.go"), `package main

import "os"

var gitVersion string

func main() { _, _ = os.Stdout.WriteString("Kubernetes " + gitVersion) }
`)
	write(t, filepath.Join(source, linkFlagsFile), "-X main.gitVersion=v"+compiledSource)

	t.Setenv(VersionVariable, "")
	t.Setenv(folderVariable, "")
	usePrograms(t, manager)
	out := &strings.Builder{}
	b, err := newBuilder(t.Context(), BuildOptions{Root: root, Cache: t.TempDir(), Out: out})
	if err != nil {
		t.Fatal(err)
	}
	return b, out
}

// usePrograms limits PATH to the build tools and the package manager.
func usePrograms(t *testing.T, manager string) {
	t.Helper()
	programs := t.TempDir()
	for _, name := range []string{"go", "mkdir", "chmod"} {
		path, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(path, filepath.Join(programs, name)); err != nil {
			t.Fatal(err)
		}
	}
	if manager != "" {
		write(t, filepath.Join(programs, "micromamba"), "#!/bin/sh\n"+manager+"\n")
	}
	t.Setenv("PATH", programs)
}

func fakeBinaries(t *testing.T, version string) string {
	t.Helper()
	folder := t.TempDir()
	for _, command := range kubernetesCommands {
		write(t, filepath.Join(folder, command), fmt.Sprintf("#!/bin/sh\necho Kubernetes v%s\n", version))
	}
	return folder
}

// write writes a file that may be a program.
func write(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestTheChartPromisesTheOldestPackage(t *testing.T) {
	chart, err := os.ReadFile("../../charts/kick/Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for platform, releases := range packages {
		minor := strings.Join(strings.Split(releases[len(releases)-1].version, ".")[:2], ".")
		if promise := fmt.Sprintf("kubeVersion: %q", ">="+minor+".0-0"); !strings.Contains(string(chart), promise) {
			t.Errorf("the oldest package for %s is of %s, and the chart does not say %s", platform, minor, promise)
		}
	}
}
