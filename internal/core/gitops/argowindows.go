package gitops

import (
	"fmt"
	"slices"
	"time"

	"github.com/gobwas/glob"
	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/zones"
)

// The kinds of sync windows. Any other value is neither and has no effect.
const (
	windowAllow = "allow"
	windowDeny  = "deny"
)

// maxWindowSteps bounds the search for an opening.
const maxWindowSteps = 2000

// SyncWindow is a sync window of an AppProject as it is stored.
type SyncWindow struct {
	Kind     string `json:"kind"`
	Schedule string `json:"schedule"`
	Duration string `json:"duration"`
	TimeZone string `json:"timeZone"`
	// Applications, Namespaces and Clusters are globs that select where the window applies.
	Applications []string `json:"applications"`
	Namespaces   []string `json:"namespaces"`
	Clusters     []string `json:"clusters"`
	// AndOperator requires all these lists to match. Without it, one list is enough.
	AndOperator bool `json:"andOperator"`
	// ManualSync lets manual syncs bypass the window.
	ManualSync bool `json:"manualSync"`
}

// CheckWindows blocks while the sync windows of the Application's project do not permit a sync. A manual restart counts as a manual sync,
// and any other restart as an automated sync.
func (a argoOwner) CheckWindows(now time.Time, manual bool) (closed *Block) {
	plane := a.argo.ControlPlanes[a.ControllerNamespace]
	project, known := plane.Projects[a.ProjectName()]
	name := fmt.Sprintf("AppProject %s/%s", a.ControllerNamespace, a.ProjectName())
	defer func() {
		// Argo CD's parser panics on some schedules that its CRD admits.
		if cause := recover(); cause != nil {
			closed = newBlock(requeststatus.ConfigurationError, fmt.Sprintf(
				"a schedule of %s, or of a project that it inherits from, cannot be parsed for %s: %v", name, a, cause))
		}
	}()
	switch {
	case !known && len(a.argo.WatchedNamespaces) > 0:
		return newBlock(requeststatus.ProjectUnknown, fmt.Sprintf("%s of %s is %s", name, a, a.argo.describeNotFound()))
	case !known:
		return newBlock(requeststatus.ProjectUnknown, fmt.Sprintf("%s of %s does not exist", name, a))
	case !project.permits(a.Namespace, a.ControllerNamespace):
		return newBlock(requeststatus.ProjectUnknown, fmt.Sprintf("%s does not allow %s: add the Application's namespace to the project's "+
			"sourceNamespaces", name, a))
	}
	return plane.evaluate(&project, a.Application, now, manual)
}

// evaluate checks the windows that match the Application, in its project and in inherited projects.
func (p *ControlPlane) evaluate(project *Project, a *Application, now time.Time, manual bool) *Block {
	var matching []window
	for _, source := range append([]Project{*project}, p.inheritedProjects(project)...) {
		for _, written := range source.Windows {
			if err := written.checkGlobs(); err != nil {
				return unparsable(a, source.Name, err)
			}
			if !written.matches(a) {
				continue
			}
			parsed, err := written.parse()
			if err != nil {
				return unparsable(a, source.Name, err)
			}
			matching = append(matching, parsed)
		}
	}
	if canSync(matching, now, manual) {
		return nil
	}
	closed := newBlock(requeststatus.OutsideSchedule, fmt.Sprintf("the sync windows of AppProject %s/%s are closed for %s",
		a.ControllerNamespace, project.Name, a))
	closed.OpensAt, closed.RecheckAt = nextOpening(matching, now, manual)
	switch {
	case !closed.OpensAt.IsZero():
		closed.Message += ", until " + closed.OpensAt.Format(time.RFC3339)
	case closed.RecheckAt.IsZero():
		closed.Message += ", and do not open within a year"
	}
	return closed
}

func unparsable(a *Application, project string, err error) *Block {
	return newBlock(requeststatus.ConfigurationError, fmt.Sprintf("a sync window of AppProject %s/%s cannot be parsed: %s",
		a.ControllerNamespace, project, textutil.OnePart(err.Error())))
}

// inheritedProjects returns the global projects whose selectors match the labels of the project. Like Argo CD, it stops at an
// invalid selector, and at a matching entry whose project does not exist (argoproj/argo-cd, util/argo/argo.go).
func (p *ControlPlane) inheritedProjects(project *Project) []Project {
	var globals []Project
	for _, global := range p.GlobalProjects {
		if global.Project == project.Name {
			continue
		}
		if global.Selector == nil {
			break
		}
		if !global.Selector.Matches(labels.Set(project.Labels)) {
			continue
		}
		source, known := p.Projects[global.Project]
		if !known {
			break
		}
		globals = append(globals, source)
	}
	return globals
}

// checkGlobs refuses an invalid glob, because the versions of Argo CD disagree on where its window applies: for some, "{shop,web"
// matches shop, and for others it matches nothing.
func (w *SyncWindow) checkGlobs() error {
	for _, pattern := range slices.Concat(w.Applications, w.Clusters, w.Namespaces) {
		if _, err := glob.Compile(pattern); err != nil {
			return fmt.Errorf("glob %q: %w", pattern, err)
		}
	}
	return nil
}

// matches reports whether a window applies to the Application: to its name, to the name or URL of its cluster as the spec
// has it, or to its destination namespace.
func (w *SyncWindow) matches(a *Application) bool {
	clusters := slices.DeleteFunc([]string{a.Destination.Name, a.Destination.Server}, func(text string) bool { return text == "" })
	some := false
	every := true
	for _, list := range []struct{ patterns, texts []string }{
		{w.Applications, []string{a.Name}},
		{w.Clusters, clusters},
		{w.Namespaces, []string{a.Destination.Namespace}},
	} {
		matched := slices.ContainsFunc(list.patterns, func(pattern string) bool {
			return slices.ContainsFunc(list.texts, func(text string) bool { return matches(pattern, text) })
		})
		some = some || matched
		if !matched && len(list.patterns) > 0 {
			every = false
		}
	}
	if !w.AndOperator {
		return some
	}
	return some && every
}

// window is a parsed sync window.
type window struct {
	kind     string
	starts   cron.Schedule
	duration time.Duration
	zone     *time.Location
	manual   bool
}

// windowParser is the parser of Argo CD.
var windowParser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// parse reads a window as Argo CD does. An unknown time zone means UTC.
func (w *SyncWindow) parse() (window, error) {
	starts, err := windowParser.Parse(w.Schedule)
	if err != nil {
		return window{}, fmt.Errorf("schedule %q: %w", w.Schedule, err)
	}
	duration, err := time.ParseDuration(w.Duration)
	if err != nil {
		return window{}, fmt.Errorf("duration %q: %w", w.Duration, err)
	}
	zone := zones.Find(w.TimeZone)
	if zone == nil || zone.String() != w.TimeZone { // Argo CD knows only the exact name.
		zone = time.UTC
	}
	return window{kind: w.Kind, starts: starts, duration: duration, zone: zone, manual: w.ManualSync}, nil
}

// wallClock returns the local time of the window's zone, labelled as UTC. Like Argo CD, it applies the current offset to past and future
// starts too, which differs from the calendar around a daylight saving change.
func (w window) wallClock(at time.Time) time.Time { return at.UTC().Add(w.offset(at)) }

func (w window) offset(at time.Time) time.Duration {
	_, seconds := at.In(w.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// activeAt reports whether the window started less than its duration ago. Both ends are excluded. As in Argo CD, a schedule
// that never fires is always active, because its next start is the zero time.
func (w window) activeAt(at time.Time) bool {
	wall := w.wallClock(at)
	return w.starts.Next(wall.Add(-w.duration)).Before(wall)
}

// canSync reports whether windows permit a sync: an active deny window forbids it, an active allow window permits it, and
// with neither it is permitted unless there is an allow window.
func canSync(windows []window, at time.Time, manual bool) bool {
	var denied, allowed, closed bool
	deniedManual := true
	closedManual := true
	for _, w := range windows {
		active := w.activeAt(at)
		switch {
		case w.kind == windowDeny && active:
			denied = true
			deniedManual = deniedManual && w.manual
		case w.kind == windowAllow && active:
			allowed = true
		case w.kind == windowAllow:
			closed = true
			closedManual = closedManual && w.manual
		}
	}
	switch {
	case denied:
		return manual && deniedManual
	case allowed || !closed:
		return true
	default:
		return manual && closedManual
	}
}

// nextOpening finds the next instant at which the windows permit a sync. Both times are zero if there is none. If the search
// runs out of steps, only recheckAt is set.
func nextOpening(windows []window, now time.Time, manual bool) (opensAt, recheckAt time.Time) {
	if soon := now.Add(time.Second); canSync(windows, soon, manual) {
		return soon, soon // A window that begins at this very instant is active after it.
	}
	at := now
	for range maxWindowSteps {
		edge := nextEdge(windows, at)
		if edge.IsZero() || edge.Sub(now) > schedule.Horizon {
			return time.Time{}, time.Time{}
		}
		// A window is active after its start and no longer at its end.
		for _, instant := range []time.Time{edge, edge.Add(time.Second)} {
			if canSync(windows, instant, manual) {
				return edge, instant
			}
		}
		at = edge.Add(time.Second)
	}
	return time.Time{}, at
}

// nextEdge is the first instant after the given one at which a window may begin or end.
func nextEdge(windows []window, after time.Time) time.Time {
	var next time.Time
	for _, w := range windows {
		for _, edge := range w.edges(after) {
			earliest := next.IsZero() || edge.Before(next)
			if edge.After(after) && earliest {
				next = edge.In(w.zone)
			}
		}
	}
	return next
}

// edges are the next start of the window, its current end, and the next daylight saving change, which moves both.
func (w window) edges(at time.Time) []time.Time {
	var edges []time.Time
	if _, change := at.In(w.zone).ZoneBounds(); !change.IsZero() {
		edges = append(edges, change)
	}
	wall := w.wallClock(at)
	offset := w.offset(at)
	next := w.starts.Next(wall)
	if next.IsZero() {
		return nil // The window is always active.
	}
	edges = append(edges, next.Add(-offset))
	if last := w.lastStart(wall); !last.IsZero() {
		edges = append(edges, last.Add(w.duration-offset))
	}
	return edges
}

// lastStart is the latest start that keeps the window active, the zero time if none does. It looks back further and
// further, since schedules are searched forwards only.
func (w window) lastStart(wall time.Time) time.Time {
	for back := min(time.Minute, w.duration); back > 0; back = min(2*back, w.duration) {
		var last time.Time
		for start := w.starts.Next(wall.Add(-back)); start.Before(wall); start = w.starts.Next(start) {
			last = start
		}
		if !last.IsZero() || back == w.duration {
			return last
		}
	}
	return time.Time{}
}
