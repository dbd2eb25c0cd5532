package main

import "github.com/kick-dev/kick/internal/kubectl/picture"

// step is a box in the diagram of the flow from a change to a restart.
type step struct {
	// class is the colour that the timeline has for the same thing.
	class, title string
	lines        []string
	// otherwise is what happens if the flow stops at this step.
	otherwise []string
}

var steps = []step{
	{"change", "A change", []string{"The content of a", "Secret or ConfigMap", "changes."}, []string{"Only labels changed:", "no restart"}},
	{
		"change", "Stale Pods", []string{"KICK finds the", "workloads whose Pods", "have the old value."},
		[]string{"Pods are up to date:", "no restart"},
	},
	{
		"wait", "Safety checks", []string{"Windows and freezes", "Argo CD, Flux, Helm", "PDBs and canaries"},
		[]string{"Blocked: KICK waits", "and reports why"},
	},
	{
		"roll", "One restart", []string{"KICK sets restartedAt,", "and the controller", "replaces the Pods."},
		[]string{"Stuck: the restart fails,", "and KICK reports why"},
	},
	{"good", "Done", []string{"The old Pods are gone,", "and the new Pods", "have the new value."}, nil},
}

// Measures of the drawing. It fits the column of a README without shrinking much.
const (
	edge, top, gap      = 16.0, 42.0, 22.0
	boxWidth, boxHeight = 154.0, 100.0
	line                = 17.0
)

func flowDiagram() *picture.Drawing {
	const below = top + boxHeight
	width := 2*edge + float64(len(steps))*(boxWidth+gap) - gap
	d := picture.New(int(width), int(below+72), "From a change to a restart")
	for i, s := range steps {
		x := edge + float64(i)*(boxWidth+gap)
		middle := x + boxWidth/2
		if i > 0 {
			d.Arrow(x-gap+3, top+boxHeight/2, x-3, top+boxHeight/2)
		}
		d.Bar(picture.Box{X: x, Y: top, Width: boxWidth, Height: boxHeight}, "plain", "")
		d.Bar(picture.Box{X: x, Y: top, Width: boxWidth, Height: 4}, s.class, "")
		d.Text(middle, top+28, "title mid", s.title)
		for j, text := range s.lines {
			d.Text(middle, top+50+float64(j)*line, "mid", text)
		}
		if s.otherwise != nil {
			d.Arrow(middle, below+3, middle, below+21)
		}
		for j, text := range s.otherwise {
			d.Text(middle, below+39+float64(j)*line, "muted mid", text)
		}
	}
	return d
}
