package egress

import (
	"os"
	"path/filepath"
)

const (
	// maxSocketPath is the length of the longest path of a unix socket on macOS. Linux allows four more bytes.
	maxSocketPath = 103
	// longestSocketPath is what newSocketPath adds to a folder, with the largest random number of os.MkdirTemp.
	longestSocketPath = "/" + socketFolderPrefix + "4294967295/" + socketName

	socketFolderPrefix = "testbed-"
	socketName         = "egress.sock"
)

// newSocketPath returns a path in a new private folder. That folder is in TMPDIR, or in /tmp if TMPDIR is too long.
func newSocketPath() (string, error) {
	parent := os.TempDir()
	if len(parent)+len(longestSocketPath) > maxSocketPath {
		parent = "/tmp"
	}
	folder, err := os.MkdirTemp(parent, socketFolderPrefix)
	return filepath.Join(folder, socketName), err
}
