// Command zones packs a compiled time zone database for internal/core/zones: zones FOLDER ARCHIVE.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"strings"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: zones FOLDER ARCHIVE")
	}
	archive, err := pack(os.DirFS(os.Args[1]))
	if err == nil {
		err = os.WriteFile(os.Args[2], archive, 0o644)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// pack writes no timestamp, so the same database gives the same archive. The archive's comment has the version and the origin.
func pack(database fs.FS) ([]byte, error) {
	source, err := fs.ReadFile(database, "tzdata.zi")
	if err != nil {
		return nil, err
	}
	firstLine, _, _ := strings.Cut(string(source), "\n")
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	err = fs.WalkDir(database, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(database, name)
		if err != nil || !bytes.HasPrefix(content, []byte("TZif")) || strings.HasPrefix(name, "build/") {
			return err
		}
		file, err := archive.Create(name)
		if err == nil {
			_, err = file.Write(content)
		}
		return err
	})
	comment := fmt.Sprintf("%s of the IANA time zone database (public domain), as conda-forge compiles it",
		strings.TrimPrefix(firstLine, "# version "))
	err = errors.Join(err, archive.SetComment(comment), archive.Close())
	return packed.Bytes(), err
}
