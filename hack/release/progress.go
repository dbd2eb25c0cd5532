package main

import (
	"bufio"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// progress prints a line with the time since the release began.
func (r *release) progress(format string, arguments ...any) {
	fmt.Printf("%4ds %s\n", int(time.Since(r.began).Seconds()), fmt.Sprintf(format, arguments...))
}

// packagesPerLine gives a line about every half minute on a small machine.
const packagesPerLine = 50

// compile runs `go build -v` and counts the packages that it names. It passes all other lines on.
func (r *release) compile(build *exec.Cmd) error {
	output, err := build.StderrPipe()
	if err != nil {
		return err
	}
	if err := build.Start(); err != nil {
		return err
	}
	lines := bufio.NewScanner(output)
	for packages := 0; lines.Scan(); {
		if strings.ContainsAny(lines.Text(), " \t") {
			r.progress("  %s", lines.Text())
		} else if packages++; packages%packagesPerLine == 0 {
			r.progress("  %d packages compiled", packages)
		}
	}
	return errors.Join(lines.Err(), build.Wait())
}
