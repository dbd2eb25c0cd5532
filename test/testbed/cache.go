package testbed

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/kick-dev/kick/test/testbed/internal/filelock"
)

// cacheFolder is where the binaries of all components are kept.
func cacheFolder(named string) (string, error) {
	if named != "" {
		return filepath.Abs(named)
	}
	user, err := os.UserCacheDir()
	return filepath.Join(user, "kick", "testbed"), err
}

// entry is a folder of the cache. Its name identifies its content, so it is never stale.
type entry struct {
	cache string
	// part names the component.
	part    string
	content string
}

func (e entry) folder() string { return filepath.Join(e.cache, e.part, e.content) }

func (e entry) exists() bool {
	_, err := os.Stat(e.folder())
	return err == nil
}

// use reports whether an entry exists, and notes that it is in use.
func (e entry) use() bool {
	now := time.Now()
	return os.Chtimes(e.folder(), now, now) == nil
}

// store fills the cache, with what it is handed or what it downloads.
type store struct {
	reporter
	cache string
}

// fill makes an entry unless it exists.
func (s store) fill(ctx context.Context, e entry, activity string, work func(folder string) error) error {
	if err := os.MkdirAll(filepath.Dir(e.folder()), 0o755); err != nil {
		return fmt.Errorf("create cache: %w", err)
	}
	stop := s.reportEvery(e.part, "waiting for another process that does the same")
	lock, err := filelock.Wait(ctx, e.folder()+".lock")
	stop()
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	if e.use() {
		s.report(e.part, "up to date")
		return nil
	}
	s.report(e.part, "%s", activity)
	began := time.Now()
	stop = s.reportEvery(e.part, activity)
	err = e.create(work)
	stop()
	if err != nil {
		return err
	}
	s.report(e.part, "ready after %s", time.Since(began).Round(time.Second))
	return e.removeUnused()
}

// create works in a temporary folder and renames it, so that a folder with its
// final name is always complete.
func (e entry) create(work func(folder string) error) error {
	temporary := e.folder() + ".tmp"
	if err := os.RemoveAll(temporary); err != nil {
		return fmt.Errorf("clean up: %w", err)
	}
	if err := os.Mkdir(temporary, 0o755); err != nil {
		return fmt.Errorf("create cache: %w", err)
	}
	if err := work(temporary); err != nil {
		return err
	}
	if err := os.Rename(temporary, e.folder()); err != nil {
		return fmt.Errorf("store: %w", err)
	}
	return nil
}

// keepUnused is how long an unused entry stays in the cache. Other clones may be at other commits.
const keepUnused = 14 * 24 * time.Hour

// removeUnused removes the component's versions that were unused for keepUnused.
func (e entry) removeUnused() error {
	versions := filepath.Dir(e.folder())
	contents, err := os.ReadDir(versions)
	if err != nil {
		return fmt.Errorf("clean up the cache: %w", err)
	}
	for _, content := range contents {
		info, err := content.Info()
		if err != nil || !info.IsDir() || time.Since(info.ModTime()) < keepUnused {
			continue
		}
		if err := os.RemoveAll(filepath.Join(versions, content.Name())); err != nil {
			return fmt.Errorf("clean up the cache: %w", err)
		}
	}
	return nil
}
