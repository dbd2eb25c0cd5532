// Package zones is the one copy of the IANA time zone database that the manager and the plugin use. The data of Go and of the machine can
// be years old, and would give the two programs different windows. `make time-zones` refreshes the copy.
package zones

import (
	"archive/zip"
	_ "embed"
	"io"
	"strings"
	"sync"
	"time"
)

// packed has its version and origin in the comment of the archive.
//
//go:embed zoneinfo.zip
var packed string

// loaders has a loader for each name in lower case. Policies are parsed for every decision, so each zone is unpacked only once.
var loaders = sync.OnceValue(func() map[string]func() *time.Location {
	byName := map[string]func() *time.Location{}
	for _, file := range must(zip.NewReader(strings.NewReader(packed), int64(len(packed)))).File {
		byName[strings.ToLower(file.Name)] = sync.OnceValue(func() *time.Location {
			return must(time.LoadLocationFromTZData(file.Name, must(io.ReadAll(must(file.Open())))))
		})
	}
	return byName
})

// Find returns the zone of a name in any letter case, nil for none. The zone has the name as the database writes it.
func Find(name string) *time.Location {
	if load := loaders()[strings.ToLower(name)]; load != nil {
		return load()
	}
	return nil
}

// must is for the embedded archive, every file of which a test loads.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
