//go:build unix

package statefile

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestTheFileFollowsTheUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	for umask, want := range map[int]fs.FileMode{0o022: 0o644, 0o002: 0o664, 0o077: 0o600} {
		f := &File{path: filepath.Join(t.TempDir(), "rotation.json")}
		syscall.Umask(umask)
		if err := f.Save(); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(f.path); err != nil || info.Mode() != want {
			t.Errorf("with the umask %o: %+v, %v", umask, info, err)
		}
	}
}
