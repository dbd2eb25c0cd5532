package calendar

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/kubectl/picture"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

const (
	dayFormat   = "Mon 2006-01-02"
	spanFormat  = "Mon 2006-01-02 15:04"
	cellMinutes = 30
)

func (c Calendar) title() string {
	if c.Namespace == "" {
		return c.Kind + " " + c.Policy
	}
	return fmt.Sprintf("KickPolicy %s in namespace %s", c.Policy, c.Namespace)
}

func (c Calendar) intro() string {
	var intro strings.Builder
	fmt.Fprintf(&intro, "When restarts may run, in time zone %s.", c.Zone)
	for _, note := range c.Notes {
		intro.WriteString(" Note: " + note + ".")
	}
	for _, window := range c.Windows {
		intro.WriteString(" Window: " + window + ".")
	}
	return intro.String()
}

// WriteText writes the calendar for a terminal: a line for each day, a cell for each half hour.
func (c Calendar) WriteText(out io.Writer) error {
	w := text.NewWriter(out)
	w.Line("%s: when restarts may run (time zone %s)", c.title(), c.Zone)
	for _, window := range c.Windows {
		w.Line("  %s", window)
	}
	for _, note := range c.Notes {
		w.Line("Note: %s", note)
	}
	if c.Summary != "" {
		w.Line("%s", c.Summary)
	}
	w.Line("\n%-14s  %s", "", "0     3     6     9     12    15    18    21")
	for _, day := range c.Days {
		w.Line("%s", strings.TrimSpace(fmt.Sprintf("%-14s  %s  %s", day.From.Format(dayFormat), day.cells(), day.note())))
	}
	frozen := ""
	if c.hasFreeze() {
		frozen = ", x " + frozenLegend
	}
	w.Line("\n█ open, ▒ partly open, · closed%s; each cell is 30 minutes. The current time is %s.", frozen, c.Now.Format(time.RFC3339))
	if len(c.Openings) > 0 && len(c.Windows) > 0 {
		w.Line("\nRestarts may run")
		w.Table(func(row func(cells ...string)) {
			for _, span := range c.Openings {
				from := span.From.In(c.Zone)
				to := span.To.In(c.Zone)
				row("  "+from.Format(spanFormat), "to "+to.Format(spanFormat), text.Duration(to.Sub(from)))
			}
		})
	}
	return w.Err()
}

func (d Day) cells() string {
	var line strings.Builder
	for start := 0; start < minutesPerDay; start += cellMinutes {
		switch open := coveredMinutes(d.Open, start); {
		case open >= cellMinutes:
			line.WriteRune('█')
		case open > 0:
			line.WriteRune('▒')
		case coveredMinutes(d.Frozen, start) > 0:
			line.WriteRune('x')
		default:
			line.WriteRune('·')
		}
	}
	return line.String()
}

// coveredMinutes counts the minutes of a cell that the bars cover.
func coveredMinutes(bars []Bar, start int) int {
	minutes := 0
	for _, bar := range bars {
		minutes += max(0, min(bar.To, start+cellMinutes)-max(bar.From, start))
	}
	return minutes
}

// note is the text beside a day.
func (d Day) note() string {
	switch {
	case d.ClockChange:
		return "the clocks change"
	case len(d.Frozen) == 0:
		return ""
	case d.Frozen[0].To-d.Frozen[0].From == minutesPerDay:
		return "frozen"
	default:
		return "partly frozen"
	}
}

const frozenLegend = "frozen by a Deny window"

// hasFreeze reports whether the calendar shows a freeze.
func (c Calendar) hasFreeze() bool {
	return slices.ContainsFunc(c.Days, func(d Day) bool { return len(d.Frozen) > 0 })
}

// Dimensions of the drawing.
const (
	left, top, right = 120.0, 84.0, 140.0
	hour, row        = 32.0, 24.0
	legend           = 44.0
)

func (c Calendar) drawing() *picture.Drawing {
	width := left + 24*hour + right
	bottom := top + float64(len(c.Days))*row
	d := picture.New(int(width), int(bottom+legend), c.title())
	if c.Summary != "" {
		d.Text(16, 48, "", c.Summary)
	}
	for h := 0; h <= 24; h += 3 {
		x := left + float64(h)*hour
		d.Line(x, top-6, x, bottom, "")
		d.Text(x, top-10, "muted mid", fmt.Sprintf("%02d:00", h))
	}
	for i, day := range c.Days {
		y := top + float64(i)*row
		d.Text(left-12, y+16, "end", day.From.Format(dayFormat))
		for _, closed := range gaps(day.Open) {
			from := minuteX(closed.From)
			d.Bar(picture.Box{X: from, Y: y + 3, Width: minuteX(closed.To) - from, Height: row - 6}, "plain", "")
		}
		for _, bar := range day.Open {
			from := minuteX(bar.From)
			to := minuteX(bar.To)
			d.Bar(picture.Box{X: from, Y: y + 3, Width: to - from, Height: row - 6}, "open", c.spanText(bar.Span))
		}
		for _, bar := range day.Frozen { // A freeze is a thin bar, so that it differs from an opening by more than its colour.
			from := minuteX(bar.From)
			to := minuteX(bar.To)
			d.Bar(picture.Box{X: from, Y: y + 9, Width: to - from, Height: 6}, "deny", frozenLegend)
		}
		day.drawTimes(d, y+16)
		if note := day.drawnNote(); note != "" {
			d.Text(left+24*hour+8, y+16, "muted", note)
		}
		if !c.Now.Before(day.From) && c.Now.Before(day.To) {
			x := minuteX(minuteOf(c.Now))
			d.Line(x, y, x, y+row, "now")
		}
	}
	c.drawLegend(d, bottom+26)
	return d
}

func (c Calendar) drawLegend(d *picture.Drawing, y float64) {
	d.Bar(picture.Box{X: left, Y: y - 11, Width: 24, Height: 14}, "open", "")
	d.Text(left+32, y, "muted", "open")
	d.Bar(picture.Box{X: left + 84, Y: y - 11, Width: 24, Height: 14}, "plain", "")
	d.Text(left+116, y, "muted", "closed")
	d.Line(left+180, y-12, left+180, y+4, "now")
	d.Text(left+190, y, "muted", "now")
	d.Text(left+24*hour, y, "muted end", "time zone "+c.Zone.String())
	if c.hasFreeze() {
		d.Bar(picture.Box{X: left + 240, Y: y - 7, Width: 24, Height: 6}, "deny", "")
		d.Text(left+272, y, "muted", frozenLegend)
	}
}

func minuteX(m int) float64 { return left + float64(m)/60*hour }

func (c Calendar) spanText(span schedule.Span) string {
	return fmt.Sprintf("open %s to %s", span.From.In(c.Zone).Format(spanFormat), span.To.In(c.Zone).Format(spanFormat))
}

// WriteSVG writes the calendar as a drawing.
func (c Calendar) WriteSVG(out io.Writer) error { return c.drawing().WriteSVG(out) }

// WriteHTML writes the calendar as a page.
func (c Calendar) WriteHTML(out io.Writer) error {
	page := picture.Page{Title: c.title(), Intro: c.intro(), Drawing: c.drawing(), Head: []string{"Opens", "Closes", "For"}}
	for _, span := range c.Openings {
		page.Rows = append(page.Rows, []string{
			span.From.In(c.Zone).Format(spanFormat), span.To.In(c.Zone).Format(spanFormat), text.Duration(span.To.Sub(span.From)),
		})
	}
	return page.WriteHTML(out)
}
