package timeline

import (
	"fmt"
	"io"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/picture"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

const timeFormat = "2006-01-02 15:04:05"

// WriteText writes the timeline for a terminal, in UTC.
func (t Timeline) WriteText(out io.Writer) error {
	w := text.NewWriter(out)
	if len(t.Lanes) == 0 {
		w.Line("No KickRequest or event shows a change or a restart since %s.", t.From.UTC().Format(time.RFC3339))
		return w.Err()
	}
	for i, lane := range t.Lanes {
		if i > 0 {
			w.Line("")
		}
		w.Line("%s in namespace %s", lane.Workload, lane.Namespace)
		w.Table(func(row func(cells ...string)) {
			for _, item := range lane.Items {
				state := item.Text
				if item.Kind == Wait {
					state = textutil.FirstPart(state) // explain shows the rest.
				}
				row("  "+item.From.UTC().Format(timeFormat), item.Kind.label(), item.length(), state)
			}
		})
	}
	w.Line("\nTimes are in UTC. The current time is %s.", t.Now.UTC().Format(timeFormat))
	return w.Err()
}

// length is how long an item lasts.
func (i Item) length() string {
	switch {
	case i.To == nil:
		return "-"
	case i.Ongoing:
		return formatDuration(i.To.Sub(i.From)) + " so far"
	default:
		return formatDuration(i.To.Sub(i.From))
	}
}

func formatDuration(d time.Duration) string {
	if d < time.Minute {
		return d.Round(100 * time.Millisecond).String()
	}
	if d >= 2*day {
		return duration.HumanDuration(d)
	}
	return text.Duration(d.Round(time.Second))
}

// Dimensions of the drawing.
const (
	top, right = 84.0, 40.0
	span       = 760.0
	row        = 40.0 // without captions
	legend     = 62.0
	edge       = 16.0

	// The column of names grows with the longest name, within these limits.
	minNameColumnWidth = 220.0
	charWidth          = 7.5
	maxNameLength      = 42
	spaceForNames      = edge + 12
)

// left is where the names end.
func (t Timeline) left() float64 {
	left := minNameColumnWidth
	for _, lane := range t.Lanes {
		for _, name := range []string{lane.Workload, lane.subtitle()} {
			left = max(left, spaceForNames+charWidth*float64(min(len(name), maxNameLength)))
		}
	}
	return left
}

// subtitle is the text below the name of a workload.
func (l Lane) subtitle() string {
	if l.canary {
		return l.Namespace + " (canary)"
	}
	return l.Namespace
}

const title = "What KICK did, and why"

// placedLane is a lane with its place in the drawing. y is the middle of its bars.
type placedLane struct {
	Lane
	y            float64
	above, below []caption
}

// place stacks the lanes, each as high as its captions need.
func (t Timeline) place(a axis) (lanes []placedLane, bottom float64) {
	bottom = top
	for _, lane := range t.Lanes {
		placed := placedLane{Lane: lane, above: lane.captionsAbove(a), below: lane.captionsBelow(a)}
		placed.y = bottom + heightOf(placed.above) + row/2
		bottom = placed.y + row/2 + heightOf(placed.below)
		lanes = append(lanes, placed)
	}
	return lanes, bottom
}

func (t Timeline) drawing() *picture.Drawing {
	zone := t.location()
	timestamps := t.timestamps()
	a := newAxis(timestamps, t.left())
	lanes, bottom := t.place(a)
	d := picture.New(int(a.left+a.width+right), int(bottom+legend), title)
	first := timestamps[0].In(zone)
	last := timestamps[len(timestamps)-1].In(zone)
	d.Text(a.left+a.width, 26, "muted end", fmt.Sprintf("%s to %s %s", first.Format(timeFormat), last.Format(timeFormat), zone))
	a.drawTicks(d, bottom, zone)
	for _, lane := range lanes {
		lane.draw(d, a, zone)
	}
	d.Line(a.x(t.Now), top-8, a.x(t.Now), bottom, "now")
	a.drawBreaks(d, bottom)
	for _, lane := range lanes { // Captions come last, so that no line crosses them.
		drawCaptions(d, lane.above, lane.y, offsetAbove)
		drawCaptions(d, lane.below, lane.y, offsetBelow)
	}
	drawLegend(d, a, bottom+44)
	return d
}

func (l placedLane) draw(d *picture.Drawing, a axis, zone *time.Location) {
	d.Text(edge, l.y-2, "", picture.Shorten(l.Workload, maxNameLength))
	d.Text(edge, l.y+12, "muted", picture.Shorten(l.subtitle(), maxNameLength))
	d.Bar(picture.Box{X: a.left, Y: l.y - 6, Width: a.width, Height: 12}, "plain", "")
	for _, bars := range []bool{true, false} { // Bars come first, so that instants are drawn on top.
		for _, item := range l.Items {
			if (item.To != nil) != bars {
				continue
			}
			item.draw(d, a, l.y, zone)
			if start, soaked := l.soakStart(item); soaked {
				box := picture.Box{X: a.x(start), Y: l.y - 6, Width: a.x(*item.To) - a.x(start), Height: 12}
				d.Bar(box, "soak", "the new Pods of the canary had to stay ready for "+text.Duration(l.soak)+" (restart.canarySoak)")
			}
		}
	}
}

func (i Item) draw(d *picture.Drawing, a axis, y float64, zone *time.Location) {
	tip := fmt.Sprintf("%s %s: %s", i.From.In(zone).Format(timeFormat), i.Kind.label(), i.Text)
	x := a.x(i.From)
	switch i.Kind {
	case Wait:
		d.Bar(picture.Box{X: x, Y: y - 6, Width: a.x(*i.To) - x, Height: 12}, "wait", tip+" ("+i.length()+")")
	case Rollout:
		d.Bar(picture.Box{X: x, Y: y - 6, Width: a.x(*i.To) - x, Height: 12}, "roll", tip+" ("+i.length()+")")
	case Change:
		d.Diamond(x, y, 7, "change", tip)
	case Restart:
		d.Flag(x, y-4, 12, "stamp", tip)
	case Done:
		d.Circle(x, y, 5, "good", tip)
	case Failed:
		d.Circle(x, y, 5, "bad", tip)
	case Opens:
		d.Diamond(x, y, 5, "open", tip)
	}
}

func drawLegend(d *picture.Drawing, a axis, y float64) {
	x := edge
	next := func(label string, mark func()) {
		mark()
		d.Text(x+18, y, "muted", label)
		x += 36 + 6.2*float64(len(label))
	}
	next(Change.label(), func() { d.Diamond(x+6, y-4, 6, "change", "") })
	next("wait", func() { d.Bar(picture.Box{X: x, Y: y - 9, Width: 14, Height: 10}, "wait", "") })
	next("restart", func() { d.Flag(x+6, y+1, 11, "stamp", "") })
	next("rollout", func() { d.Bar(picture.Box{X: x, Y: y - 9, Width: 14, Height: 10}, "roll", "") })
	next("soak", func() { d.Bar(picture.Box{X: x, Y: y - 9, Width: 14, Height: 10}, "soak", "") })
	next("done", func() { d.Circle(x+6, y-4, 5, "good", "") })
	next("failed", func() { d.Circle(x+6, y-4, 5, "bad", "") })
	next("schedule opens", func() { d.Diamond(x+6, y-4, 5, "open", "") })
	next("now", func() { d.Line(x+6, y-12, x+6, y+4, "now") })
	if len(a.segments) > 1 {
		next("time skipped", func() { d.AxisBreak(x+6, y-12, y+4) })
	}
}

// WriteSVG writes the timeline as a drawing.
func (t Timeline) WriteSVG(out io.Writer) error { return t.drawing().WriteSVG(out) }

// WriteHTML writes the timeline as a page.
func (t Timeline) WriteHTML(out io.Writer) error {
	page := picture.Page{
		Title: title,
		Intro: "KickRequests keep the last ten restarts of each workload. Events add details for about the last hour. " +
			"Times are in " + t.location().String() + ".",
		Drawing: t.drawing(), Head: []string{"Namespace", "Workload", "When", "What", "For", "Why"},
	}
	for _, lane := range t.Lanes {
		for _, item := range lane.Items {
			page.Rows = append(page.Rows, []string{
				lane.Namespace, lane.Workload, item.From.In(t.location()).Format(timeFormat), item.Kind.label(), item.length(), item.Text,
			})
		}
	}
	return page.WriteHTML(out)
}

// label names a kind for people. KICK's record of a source begins with its creation, which is no change.
func (k Kind) label() string {
	if k == Change {
		return "write"
	}
	return string(k)
}
