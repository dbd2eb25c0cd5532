package explain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Input is the material of a report. Its facts should include the live workload, its revision, its Pods and the concurrency limits.
type Input struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Name      string
	Now       time.Time
	Settings  request.Settings
	// Request of the workload, nil for none.
	Request *v1alpha1.KickRequest
	Facts   assess.Facts
	// Standings holds the sources that need an explanation. All others count.
	Standings map[deps.Source]SourceState
	// Unseen lists what the plugin could not read.
	Unseen []string
	// Warnings name the annotations of the workload that have no effect.
	Warnings []string
	// Blind is true if the change times could not be read at all, so that nothing can be decided.
	Blind bool
	// Guessed is true if the user may not read some source. It is then unknown whether the source exists and KICK has read it.
	Guessed bool
}

// Status is that of the request, nil without one.
func (in Input) Status() *v1alpha1.KickRequestStatus {
	if in.Request == nil {
		return nil
	}
	return &in.Request.Status
}

// LeftOut lists the sources of the workload whose changes do not count.
func (in Input) LeftOut() (sources []deps.Source) {
	for _, reference := range in.Facts.References {
		if standing := in.Standings[reference.Source].Standing; standing == Ignored || standing == NotCovered {
			sources = append(sources, reference.Source)
		}
	}
	return sources
}

// SourceState is the standing of a source with its reason.
type SourceState struct {
	Standing Standing
	Detail   string
	// GeneratedBy names the owner of the workload that controls the source, if any.
	GeneratedBy string
}

// Of makes the report.
func Of(in Input) Report {
	r := Report{
		Namespace: in.Namespace, Workload: strings.ToLower(string(in.Kind)) + "/" + in.Name, Now: in.Now, Unseen: in.Unseen,
		Policies: in.Facts.Scope.Names(), Force: ForceOf(in.Facts.Scope),
		Rollout: rolloutOf(in.Facts.Evidence.Rollout.Concerning(in.Facts.Evidence.Revision)),
		Sources: sourcesOf(in), Warnings: in.Warnings,
	}
	if !in.Facts.Scope.Managed() {
		r.Policies = nil
	}
	if in.Request != nil {
		r.Request, r.History = requestOf(in.Request), in.Request.Status.History
	}
	if !in.Facts.Scope.Managed() && in.Request == nil {
		r.Verdict = Verdict{Undecided, "not judged: no policy selects the workload"}
		r.Decision = Decision{Action: ActionNothing, Message: "no KickPolicy of the namespace selects the workload"}
		return r
	}
	explanation := request.Explain(in.Status(), in.Facts, in.Settings, in.Now)
	r.Evidence = evidenceOf(explanation.Proofs)
	if latest := explanation.Changes.Latest(); !latest.IsZero() {
		r.LatestChange = &latest
	}
	r.Verdict = verdictOf(in, explanation.Review)
	r.FirstSight = explanation.OnFirstSights()
	for _, source := range slices.Concat(explanation.Unfollowed, explanation.Standard) {
		detail := "only the Pods name it; to follow it, annotate the workload with " + deps.ExtraSources + ": " + declaring(in, source)
		r.Sources = append(r.Sources, Source{Name: source.String(), Standing: NotCovered, Detail: detail})
	}
	r.Gate = linksOf(in, explanation)
	r.Decision = decisionOf(in, explanation)
	return r
}

// ForceOf says whether the policies in scope are Acting, DryRun or Suspended. It is empty for an unmanaged workload.
func ForceOf(scope policy.Scope) string {
	switch {
	case !scope.Managed():
		return ""
	case scope.Suspended():
		return "Suspended"
	case scope.DryRun():
		return "DryRun"
	default:
		return "Acting"
	}
}

func requestOf(object *v1alpha1.KickRequest) *Request {
	phase, ready := cmp.Or(object.Status.Phase, v1alpha1.PhasePending), object.Status.Ready()
	return &Request{Name: object.Name, Phase: string(phase), Reason: ready.Reason, Message: ready.Message}
}

func rolloutOf(state rollout.State) string {
	switch {
	case state.Paused:
		return "paused"
	case state.Complete && state.Partial:
		return "complete, except for Pods that a partition keeps on an older template"
	case state.Complete:
		return "complete"
	case state.Failed:
		return "failed: " + state.Message
	default:
		return "in progress: " + state.Message
	}
}

func sourcesOf(in Input) []Source {
	var sources []Source
	for _, reference := range in.Facts.References {
		source := Source{
			Name: reference.String(), Standing: Counts, ReadBy: readBy(reference), Writers: in.Facts.Writers[reference.Source],
		}
		if stand, odd := in.Standings[reference.Source]; odd {
			source.Standing, source.Detail, source.GeneratedBy = stand.Standing, stand.Detail, stand.GeneratedBy
		}
		if at, known := in.Facts.Changes[reference.Source]; known {
			source.ChangedAt = &at
		}
		source.Keys = slices.Sorted(maps.Keys(in.Facts.Keys[reference.Source]))
		sources = append(sources, source)
	}
	if manual := in.Facts.Manual; manual != nil {
		at := manual.RequestedAt.Time
		detail := cmp.Or(manual.Reason, "no reason given")
		if manual.Override {
			detail += "; past windows and GitOps"
		}
		sources = append(sources, Source{
			Name: "Manual/" + manual.RequestedBy, Standing: Counts, ChangedAt: &at, Detail: detail, ReadBy: []string{"every container"},
		})
	}
	return sources
}

func readBy(reference deps.Reference) []string {
	var readers []string
	for _, reader := range reference.Readers {
		readers = append(readers, cmp.Or(reader.Container, "every container")+" ("+channels[reader.Channel]+")")
	}
	return readers
}

var channels = map[deps.Channel]string{deps.Environment: "env", deps.Volume: "volume", deps.Unspecified: "annotation"}

// declaring is the value of the annotation that declares one more source.
func declaring(in Input, source deps.Source) string {
	var entries []string
	for _, reference := range in.Facts.References {
		if reference.Origin == deps.Declared {
			entries = append(entries, reference.Entry())
		}
	}
	return strings.Join(append(entries, source.Entry()), ", ")
}

func evidenceOf(lines []freshness.Line) []Evidence {
	var evidence []Evidence
	for _, line := range lines {
		evidence = append(evidence, Evidence{
			Source: line.String(), ChangedAt: line.ChangedAt, Proof: line.Proof, Text: proofText(line), Lines: readingLines(line),
		})
	}
	return evidence
}

func proofText(line freshness.Line) string {
	switch line.Proof {
	case freshness.ByStamp:
		return "carried: KICK issued the present restartedAt for the state up to " + stamp(line.Bound)
	case freshness.ByRevision:
		return "carried: the revision that all Pods have is no older; it was made at " + stamp(line.Bound)
	case freshness.ByEviction:
		return "carried: no Pod is older than spec.restartAt, which is " + stamp(line.Bound)
	case freshness.ByTrust:
		return "taken as carried: the policies have adoption: Trust, and KICK met the workload or the source later"
	case freshness.ByPods:
		if line.Kind == v1alpha1.SecretProviderClass {
			return "carried: no Pod's status shows a rotation since its containers started"
		}
		if len(line.Readings) == 0 {
			return "carried: no Pod reads it"
		}
		return "carried: no Pod that reads it can have older content"
	default:
		if len(line.Readings) == 0 {
			return "not proved: the Pods were not looked at"
		}
		return "not proved: a Pod is older than the change"
	}
}

var grounds = map[freshness.Ground]string{
	freshness.Older:       "before the change",
	freshness.Younger:     "no earlier than the change",
	freshness.Awaited:     "and could not start without this content",
	freshness.Undisturbed: "with this content, and has run since before the content left",
}

func readingLines(line freshness.Line) []string {
	var lines []string
	for _, reading := range line.Readings {
		did, at := "came to its node", reading.ArrivedAt
		if line.Kind == v1alpha1.Manual {
			did, at = "was created", reading.CreatedAt
		}
		text := fmt.Sprintf("Pod %s %s at %s, %s", reading.Pod, did, at.UTC().Format(time.RFC3339), grounds[reading.Ground])
		if reading.Ground == freshness.Unplaced {
			text = fmt.Sprintf("Pod %s has no node yet, so it has read nothing", reading.Pod)
		}
		lines = append(lines, text)
	}
	return lines
}

// verdictOf puts the review into words.
func verdictOf(in Input, review assess.Review) Verdict {
	const lacks = "some Pod does not provably carry the last change of a source it reads"
	switch older := len(review.Lacked) > 0; {
	case in.Blind:
		return Verdict{Undecided, "the change times of the sources cannot be read"}
	case !in.Facts.Scope.Managed():
		return Verdict{Undecided, "not judged: no policy selects the workload any more"}
	case older && !in.Facts.Evidence.PodsRead:
		return Verdict{Undecided, "the Pods cannot be seen"}
	case len(review.Proofs) == 0:
		return Verdict{Undecided, "no change of a source that counts is on record"}
	case older && !review.Rollout.Complete:
		return Verdict{Stale, lacks + ", and the rollout is not complete"}
	case older && len(review.Brings) == 0:
		return Verdict{Stale, "Pods that the partition keeps on an older template run without the last change, " +
			"and a restart does not reach them"}
	case older:
		return Verdict{Stale, lacks}
	default:
		return carriedVerdict(in, review)
	}
}

// carriedVerdict is the verdict where no staying Pod is older than a change.
func carriedVerdict(in Input, review assess.Review) Verdict {
	const staying = "all Pods that stay carry the last change of each source they read, and "
	switch {
	case len(review.Leaving.Pods) > 0:
		return Verdict{Stale, staying + "old ones are still shutting down: " + strings.Join(review.Leaving.Pods, ", ")}
	case len(review.Except.Overdue) > 0:
		return Verdict{Stale, staying + "it is not known whether old ones still run: " + strings.Join(review.Except.Overdue, ", ")}
	case len(review.Changes) == 0:
		return Verdict{Fresh, review.Sentence()}
	case review.Except.Any():
		return Verdict{Undecided, review.Sentence()}
	case toRead(in) != "":
		return Verdict{Undecided, "every change that KICK has read is carried, and " + toRead(in)}
	case len(review.Brings) > 0:
		return Verdict{Undecided, "no Pod lacks a change, but one came after the template of a rollout that is not complete"}
	case len(review.Except.Unready) > 0:
		return Verdict{Fresh, review.Sentence()}
	case len(review.Assumed) > 0:
		return Verdict{Fresh, "some changes are taken as carried because of adoption: Trust, and every running Pod carries the others"}
	case len(review.Unfollowed)+len(in.LeftOut()) > 0:
		return Verdict{Fresh, "every running Pod carries the last change of each source that KICK follows"}
	default:
		return Verdict{Fresh, "every running Pod carries the last change of each source it reads"}
	}
}

func decisionOf(in Input, explanation request.Explanation) Decision {
	if explanation.Lends() {
		return Decision{Action: ActionNothing, Reason: v1alpha1.ReasonTemplateOnly, Message: explanation.Sentence()}
	}
	if in.Blind {
		return Decision{Action: ActionUnknown, Message: "the decision depends on the ledger" + quoteRequest(in.Request)}
	}
	if in.Request == nil && explanation.Situation == assess.AtRest {
		return withoutRequest(in)
	}
	step := explanation.Step
	if step.Need != assess.NeedNothing {
		return Decision{Action: ActionUnknown, Message: "the decision depends on objects that could not be read" + quoteRequest(in.Request)}
	}
	ready := step.Status.Ready()
	decision := Decision{Action: ActionWait, Phase: string(step.Status.Phase), Reason: ready.Reason, Message: ready.Message}
	switch {
	case step.Stamp != "" && in.Guessed:
		return Decision{Action: ActionUnknown, Message: "a restart seems due, but you may not check whether every required source exists" +
			quoteRequest(in.Request)}
	case step.Stamp != "":
		decision.Action = ActionRestart
	case toRead(in) != "" && provisional(step.Status.Phase, decision.Reason):
		return Decision{Action: ActionWait, Message: toRead(in)}
	case step.Status.Phase.Terminal():
		decision.Action = ActionNothing
	case decision.Reason == v1alpha1.ReasonRollingOut:
		decision.Action = ActionFollow
	}
	if !step.RecheckAt.IsZero() && decision.Action != ActionNothing {
		decision.RecheckAt = &step.RecheckAt
	}
	return decision
}

// withoutRequest is the decision for a workload that needs no request.
func withoutRequest(in Input) Decision {
	switch {
	case toRead(in) != "":
		return Decision{Action: ActionWait, Message: toRead(in)}
	case !in.Facts.Evidence.Rollout.Complete:
		return Decision{Action: ActionNothing, Message: "a change leads to a request; Pods are judged when the rollout is complete"}
	default:
		return Decision{Action: ActionNothing, Message: "there is no request, and none is needed; the next change leads to one"}
	}
}

// provisional reports whether reading a source may change this state: the request may reopen, or a missing key may appear.
func provisional(phase v1alpha1.Phase, reason string) bool {
	return phase.Terminal() || reason == v1alpha1.ReasonMissingSource
}

// toRead names the sources that KICK has to read before its decision is final, empty for none.
func toRead(in Input) string {
	if len(in.Facts.Unread) > 0 {
		return "KICK is about to read " + strings.Join(in.Facts.Unread, ", ")
	}
	for _, reference := range in.Facts.References {
		// Without the ledger, no source has this standing.
		if in.Standings[reference.Source].Standing == Unobserved {
			return fmt.Sprintf("KICK has yet to read the %s %s for the first time", reference.Kind, reference.Name)
		}
	}
	return ""
}

// quoteRequest quotes the status of the request.
func quoteRequest(object *v1alpha1.KickRequest) string {
	if object == nil {
		return ""
	}
	said := requestOf(object)
	return fmt.Sprintf("; the request shows %s, %s: %s", said.Phase, said.Reason, said.Message)
}

func stamp(at time.Time) string { return at.UTC().Format("2006-01-02T15:04:05.000000Z07:00") }
