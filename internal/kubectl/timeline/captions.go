package timeline

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/kick-dev/kick/internal/kubectl/picture"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

const (
	captionHeight    = 15.0
	captionCharWidth = 7.3
	maxCaptionLength = 60
	// maxCaptionLines limits the lines on each side of a lane. An item whose caption does not fit still has its tooltip.
	maxCaptionLines = 3
	// The captions above a lane leave space for the marks of restarts.
	offsetAbove, offsetBelow = -24.0, 17.0
	// markWidth is the distance within which the marks of changes cover each other.
	markWidth = 10.0
)

// caption is a short text that explains a mark or a bar.
type caption struct {
	text string
	// x is the position of the item, and left is where the text begins.
	x, left float64
	// line counts from the lane outwards.
	line int
}

// captionsAbove names the changes of a lane. Changes at the same place share a caption.
func (l Lane) captionsAbove(a axis) []caption {
	var (
		captions []caption
		names    []string
	)
	for _, item := range l.Items {
		if item.Kind != Change {
			continue
		}
		x := a.x(item.From)
		if len(captions) == 0 || x-captions[len(captions)-1].x > markWidth {
			captions = append(captions, caption{text: item.caption, x: x})
			names = nil
		}
		if !slices.Contains(names, item.caption) {
			names = append(names, item.caption)
		}
		if len(names) > 1 {
			captions[len(captions)-1].text = fmt.Sprintf("%s and %d more", names[0], len(names)-1)
		}
	}
	return arrange(captions, a)
}

// captionsBelow gives the reasons of a lane's waits and failures, and names its restart as a canary and the soak.
func (l Lane) captionsBelow(a axis) []caption {
	var captions []caption
	for _, item := range l.Items {
		label := item.caption
		if item.Kind == Wait || item.Kind == Failed {
			label = item.reason
		}
		if label != "" && item.Kind != Change {
			captions = append(captions, caption{text: label, x: a.x(item.From)})
		}
		if start, soaked := l.soakStart(item); soaked {
			captions = append(captions, caption{text: "soak " + text.Duration(l.soak), x: a.x(start)})
		}
	}
	return arrange(captions, a)
}

// arrange puts each caption on the first line that has space for it.
func arrange(captions []caption, a axis) (placed []caption) {
	const gap = 6
	slices.SortStableFunc(captions, func(a, b caption) int { return cmp.Compare(a.x, b.x) })
	var ends [maxCaptionLines]float64
	for _, c := range captions {
		c.text = picture.Shorten(c.text, maxCaptionLength)
		width := captionCharWidth * float64(utf8.RuneCountInString(c.text))
		c.left = min(c.x+gap/2, a.left+a.width+right-width)
		c.line = slices.IndexFunc(ends[:], func(end float64) bool { return end <= c.left })
		if c.line >= 0 {
			ends[c.line] = c.left + width + gap
			placed = append(placed, c)
		}
	}
	return placed
}

// heightOf is the space that captions need. An empty side of a lane keeps one line.
func heightOf(captions []caption) float64 {
	lines := 1
	for _, c := range captions {
		lines = max(lines, c.line+1)
	}
	return float64(lines) * captionHeight
}

// drawCaptions writes captions beside the lane at y, each with a line to its item. The first line is at y+offset.
func drawCaptions(d *picture.Drawing, captions []caption, y, offset float64) {
	direction := math.Copysign(1, offset)
	middle := func(c caption) float64 { return y + offset + direction*float64(c.line)*captionHeight }
	for _, c := range captions {
		d.Line(c.x, y+direction*7, c.x, middle(c)+direction*5, "leader")
	}
	for _, c := range captions {
		d.Text(c.left, middle(c)+4, "caption", c.text)
	}
}
