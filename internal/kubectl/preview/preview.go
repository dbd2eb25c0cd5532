// Package preview describes what a policy would do, before it is stored.
package preview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Report about one policy in one namespace.
type Report struct {
	Namespace string `json:"namespace"`
	Policy    string `json:"policy"`
	// Cluster is true for a ClusterKickPolicy, and RestrictOnly if that policy has no discovery.
	Cluster      bool `json:"cluster,omitempty"`
	RestrictOnly bool `json:"onlyRestrains,omitempty"`
	// Continued is true if the report before this one is about the same policy.
	Continued bool `json:"-"`
	// Replaces is true if a policy of that name is stored.
	Replaces bool `json:"replaces"`
	// Mode is Acting, DryRun or Suspended.
	Mode     string   `json:"force"`
	Warnings []string `json:"warnings,omitempty"`
	Schedule Schedule `json:"schedule"`
	// Workloads that the policy would manage, nil with --offline.
	Workloads []Workload `json:"workloads,omitempty"`
	// Canaries say which workloads would restart first for each source that has several consumers in the namespace.
	Canaries []CanaryGroup `json:"canaries,omitempty"`
	// Copies are in the first report of a cluster policy, and are about all its namespaces.
	Copies []Copies `json:"copies,omitempty"`
	// Released are the workloads that the stored policy of that name manages and this policy would not.
	Released []string `json:"released,omitempty"`
	// Forbidden lists what the plugin could not read.
	Forbidden []string `json:"unseen,omitempty"`
	// Offline is true if the policy was validated without a cluster.
	Offline bool `json:"offline,omitempty"`
}

// Schedule says when a policy is open.
type Schedule struct {
	Windows int  `json:"windows"`
	Open    bool `json:"open"`
	// Until is when the schedule closes, or opens; nil if not within 366 days.
	Until *time.Time `json:"until,omitempty"`
	// Dates describes each window with dates.
	Dates []string `json:"dates,omitempty"`
}

// Workload that a policy would manage.
type Workload struct {
	Name    string           `json:"name"`
	Sources []explain.Source `json:"sources,omitempty"`
	// OtherPolicies are the policies that select it, too.
	OtherPolicies []string       `json:"others,omitempty"`
	Result        explain.Result `json:"verdict"`
	// FirstRead is true if the result rests only on the timestamps that KICK finds at the first read of a source, and not on a change that
	// KICK has seen.
	FirstRead bool `json:"firstSight,omitempty"`
	// Decision is what KICK would do at once.
	Decision explain.Decision `json:"decision"`
	// Warning says what may keep its restart from completing.
	Warning string `json:"warning,omitempty"`
	// Advice is about its annotations and its sources.
	Advice []string `json:"advice,omitempty"`
	// SparedByKey is true if granularity: Key would spare it the restarts for keys that it does not read.
	SparedByKey bool `json:"-"`
}

// GeneratedSourceWarnings warns of the sources that cause restarts although an owner of the workload generates them.
func GeneratedSourceWarnings(sources []explain.Source) []string {
	var names []string
	owner := ""
	for _, source := range sources {
		if source.GeneratedBy != "" && causesRestarts(source) {
			names = append(names, source.DisplayName())
			owner = source.GeneratedBy
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("its owner %s generates %s, and may apply changes without KICK; if so, "+
		"set spec.discovery.generatedSources: Ignore",
		owner, textutil.JoinShort(names))}
}

// ScheduleOf says when a schedule is open.
func ScheduleOf(s schedule.Schedule, now time.Time) Schedule {
	result := Schedule{Windows: len(s.Windows()), Open: s.Open(now)}
	for _, w := range s.Windows() {
		if dates := w.DescribeDates(); dates != "" {
			result.Dates = append(result.Dates, string(w.Kind())+" "+dates)
		}
	}
	if result.Open {
		if at, closes := s.NextClosing(now, now.Add(schedule.Horizon)); closes {
			result.Until = &at
		}
	} else if opening := s.NextOpening(now); opening.Found {
		result.Until = &opening.At
	}
	return result
}

// WriteText writes the report as text.
func (r Report) WriteText(out io.Writer, now time.Time) error {
	w := text.NewWriter(out)
	if !r.Continued {
		r.writePolicy(w, now)
		r.writeCopies(w)
	}
	if !r.Offline {
		w.List("Not seen", r.Forbidden)
		r.writeWorkloads(w)
		r.writeCanaries(w)
	}
	return w.Err()
}

func (r Report) writePolicy(w *text.Writer, now time.Time) {
	summary := "is valid, and would be created"
	switch {
	case r.Offline:
		summary = "is valid"
	case r.Replaces:
		summary = "is valid, and would replace the existing policy"
	}
	if r.Cluster {
		w.Line("ClusterKickPolicy %s %s", r.Policy, summary)
	} else {
		w.Line("KickPolicy %s in namespace %s %s", r.Policy, r.Namespace, summary)
	}
	switch r.Mode {
	case "Suspended":
		w.Line("The policy is suspended: KICK records changes, but restarts wait.")
	case "DryRun":
		w.Line("The policy is in dry-run mode: KICK reports what it would restart, but restarts nothing.")
	}
	w.Line("Schedule: %s", r.Schedule.text(now))
	for _, dates := range r.Schedule.Dates {
		w.Line("  %s", dates)
	}
	for _, warning := range r.Warnings {
		w.Line("Warning: %s", warning)
	}
}

func (s Schedule) text(now time.Time) string {
	switch {
	case s.Windows == 0:
		return "always open, because the policy has no windows"
	case s.Open && s.Until == nil:
		return "open, and does not close within 366 days"
	case s.Open:
		return fmt.Sprintf("open now, closes %s (in %s)", s.Until.Format(time.RFC3339), duration.HumanDuration(s.Until.Sub(now)))
	case s.Until == nil:
		return "closed, and does not open within 366 days"
	default:
		return fmt.Sprintf("closed now, opens %s (in %s)", s.Until.Format(time.RFC3339), duration.HumanDuration(s.Until.Sub(now)))
	}
}

func (r Report) writeWorkloads(w *text.Writer) {
	verb := "manage"
	where := ""
	if r.RestrictOnly {
		verb = "restrict"
	}
	if r.Cluster && r.Namespace != "" {
		where = " in namespace " + r.Namespace
	}
	if len(r.Workloads) == 0 {
		w.Line("\nThe policy selects no existing workload%s.", where)
	} else {
		w.Line("\nWorkloads that the policy would %s%s: %d", verb, where, len(r.Workloads))
		w.Table(func(row func(cells ...string)) {
			row("  WORKLOAD", "PODS", "NEXT STEP", "OTHER POLICIES", "SOURCES THAT COUNT")
			for _, workload := range r.Workloads {
				row("  "+workload.Name, workload.podsColumn(), nextAction(workload.Decision), orNone(workload.OtherPolicies),
					formatSources(workload.Sources))
			}
		})
		r.writeExcludedKinds(w)
		r.writeSparedByKey(w)
	}
	for _, workload := range r.Workloads {
		if workload.Warning != "" {
			w.Line("Warning: %s: %s", workload.Name, workload.Warning)
		}
		for _, advice := range workload.Advice {
			w.Line("Warning: %s: %s", workload.Name, advice)
		}
	}
	for _, name := range r.Released {
		w.Line("No longer managed by this policy: %s", name)
	}
	if !r.RestrictOnly {
		r.writeRestarts(w)
	}
}

// writeExcludedKinds names the sources that the table lacks because of sourceKinds.
func (r Report) writeExcludedKinds(w *text.Writer) {
	var names []string
	for _, workload := range r.Workloads {
		for _, source := range workload.Sources {
			if source.KindExcluded {
				names = append(names, source.DisplayName())
			}
		}
	}
	slices.Sort(names)
	if len(names) > 0 {
		w.Line("Excluded by spec.discovery.sourceKinds: %s", textutil.JoinShort(slices.Compact(names)))
	}
}

// restartConditions begin the sentence about restarts for a policy that restarts nothing as it is.
var restartConditions = map[string]string{"DryRun": "Without spec.dryRun, ", "Suspended": "Without spec.suspend, "}

// writeRestarts counts the restarts that the policy would cause, and names the restarts that may be unnecessary.
func (r Report) writeRestarts(w *text.Writer) {
	stale := 0
	var firstRead []string
	for _, workload := range r.Workloads {
		if !workload.needsRestart() {
			continue
		}
		stale++
		if workload.FirstRead {
			firstRead = append(firstRead, workload.Name)
		}
	}
	if stale > 0 {
		w.Line("\n%sKICK would restart %s once, because the Pods may have old values of their Secrets or ConfigMaps.",
			restartConditions[r.Mode], textutil.Plural(stale, "workload", "workloads"))
	}
	if len(firstRead) > 0 {
		w.Line("For %s, KICK has not seen a change: the Pods are only older than the last write to a Secret or ConfigMap.",
			strings.Join(firstRead, ", "))
		w.Line("That write may have changed only a label. If you know that the Pods are up to date, set spec.adoption: Trust.")
	}
}

func (w *Workload) podsColumn() string {
	hasSource := slices.ContainsFunc(w.Sources, func(s explain.Source) bool { return !s.OfServiceAccount })
	if w.Result.Outcome == explain.Undecided && !hasSource {
		return "No sources"
	}
	return string(w.Result.Outcome)
}

// needsRestart reports whether the Pods are stale and no running rollout will refresh them.
func (w *Workload) needsRestart() bool {
	return w.Result.Outcome == explain.Stale && w.Decision.Action != explain.ActionNothing &&
		w.Decision.Phase != string(v1alpha1.PhaseWaitingForRollout)
}

func nextAction(decision explain.Decision) string {
	switch decision.Action {
	case explain.ActionRestart:
		return "restart"
	case explain.ActionWait, explain.ActionFollow:
		if decision.Reason == "" {
			return "wait"
		}
		return "wait: " + decision.Reason
	case explain.ActionUnknown:
		return "?"
	default:
		return "nothing"
	}
}

func formatSources(list []explain.Source) string {
	var names []string
	for _, source := range list {
		if sourceref.Parse(source.Name).Kind == v1alpha1.Manual {
			continue // A manual restart is not a source of the policy.
		}
		switch source.Status {
		case explain.Followed, explain.NewerVersionUnread, explain.NeverRead:
			names = append(names, source.DisplayName())
		case explain.Forbidden:
			names = append(names, source.DisplayName()+" (?)")
		case explain.Missing:
			names = append(names, source.DisplayName()+" (missing)")
		default: // The source causes no restarts.
		}
	}
	return orNone(names)
}

func orNone(names []string) string {
	return cmp.Or(strings.Join(names, ", "), "-")
}
