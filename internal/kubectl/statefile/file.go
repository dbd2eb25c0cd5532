// Package statefile stores what `kubectl kick scan --state` and `wait --state` have seen of one rotation. No error quotes the content of a
// file, because the user may have named the file with the value.
package statefile

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/kubectl/userfile"
)

// The kind and the version of the format.
const (
	kind    = "KickRotationState"
	version = 1
)

// LostAdvice has the lines that say how to finish a rotation without its state file.
var LostAdvice = []string{
	"if you have stored the new value and lost the state file, keep the old value in its file, and run this for each namespace, " +
		"without --state: kubectl kick wait secret/NAME -n NAMESPACE --expect KEY=NEW_FILE --old-value-file OLD_FILE",
	"that wait cannot tell whether OLD_FILE is right, or where the value was: it may miss Pods that read it from a key or Secret that " +
		"was removed since, and --unrelated must not match a source that had it",
}

func withLostAdvice(err error) error {
	return fmt.Errorf("%w\n  %s", err, strings.Join(LostAdvice, "\n  "))
}

type header struct {
	Kind    string `json:"kind"`
	Version int    `json:"version"`
}

// File is a state file.
type File struct {
	header
	// Finished is true once a wait has verified that the old value is gone.
	Finished  bool                `json:"finished"`
	Scope     Scope               `json:"scope"`
	Unrelated revocation.Patterns `json:"unrelated,omitempty"`
	revocation.Memory

	path string
	// stored is the content on disk.
	stored []byte
}

// Load reads a file. If there is none, the error is fs.ErrNotExist.
func Load(path string) (*File, error) {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, withLostAdvice(fmt.Errorf("--state %s: %w: if you have not changed the value yet, create the file with "+
			"kubectl kick scan --state", path, fs.ErrNotExist))
	case err == nil && !info.Mode().IsRegular():
		return nil, fmt.Errorf("--state %s is not a regular file: write the path of a file, such as rotation.json", path)
	}
	stored, err := userfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("--state: %w", err)
	}
	f := &File{path: path, stored: stored}
	content := bytes.TrimPrefix(stored, []byte("\ufeff"))
	ours := json.Unmarshal(content, &f.header) == nil && f.Kind == kind
	if ours && f.Version > version {
		return nil, fmt.Errorf("--state %s has format version %d, and this plugin reads %d: upgrade the plugin", path, f.Version, version)
	}
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.DisallowUnknownFields()
	decoded := ours && f.Version == version && decoder.Decode(f) == nil
	if !decoded || !f.Intact() || !f.Scope.intact() || slices.Contains(f.Unrelated, revocation.Pattern{}) {
		return nil, withLostAdvice(fmt.Errorf("--state %s is damaged, or is not a state file: restore the file that kubectl kick scan "+
			"wrote, or, if you have not changed the value yet, scan with a path that does not exist", path))
	}
	return f, nil
}

// Save writes the file if it has changed. After a crash, the file has either its old or its new content.
func (f *File) Save() error {
	content, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return fmt.Errorf("encode the state: %w", err)
	}
	if content = append(content, '\n'); bytes.Equal(content, f.stored) {
		return nil
	}
	if err := replace(f.path, content); err != nil {
		return fmt.Errorf("--state %s cannot be saved, so choose a folder that you may write to: %w", f.path, err)
	}
	f.stored = content
	return nil
}

func replace(path string, content []byte) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	// The umask decides who may read the file, because the next CI job may run as another user. os.CreateTemp would allow only the owner.
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+rand.Text())
	temporary, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name()) //nolint:errcheck // After the rename there is nothing to remove.
	_, err = temporary.Write(content)
	if err := errors.Join(err, temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	return os.Rename(temporary.Name(), path)
}
