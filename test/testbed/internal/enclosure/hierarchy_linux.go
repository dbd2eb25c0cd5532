package enclosure

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

const cgroupRoot = "/sys/fs/cgroup"

// neededControllers are the controllers of cgroup v2 without which a kubelet runs no Pod.
var neededControllers = []string{"cpu", "memory", "pids"}

// hierarchy is a mounted tree of cgroups.
type hierarchy struct {
	MountPoint string
	// Controllers is empty for cgroup v2.
	Controllers []string
	// Own is the folder of this process's cgroup.
	Own string
}

// isOnlyV2 is false for the tree of cgroup v2 that many machines mount beside those of v1.
func (h hierarchy) isOnlyV2() bool { return len(h.Controllers) == 0 && h.MountPoint == cgroupRoot }

func ownHierarchies() ([]hierarchy, error) {
	self, err := procfs.Self()
	if err != nil {
		return nil, fmt.Errorf("find cgroups: %w", err)
	}
	memberships, err := self.Cgroups()
	if err != nil {
		return nil, fmt.Errorf("find cgroups: %w", err)
	}
	mounts, err := self.MountInfo()
	if err != nil {
		return nil, fmt.Errorf("find cgroups: %w", err)
	}
	var all []hierarchy
	for _, member := range memberships {
		if i := slices.IndexFunc(mounts, func(m *procfs.MountInfo) bool { return shows(m, member) }); i >= 0 {
			own := filepath.Join(mounts[i].MountPoint, strings.TrimPrefix(member.Path, mounts[i].Root))
			all = append(all, hierarchy{MountPoint: mounts[i].MountPoint, Controllers: member.Controllers, Own: own})
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("find cgroups: none are mounted in %s", cgroupRoot)
	}
	return all, nil
}

// shows reports whether a mount shows a cgroup.
func shows(mount *procfs.MountInfo, group procfs.Cgroup) bool {
	if !isWithin(mount.MountPoint, cgroupRoot) || !isWithin(group.Path, mount.Root) {
		return false
	}
	if len(group.Controllers) == 0 {
		return mount.FSType == "cgroup2"
	}
	controller, _, _ := strings.Cut(group.Controllers[0], "=")
	value, found := mount.SuperOptions[controller]
	return mount.FSType == "cgroup" && found && strings.HasSuffix(group.Controllers[0], value)
}

// parent is the folder in which an enclosure's cgroup belongs. With v1 that is the caller's own cgroup, whose limits then hold.
// With v2 a cgroup that has processes hands down no controllers, so it is the nearest one above that does.
func (h hierarchy) parent() (string, error) {
	if !h.isOnlyV2() {
		return h.Own, nil
	}
	return nearestDelegating(h.Own, h.MountPoint)
}

func nearestDelegating(own, root string) (string, error) {
	for folder := own; isWithin(folder, root); folder = filepath.Dir(folder) {
		content, err := os.ReadFile(filepath.Join(folder, "cgroup.subtree_control"))
		if err != nil {
			return "", fmt.Errorf("find cgroups: %w", err)
		}
		lacks := func(controller string) bool { return !slices.Contains(strings.Fields(string(content)), controller) }
		if !slices.ContainsFunc(neededControllers, lacks) {
			return folder, nil
		}
	}
	return "", fmt.Errorf("no cgroup at or above %s has %s in its cgroup.subtree_control", own, strings.Join(neededControllers, ", "))
}

func isWithin(path, folder string) bool {
	relative, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(relative)
}
