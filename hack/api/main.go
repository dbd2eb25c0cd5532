// Command api writes docs/api.md and docs/status.md from the CRDs. The text of each field is its comment in api/v1alpha1.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: api FOLDER-OF-THE-CRDS FOLDER-OF-THE-MANUAL")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		os.Exit(1)
	}
}

func generate(crdFolder, manual string) error {
	all, err := readKinds(crdFolder)
	if err != nil {
		return err
	}
	status, err := statusPage(all)
	if err != nil {
		return err
	}
	if err := status.Write(filepath.Join(manual, "status.md")); err != nil {
		return err
	}
	return specPage(all).Write(filepath.Join(manual, "api.md"))
}
