// Command labels writes docs/labels.md from the comments of the constants for labels, annotations and event reasons. The last paragraph of
// such a comment has one of these forms:
//
//	CanaryLabel (Label): what it does. An annotation has (Annotation).
//	On: The objects that have it.
//	Set by: Who sets it.
//
//	EventKicked (Normal): when KICK emits it. The other types are (Warning) and (Normal or Warning).
//	On: The objects that get it.
//
// The keys of other tools are listed in foreign.go. The command fails if the code has a key or an event reason that the page lacks.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kick-dev/kick/hack/internal/constants"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: labels ROOT-OF-THE-REPOSITORY PAGE")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "labels:", err)
		os.Exit(1)
	}
}

func generate(root, path string) error {
	var folders []string
	for _, folder := range []string{"api", "cmd", "controllers", "internal", "webhooks"} {
		folders = append(folders, filepath.Join(root, folder))
	}
	source, err := constants.Parse(folders...)
	if err != nil {
		return err
	}
	entries, err := read(source, foreignKeys)
	if err != nil {
		return err
	}
	return page(entries).Write(path)
}

// read returns the entries of the code, or everything that the page would lack.
func read(source constants.Source, foreign []foreignKey) ([]entry, error) {
	entries, err := entriesOf(source)
	return entries, errors.Join(err, checkKeys(source, entries, foreign), checkEvents(source, entries))
}
