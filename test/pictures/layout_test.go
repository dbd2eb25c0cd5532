package pictures

import (
	"bytes"
	_ "embed"
	"fmt"
	"image/color"
	"image/png"
)

// measure holds the result of measure.js.
//
//go:embed measure.js
var measure string

// layout is where things are on a page.
type layout struct {
	// Width of the page, and of the window that it is looked at through.
	Width, Window float64
	// Smallest size of a text in the drawing, in pixels of the screen.
	Smallest float64
	Texts    []text
	Shapes   []box
	Canvas   box
}

// box is a rectangle, in the units of the drawing.
type box struct {
	X, Y, Width, Height float64
}

// text is a text in a drawing. Its contrast with the background lies between 1 and 21.
type text struct {
	Text     string
	Box      box
	Contrast float64
}

func (b box) inside(of box) bool {
	const margin = 1
	return b.X >= of.X-margin && b.Y >= of.Y-margin && b.X+b.Width <= of.X+of.Width+margin && b.Y+b.Height <= of.Y+of.Height+margin
}

// overlaps reports whether two rectangles have more in common than the empty margin that every text has.
func (b box) overlaps(c box) bool {
	const margin = 3
	return b.X+b.Width > c.X+margin && c.X+c.Width > b.X+margin && b.Y+b.Height > c.Y+margin && c.Y+c.Height > b.Y+margin
}

// readable is the contrast that WCAG 2 requires at level AA. small is the size limit for legible text.
const (
	readable = 4.5
	small    = 10
)

// defects lists the defects of a page.
func (r rendering) defects(as view) []string {
	var found []string
	add := func(format string, args ...any) { found = append(found, fmt.Sprintf(format, args...)) }
	for _, url := range r.requests {
		add("asks for %s", url)
	}
	for _, pageError := range r.pageErrors {
		add("complains: %s", pageError)
	}
	l := r.layout
	if l.Width > l.Window {
		add("is %.0f pixels wide in a window of %.0f", l.Width, l.Window)
	}
	if l.Canvas.Width < 100 || l.Canvas.Height < 50 || len(l.Texts) == 0 {
		add("is empty: a drawing of %.0f × %.0f with %d texts", l.Canvas.Width, l.Canvas.Height, len(l.Texts))
	}
	if l.Smallest < small {
		add("has text of %.1f pixels", l.Smallest)
	}
	for i, t := range l.Texts {
		if !t.Box.inside(l.Canvas) {
			add("cuts %q off", t.Text)
		}
		if t.Contrast < readable {
			add("shows %q with a contrast of %.1f", t.Text, t.Contrast)
		}
		for _, other := range l.Texts[i+1:] {
			if t.Box.overlaps(other.Box) {
				add("has %q over %q", t.Text, other.Text)
			}
		}
		for _, shape := range l.Shapes {
			if t.Box.overlaps(shape) && !t.Box.inside(shape) {
				add("has %q over the edge of a bar", t.Text)
			}
		}
	}
	return append(found, r.colorDefects(as)...)
}

// colorDefects checks the colours of the screenshot. The corner shows the background.
func (r rendering) colorDefects(as view) []string {
	picture, err := png.Decode(bytes.NewReader(r.screenshot))
	if err != nil {
		return []string{"gives no picture: " + err.Error()}
	}
	bounds := picture.Bounds()
	seen := map[color.Color]bool{}
	for y := bounds.Min.Y; y < bounds.Max.Y; y += 3 { // Enough to see what colours there are.
		for x := bounds.Min.X; x < bounds.Max.X; x += 3 {
			seen[picture.At(x, y)] = true
		}
	}
	var found []string
	if len(seen) < 8 {
		found = append(found, fmt.Sprintf("has %d colours", len(seen)))
	}
	grey := color.GrayModel.Convert(picture.At(bounds.Max.X-1, bounds.Max.Y-1)).(color.Gray).Y
	fitsScheme := grey >= 192
	if as.scheme == "dark" {
		fitsScheme = grey < 64
	}
	if !fitsScheme {
		found = append(found, fmt.Sprintf("has a background of brightness %d in %s", grey, as.scheme))
	}
	return found
}
