package picture

import (
	"fmt"
	"math"
	"strings"
)

// Cut draws a jagged vertical gap over everything that is drawn so far.
func (d *Drawing) Cut(x, top, bottom float64) {
	teeth := math.Ceil((bottom - top) / 16)
	slope := (bottom - top) / teeth / 2
	path := fmt.Sprintf("M%.1f %.1f", x-2, top) + strings.Repeat(fmt.Sprintf(" l4 %.2f l-4 %.2f", slope, slope), int(teeth))
	// The narrower stroke leaves only the edges of the wider stroke.
	for _, stroke := range []string{"var(--muted); stroke-width: 6", "var(--back); stroke-width: 4.5"} {
		fmt.Fprintf(&d.body, "<path d=\"%s\" style=\"fill: none; stroke: %s\"/>\n", path, stroke)
	}
}
