package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
)

// The modes of files. All users may read them.
const (
	readable   = 0o644
	executable = 0o755
)

// entry is a file in an archive, or a folder if its name ends with a slash.
type entry struct {
	name    string
	mode    int64
	content []byte
}

// pack makes a tar archive without times and owners, so that the same entries give the same bytes.
func pack(entries ...entry) ([]byte, error) {
	var archive bytes.Buffer
	files := tar.NewWriter(&archive)
	for _, e := range entries {
		if err := files.WriteHeader(&tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.content))}); err != nil {
			return nil, err
		}
		if _, err := files.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := files.Close()
	return archive.Bytes(), err
}

// packFile writes an archive, compressed if its name says so.
func packFile(path string, entries ...entry) error {
	archive, err := pack(entries...)
	if err != nil {
		return fmt.Errorf("pack %s: %w", path, err)
	}
	if compressed(path) {
		var small bytes.Buffer
		zipped := gzip.NewWriter(&small)
		_, err := zipped.Write(archive)
		if err := errors.Join(err, zipped.Close()); err != nil {
			return fmt.Errorf("compress %s: %w", path, err)
		}
		archive = small.Bytes()
	}
	return os.WriteFile(path, archive, readable)
}

func compressed(path string) bool { return strings.HasSuffix(path, "gz") }

// entriesOf reads all files below a folder.
func entriesOf(folder fs.FS) (entries []entry, err error) {
	err = fs.WalkDir(folder, ".", func(name string, found fs.DirEntry, err error) error {
		if err != nil || found.IsDir() {
			return err
		}
		content, err := fs.ReadFile(folder, name)
		entries = append(entries, entry{name, readable, content})
		return err
	})
	return entries, err
}

// unpack reads the entries of a tar archive, by name.
func unpack(archive io.Reader) (map[string]entry, error) {
	entries := map[string]entry{}
	files := tar.NewReader(archive)
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return entries, nil
		}
		if err != nil {
			return nil, err
		}
		content, err := io.ReadAll(files)
		if err != nil {
			return nil, err
		}
		entries[header.Name] = entry{header.Name, header.Mode, content}
	}
}

func unpackFile(path string) (map[string]entry, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var archive io.Reader = bytes.NewReader(content)
	if compressed(path) {
		if archive, err = gzip.NewReader(archive); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return unpack(archive)
}
