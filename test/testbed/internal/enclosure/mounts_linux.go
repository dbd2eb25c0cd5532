package enclosure

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// covered are the machine's folders that a folder of the enclosure replaces.
var covered = []string{"/var/lib", "/var/log"}

// disk is the folder that covers one of the machine's.
func disk(dir, folder string) string { return filepath.Join(dir, filepath.Base(folder)) }

// kubeletSettings are the kernel settings that a kubelet would write if it found other values. Plain files show it these values.
var kubeletSettings = map[string]string{
	"vm/overcommit_memory":      "1",
	"vm/panic_on_oom":           "0",
	"kernel/panic":              "10",
	"kernel/panic_on_oops":      "1",
	"kernel/keys/root_maxkeys":  "1000000",
	"kernel/keys/root_maxbytes": "25000000",
}

// mountAll gives the enclosure its own view of the machine.
func mountAll(o roleArguments) error {
	// Mounts would reach the machine through a shared root, so this comes first.
	if err := mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	for _, step := range []func(roleArguments) error{mountState, mountProc, mountSys} {
		if err := step(o); err != nil {
			return err
		}
	}
	// The kubelet needs a shared root. These peer groups are new, and the machine is in none of them.
	return mount("", "/", "", unix.MS_REC|unix.MS_SHARED, "")
}

func mountState(o roleArguments) error {
	for _, folder := range covered {
		if err := errors.Join(os.MkdirAll(disk(o.Dir, folder), 0o755), bind(disk(o.Dir, folder), folder)); err != nil {
			return err
		}
	}
	return mount("tmpfs", "/run", "tmpfs", 0, "mode=755")
}

// mountProc leaves only the settings of the network writable, because only they belong to a namespace.
func mountProc(roleArguments) error {
	if err := mount("proc", "/proc", "proc", 0, ""); err != nil {
		return err
	}
	for _, folder := range []string{"/proc/sys/kernel", "/proc/sys/vm", "/proc/sys/fs"} {
		if err := errors.Join(bind(folder, folder), mount("", folder, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, "")); err != nil {
			return err
		}
	}
	for setting, value := range kubeletSettings {
		file := "/run/" + strings.ReplaceAll(setting, "/", ".")
		err := errors.Join(os.WriteFile(file, []byte(value), 0o644), bind(file, "/proc/sys/"+setting))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// mountSys shows the enclosure's network devices, and its cgroups as the roots of their hierarchies.
func mountSys(o roleArguments) error {
	if err := unix.Unmount("/sys", unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount /sys: %w", err)
	}
	if err := mount("sysfs", "/sys", "sysfs", unix.MS_RDONLY, ""); err != nil {
		return err
	}
	if len(o.Cgroups) == 1 && o.Cgroups[0].Hierarchy.isOnlyV2() {
		return errors.Join(mount("cgroup2", cgroupRoot, "cgroup2", 0, ""), delegateControllers(cgroupRoot))
	}
	if err := mount("tmpfs", cgroupRoot, "tmpfs", 0, "mode=755"); err != nil {
		return err
	}
	for _, group := range o.Cgroups {
		if err := mountHierarchy(group.Hierarchy); err != nil {
			return err
		}
	}
	return nil
}

func mountHierarchy(h hierarchy) error {
	if err := os.Mkdir(h.MountPoint, 0o755); err != nil {
		return fmt.Errorf("mount cgroups: %w", err)
	}
	options := strings.Join(h.Controllers, ",")
	switch {
	case options == "":
		return mount("cgroup2", h.MountPoint, "cgroup2", 0, "")
	case strings.HasPrefix(options, "name="):
		options = "none," + options
	case len(h.Controllers) > 1:
		// Programs look for each controller under its own name.
		for _, controller := range h.Controllers {
			_ = os.Symlink(h.MountPoint, filepath.Join(cgroupRoot, controller))
		}
	}
	return mount("cgroup", h.MountPoint, "cgroup", 0, options)
}

func bind(source, target string) error { return mount(source, target, "", unix.MS_BIND, "") }

func mount(source, target, kind string, flags uintptr, options string) error {
	if err := unix.Mount(source, target, kind, flags, options); err != nil {
		return fmt.Errorf("mount %s: %w", target, err)
	}
	return nil
}
