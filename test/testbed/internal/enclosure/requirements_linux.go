package enclosure

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Missing names what this machine lacks for an enclosure in a folder.
func Missing(dir string) []string {
	if os.Geteuid() != 0 {
		return []string{"root"}
	}
	var missing []string
	if !hasCapabilities(unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN) {
		missing = append(missing, "the capabilities SYS_ADMIN and NET_ADMIN, which a container has only if it is privileged")
	}
	if err := checkCgroups(); err != nil {
		missing = append(missing, fmt.Sprintf("cgroups of its own (%v)", err))
	}
	for _, folder := range append([]string{"/run"}, covered...) {
		if isWithin(dir, folder) {
			missing = append(missing, fmt.Sprintf("a folder outside %s, which is hidden from the node", folder))
		}
	}
	if isOnOverlay(dir) {
		missing = append(missing, fmt.Sprintf("a folder that can hold the layers of containers (%s is on an overlay itself)", dir))
	}
	return missing
}

func hasCapabilities(capabilities ...int) bool {
	var sets [2]unix.CapUserData
	if unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0]) != nil {
		return false
	}
	for _, capability := range capabilities {
		if sets[0].Effective&(1<<capability) == 0 {
			return false
		}
	}
	return true
}

func checkCgroups() error {
	hierarchies, err := ownHierarchies()
	if err != nil {
		return err
	}
	for _, h := range hierarchies {
		parent, err := h.parent()
		if err != nil {
			return err
		}
		if err := unix.Access(parent, unix.W_OK); err != nil {
			return fmt.Errorf("write to %s: %w", parent, err)
		}
	}
	return nil
}

// isOnOverlay looks at the nearest parent of a folder that does not exist yet.
func isOnOverlay(dir string) bool {
	var filesystem unix.Statfs_t
	if unix.Statfs(dir, &filesystem) != nil && dir != filepath.Dir(dir) {
		return isOnOverlay(filepath.Dir(dir))
	}
	return filesystem.Type == unix.OVERLAYFS_SUPER_MAGIC
}
