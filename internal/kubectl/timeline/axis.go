package timeline

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/picture"
)

const (
	// shortestBreak is the shortest gap that the axis leaves out.
	shortestBreak = 30 * time.Minute
	// maxBreaks allows for ten restarts long after their changes, a waiting change, the current time and the next opening.
	maxBreaks = 24

	breakWidth = 18.0
	// padding keeps the marks at both ends of a segment clear of the breaks, and the dates on both sides of a break apart.
	padding = 16.0
	// tickDistance is the least distance between two round ticks.
	tickDistance = 80.0
)

// axis maps time to the drawing. It leaves out long gaps, and all segments between the gaps have the same scale.
type axis struct {
	left, width float64
	segments    []segment
	// scale is in pixels a second.
	scale float64
}

// segment is an unbroken part of the axis. It begins at x.
type segment struct {
	from, to time.Time
	x        float64
}

// seconds is the length of a segment. A single instant gets a second, so that the axis always has a scale.
func (s segment) seconds() float64 { return max(1, s.to.Sub(s.from).Seconds()) }

// timestamps lists when something begins or ends, in order.
func (t Timeline) timestamps() []time.Time {
	timestamps := []time.Time{t.Now}
	for _, lane := range t.Lanes {
		for _, item := range lane.Items {
			timestamps = append(timestamps, timeutil.Latest(t.From, item.From), timeutil.Latest(t.From, ptr.Deref(item.To, item.From)))
		}
	}
	slices.SortFunc(timestamps, time.Time.Compare)
	return timestamps
}

// newAxis spreads sorted timestamps over the drawing. Many breaks make the drawing wider.
func newAxis(timestamps []time.Time, left float64) axis {
	a := axis{left: left}
	longest := longestKeptGap(timestamps)
	for i, at := range timestamps {
		if i == 0 || at.Sub(timestamps[i-1]) > longest {
			a.segments = append(a.segments, segment{from: at})
		}
		a.segments[len(a.segments)-1].to = at
	}
	const between = 2*padding + breakWidth
	var seconds float64
	for _, s := range a.segments {
		seconds += s.seconds()
	}
	a.width = max(span, (between+padding)*float64(len(a.segments)))
	a.scale = (a.width + breakWidth - between*float64(len(a.segments))) / seconds
	x := left + padding
	for i, s := range a.segments {
		a.segments[i].x = x
		x += s.seconds()*a.scale + between
	}
	return a
}

// longestKeptGap returns the longest gap that stays on the axis. A gap is left out only if it is longer than all the time that stays.
func longestKeptGap(timestamps []time.Time) time.Duration {
	var gaps []time.Duration
	for i, at := range timestamps[1:] {
		gaps = append(gaps, at.Sub(timestamps[i]))
	}
	slices.Sort(gaps)
	var kept, longest time.Duration
	for i, gap := range gaps {
		if gap >= shortestBreak && gap > kept && len(gaps)-i <= maxBreaks {
			break
		}
		kept += gap
		longest = gap
	}
	return longest
}

// x is the horizontal position of a time. A time before the axis is at its left edge.
func (a axis) x(at time.Time) float64 {
	for _, s := range slices.Backward(a.segments) {
		if !at.Before(s.from) {
			return s.x + at.Sub(s.from).Seconds()*a.scale
		}
	}
	return a.left
}

const day = 24 * time.Hour

// steps are distances between ticks that people read easily.
var steps = []time.Duration{
	time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 5 * time.Minute, 10 * time.Minute, 30 * time.Minute,
	time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, 7 * day, 28 * day,
}

func (a axis) step() time.Duration {
	for _, step := range steps {
		if step.Seconds()*a.scale >= tickDistance {
			return step
		}
	}
	return 364 * day
}

// ticks returns the round times in each segment, or the segment's beginning if the segment is too short for them.
func (a axis) ticks(zone *time.Location) []time.Time {
	var ticks []time.Time
	step := a.step()
	for _, s := range a.segments {
		if s.to.Sub(s.from) < step {
			ticks = append(ticks, s.from.In(zone))
			continue
		}
		_, seconds := s.from.In(zone).Zone()
		offset := time.Duration(seconds) * time.Second // Truncate rounds in UTC.
		for at := s.from.In(zone).Add(offset + step - 1).Truncate(step).Add(-offset); !at.After(s.to); at = at.Add(step) {
			ticks = append(ticks, at)
		}
	}
	return ticks
}

// drawTicks labels the axis, with the date wherever it changes. It skips a label that would touch the label before it.
func (a axis) drawTicks(d *picture.Drawing, bottom float64, zone *time.Location) {
	var (
		taken float64
		date  string
	)
	for _, at := range a.ticks(zone) {
		x := a.x(at)
		label := at.Format("15:04")
		half := 21.5
		if step := a.step(); step < time.Minute && at.Second() != 0 && at.Truncate(step).Equal(at) {
			label = at.Format(time.TimeOnly)
			half = 29
		}
		if x-half < taken {
			continue
		}
		taken = x + half
		d.Line(x, top-8, x, bottom, "")
		d.Text(x, top-14, "muted mid", label)
		if next := at.Format("Jan 2"); next != date {
			date = next
			d.Text(x, top-29, "mid", date)
		}
	}
}

// drawBreaks cuts through the lanes, and writes below each cut how much time it leaves out.
func (a axis) drawBreaks(d *picture.Drawing, bottom float64) {
	for i, s := range a.segments[1:] {
		x := s.x - padding - breakWidth/2
		d.AxisBreak(x, top-8, bottom)
		d.Text(x, bottom+15, "muted mid", duration.ShortHumanDuration(s.from.Sub(a.segments[i].to)))
	}
}
