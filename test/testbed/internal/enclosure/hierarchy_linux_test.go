package enclosure

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/procfs"
)

func TestACgroupOfV2GoesBelowTheNearestOneThatHandsDownControllers(t *testing.T) {
	const all = "cpuset cpu io memory pids"
	for name, c := range map[string]struct{ root, slice, want string }{
		"the slice hands down all":     {root: all, slice: all, want: "slice"},
		"the slice keeps the CPU back": {root: all, slice: "cpuset memory pids", want: "."},
		"nobody hands down any":        {},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			own := filepath.Join(root, "slice", "session")
			if err := os.MkdirAll(own, 0o755); err != nil {
				t.Fatal(err)
			}
			for folder, controllers := range map[string]string{root: c.root, filepath.Dir(own): c.slice, own: ""} {
				if err := os.WriteFile(filepath.Join(folder, "cgroup.subtree_control"), []byte(controllers), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			got, err := nearestDelegating(own, root)
			namesControllers := err != nil && strings.Contains(err.Error(), "cpu, memory, pids")
			if c.want == "" && !namesControllers {
				t.Errorf("got %q and %v, want an error that names the controllers", got, err)
			}
			if c.want != "" && got != filepath.Join(root, c.want) {
				t.Errorf("got %q and %v, want %s", got, err, c.want)
			}
		})
	}
}

func TestAMountShowsOnlyItsOwnHierarchy(t *testing.T) {
	v1 := func(root, option, value string) procfs.MountInfo {
		return procfs.MountInfo{MountPoint: cgroupRoot + "/x", Root: root, FSType: "cgroup", SuperOptions: map[string]string{option: value}}
	}
	for name, c := range map[string]struct {
		mount       procfs.MountInfo
		controllers []string
		want        bool
	}{
		"a controller":             {v1("/", "cpu", ""), []string{"cpu", "cpuacct"}, true},
		"another controller":       {v1("/", "cpuset", ""), []string{"cpu", "cpuacct"}, false},
		"a name":                   {v1("/", "name", "systemd"), []string{"name=systemd"}, true},
		"another name":             {v1("/", "name", "other"), []string{"name=systemd"}, false},
		"the branch of the cgroup": {v1("/own", "cpu", ""), []string{"cpu"}, true},
		"another branch":           {v1("/other", "cpu", ""), []string{"cpu"}, false},
		"v1 for v2":                {v1("/", "cpu", ""), nil, false},
		"v2":                       {procfs.MountInfo{MountPoint: cgroupRoot, Root: "/", FSType: "cgroup2"}, nil, true},
	} {
		if got := shows(&c.mount, procfs.Cgroup{Controllers: c.controllers, Path: "/own"}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
