// Package text writes lines and aligned tables.
package text

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"
)

// Writer writes until the first error, which Err returns.
type Writer struct {
	out io.Writer
	err error
}

// NewWriter returns a writer to out.
func NewWriter(out io.Writer) *Writer { return &Writer{out: out} }

// Err is the first error.
func (w *Writer) Err() error { return w.err }

// Line writes a line. Only the format, and not an argument, can add a line break.
func (w *Writer) Line(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if strings.Count(line, "\n") > strings.Count(format, "\n") {
		line = fmt.Sprintf(format, oneLineArgs(args)...)
	}
	w.Lines(line)
}

// Lines writes a text that has lines of its own.
func (w *Writer) Lines(lines string) { w.verbatim(w.InSameCluster(lines)) }

func (w *Writer) verbatim(lines string) {
	if w.err == nil {
		_, w.err = io.WriteString(w.out, lines+"\n")
	}
}

// List writes a heading and its items, or nothing if there are no items.
func (w *Writer) List(heading string, items []string) {
	if len(items) > 0 {
		w.Line("\n%s", heading)
	}
	for _, item := range items {
		w.Parts(listMarker, item)
	}
}

// Table writes aligned rows without trailing blanks.
func (w *Writer) Table(rows func(row func(cells ...string))) {
	var aligned strings.Builder
	table := tabwriter.NewWriter(&aligned, 0, 0, 3, ' ', 0)
	rows(func(cells ...string) {
		for i := range cells {
			cells[i] = OneLine(cells[i])
		}
		fmt.Fprintln(table, strings.Join(cells, "\t")) //nolint:errcheck // Flush returns it
	})
	if err := table.Flush(); err != nil && w.err == nil {
		w.err = err
	}
	for line := range strings.Lines(aligned.String()) {
		w.verbatim(strings.TrimRight(line, " \n"))
	}
}

// Duration formats a duration without trailing zero units.
func Duration(d time.Duration) string {
	written := d.String()
	if strings.HasSuffix(written, "m0s") {
		written = strings.TrimSuffix(written, "0s")
	}
	if strings.HasSuffix(written, "h0m") {
		written = strings.TrimSuffix(written, "0m")
	}
	return written
}

// UTC formats a time in RFC 3339, in UTC.
func UTC(at time.Time) string { return at.UTC().Format(time.RFC3339) }
