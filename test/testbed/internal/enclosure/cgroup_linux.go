package enclosure

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/kick-dev/kick/test/internal/poll"
)

// cgroupPrefix begins the names of the cgroups of all enclosures.
const cgroupPrefix = "kick-testbed-"

// weights give an enclosure the CPU time of eight processes. With that of one, Pods stay Pending on a busy machine.
var weights = map[string]string{"cpu.shares": "8192", "cpu.weight": "800"}

// cgroup is an enclosure's cgroup in one hierarchy.
type cgroup struct {
	Hierarchy hierarchy
	Path      string
}

// createCgroups also returns the cgroups that it created before an error. They stay locked as long as this process lives.
func createCgroups(hierarchies []hierarchy) ([]cgroup, error) {
	name := cgroupPrefix + strings.ToLower(rand.Text()[:8])
	var created []cgroup
	for _, h := range hierarchies {
		parent, err := h.parent()
		if err != nil {
			return created, err
		}
		group := cgroup{Hierarchy: h, Path: filepath.Join(parent, name)}
		if err := os.Mkdir(group.Path, 0o755); err != nil {
			return created, fmt.Errorf("create a cgroup: %w", err)
		}
		created = append(created, group)
		if _, err := lock(group.Path); err != nil {
			return created, fmt.Errorf("lock %s: %w", group.Path, err)
		}
		if err := group.configure(); err != nil {
			return created, fmt.Errorf("configure a cgroup: %w", err)
		}
	}
	return created, nil
}

func (c cgroup) configure() error {
	for file, weight := range weights {
		if err := set(c.Path, file, weight); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if !slices.Contains(c.Hierarchy.Controllers, "cpuset") {
		return nil
	}
	// A new cpuset of v1 is empty and takes no process.
	for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
		inherited, err := os.ReadFile(filepath.Join(filepath.Dir(c.Path), file))
		if err := errors.Join(err, set(c.Path, file, string(inherited))); err != nil {
			return err
		}
	}
	return nil
}

// joinCgroup moves this process into a cgroup.
func joinCgroup(path string) error {
	if err := set(path, "cgroup.procs", "0"); err != nil {
		return fmt.Errorf("join a cgroup: %w", err)
	}
	return nil
}

// delegateControllers lets the children of a cgroup of v2 use its controllers. This process has to leave that cgroup first.
func delegateControllers(path string) error {
	daemons := filepath.Join(path, "daemons")
	if err := errors.Join(os.Mkdir(daemons, 0o755), joinCgroup(daemons)); err != nil {
		return err
	}
	controllers, err := os.ReadFile(filepath.Join(path, "cgroup.controllers"))
	for controller := range strings.FieldsSeq(string(controllers)) {
		err = errors.Join(err, set(path, "cgroup.subtree_control", "+"+controller))
	}
	return err
}

// set writes a file of a cgroup, and never tries to create it.
func set(path, name, value string) error {
	file, err := os.OpenFile(filepath.Join(path, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(value)
	return errors.Join(err, file.Close())
}

// lock marks a cgroup as kept, until the returned descriptor is closed.
func lock(path string) (descriptor int, err error) {
	if descriptor, err = unix.Open(path, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0); err != nil {
		return 0, err
	}
	if err := unix.Flock(descriptor, unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return 0, errors.Join(err, unix.Close(descriptor))
	}
	return descriptor, nil
}

// removeCgroups is patient, because the kernel releases the cgroup of a dead process a moment later.
func removeCgroups(groups []cgroup) error {
	const patience = 10 * time.Second
	var err error
	for _, group := range groups {
		err = errors.Join(err, poll.Until(context.Background(), patience, func() error { return removeTree(group.Path) }))
	}
	return err
}

// removeAbandoned removes the cgroups of enclosures whose keeper was killed. What resists is left to a later start.
func removeAbandoned(hierarchies []hierarchy) {
	for _, h := range hierarchies {
		for _, path := range foldersOf(h.MountPoint) {
			if !strings.HasPrefix(filepath.Base(path), cgroupPrefix) {
				continue
			}
			if descriptor, err := lock(path); err == nil {
				_ = removeTree(path)
				_ = unix.Close(descriptor)
			}
		}
	}
}

func removeTree(root string) error {
	for _, path := range slices.Backward(foldersOf(root)) {
		if err := unix.Rmdir(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("remove the cgroup %s: %w", path, err)
		}
	}
	return nil
}

// foldersOf lists a tree, parents first. It skips errors, because other programs remove their cgroups at any time.
func foldersOf(root string) []string {
	var folders []string
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			folders = append(folders, path)
		}
		return nil
	})
	return folders
}
