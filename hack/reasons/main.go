// Command reasons writes docs/reasons.md from the comments of the constants Reason… of the API. It refuses a constant whose comment is
// incomplete. A comment has one paragraph for each place that shows the reason:
//
//	ReasonNeverOpens (Policy): what it means.
//	Do: What a user can do.
//
// A place is a phase of a request, Policy or Notification for their condition Ready, or another condition of a policy. A phase has no line
// "Do:", because its advice comes from the table in internal/core/requeststatus/reasons.go.
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: reasons FOLDER-OF-THE-API PAGE")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "reasons:", err)
		os.Exit(1)
	}
}

// generate leaves the page as it is if a comment is refused.
func generate(folder, path string) error {
	entries, err := read(folder)
	if err != nil {
		return err
	}
	return page(entries).Write(path)
}
