// Command gate writes docs/gate.md. It runs the real checks of the gate on one example for each reason, once for each kind of restart,
// and reports which restarts wait. It fails if the gate has a check or a reason without an example.
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: gate FOLDER-OF-THE-API PAGE")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "gate:", err)
		os.Exit(1)
	}
}

func generate(folder, path string) error {
	if err := checkEveryReasonHasExample(folder, checks); err != nil {
		return err
	}
	rows, err := evaluate(checks)
	if err != nil {
		return err
	}
	return page(rows).Write(path)
}
