package calendar

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/kubectl/picture"
)

// timesMinutes is the width of a text such as 02:00–04:00 with its margins, in minutes of the drawing.
const timesMinutes = 170

// times says when a bar begins and ends.
func (b Bar) times() string {
	return fmt.Sprintf("%02d:%02d–%02d:%02d", b.From/60, b.From%60, b.To/60, b.To%60)
}

// gaps returns the parts of a day that no bar covers.
func gaps(bars []Bar) (free []Bar) {
	from := 0
	for _, bar := range slices.SortedFunc(slices.Values(bars), func(a, b Bar) int { return cmp.Compare(a.From, b.From) }) {
		if bar.From > from {
			free = append(free, Bar{From: from, To: bar.From})
		}
		from = max(from, bar.To)
	}
	if from < minutesPerDay {
		free = append(free, Bar{From: from, To: minutesPerDay})
	}
	return free
}

// drawTimes writes the times of each opening inside its bar, after it or before it. A bar without space for them still has its tooltip.
func (d Day) drawTimes(drawing *picture.Drawing, y float64) {
	const margin = 5
	free := gaps(slices.Concat(d.Open, d.Frozen))
	written := 0 // The minute at which the last text ends.
	for _, bar := range d.Open {
		after := slices.ContainsFunc(free, func(gap Bar) bool { return gap.From == bar.To && gap.To-gap.From >= timesMinutes })
		before := slices.ContainsFunc(free, func(gap Bar) bool {
			return gap.To == bar.From && gap.To-max(gap.From, written) >= timesMinutes
		})
		switch {
		case bar.To-max(bar.From, written) >= timesMinutes:
			drawing.Text(minuteX(max(bar.From, written))+margin, y, "inside", bar.times())
			written = max(bar.From, written) + timesMinutes
		case after && written <= bar.To:
			drawing.Text(minuteX(bar.To)+margin, y, "", bar.times())
			written = bar.To + timesMinutes
		case before:
			drawing.Text(minuteX(bar.From)-margin, y, "end", bar.times())
		}
	}
}

// drawnNote is the text beside a day in the drawing. It has the times of a freeze that covers a part of the day.
func (d Day) drawnNote() string {
	if len(d.Frozen) == 1 && !d.ClockChange && len(gaps(d.Frozen)) > 0 {
		return "frozen " + d.Frozen[0].times()
	}
	return d.note()
}
