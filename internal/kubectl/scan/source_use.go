package scan

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/review"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// sourceUse is the use of one source by the Pods of one owner.
type sourceUse struct {
	owner     *owner
	reference sourceref.Reference
	history   *sourceHistory
	// changeResult is the result of the check. If KICK does not check the source, it is nil until the use is narrowed to one Pod.
	changeResult *freshness.ChangeResult
	// review is nil unless KICK restarts the owner for this source. trusted is true if adoption: Trust covers the last change.
	review  *review.Review
	trusted bool
	// named is true if the query names the source. The result then includes uncertainties that would be noise in a scan of all sources.
	named bool
	// keys are the only keys that count, empty for all.
	keys []string
}

// checkPod checks the keys that one Pod reads, unless KICK's check covers them. KICK checks only the keys of the template.
func (u sourceUse) checkPod(pod *freshness.Pod, refs []sourceref.Reference, stale bool) Result {
	u.reference = sourceref.Merge(refs)[0]
	name := u.reference.Source
	checked := u.changeResult != nil && !u.trusted
	otherKeys := u.reference.ReadsMoreThan(sourceref.Find(u.owner.references, name))
	covered := checked && !otherKeys
	decided := covered || stale
	narrowed := len(u.keys) > 0
	if narrowed { // The Pod may only lack a change of other keys.
		u.reference, _ = onlyKeys(u.reference, u.keys)
		decided = covered && !stale
	}
	if decided || u.history.metadata == nil {
		return u.result(pod, stale)
	}
	observed := facts.ObservedIn([]facts.SourceReadState{u.history.readState(u.owner, policy.Effective{}, u.reference)})
	changes := freshness.Changes{name: observed.Changes[name]}
	later := u.changeResult != nil && otherKeys && changes[name].Truncate(time.Second).After(u.changeResult.ChangedAt)
	if later || !checked || narrowed {
		evidence := freshness.Evidence{Creations: observed.Creations, SameContentPeriods: observed.SameContentPeriods}
		evidence.Pods = []freshness.Pod{*pod}
		u.changeResult = freshness.Check(evidence, changes).Of(changes)[0]
		u.trusted = u.trusted && !later
		stale = u.changeResult.StalePods()[pod.Name]
	}
	return u.result(pod, stale)
}

func (u *sourceUse) consumer() Consumer {
	consumer := Consumer{Owner: u.owner.String()}
	stale := u.changeResult.StalePods()
	for n := range u.owner.pods {
		pod := &u.owner.pods[n]
		refs := pod.RefsTo(u.reference.Source)
		if len(refs) == 0 {
			continue
		}
		result := Pod{Name: pod.Name, ScheduledAt: pod.ScheduledAt.UTC(), Terminating: pod.Terminating()}
		result.podIdentity = u.owner.identities[pod.Name]
		result.Crashing = pod.Crashing && !pod.Terminating()
		if _, reads := onlyKeys(sourceref.Merge(refs)[0], u.keys); len(u.keys) > 0 && !reads {
			result.unaffected = true
			result.Result = Result{State: UpToDate, Why: "the Pod reads none of the keys that you named"}
		} else {
			result.Result = u.checkPod(pod, refs, stale[pod.Name])
		}
		if key := u.history.removedKey(pod, refs); key != "" && !result.State.Stale() {
			result.Result = Result{State: Deleted, Why: "the Pod started with the key " + key + ", which no longer exists"}
		}
		consumer.Pods = append(consumer.Pods, result)
	}
	slices.SortFunc(consumer.Pods, func(a, b Pod) int { return cmp.Or(a.State.Compare(b.State), cmp.Compare(a.Name, b.Name)) })
	consumer.Result = consumer.Pods[0].Result
	return consumer
}

// result describes a Pod to the core, which has the rules.
func (u *sourceUse) result(pod *freshness.Pod, stale bool) Result {
	h := u.history
	use := review.PodUse{
		Pod: pod, Reference: u.reference, StaticRefs: u.owner.staticRefs[pod.Name], Stale: stale, Trusted: u.trusted,
		Strict: u.named || h.byValue, Missing: h.Missing, Recorded: h.record != nil, ImmutableRecreated: h.immutableRecreated,
		UnknownReason: h.unknownReason, AssumedReason: h.assumedReason,
	}
	if stale {
		use.ChangedAt = u.changeResult.ChangedAt
	}
	if result := u.changeResult; result != nil && result.Proof != freshness.ByRestart && h.foundAtFirstRead(result.ChangedAt) {
		use.UnorderedWrite = result.ChangedAt
	}
	knownOnlyByMetadata := h.metadata != nil && h.record == nil && u.review == nil
	if knownOnlyByMetadata && h.written.Equal(h.metadata.CreationTimestamp.Time) {
		use.UnchangedSince = h.written
	}
	return use.Result()
}

// onlyWritten reports whether the last change that counts for the owner is a write whose effect on the content KICK has not seen.
func (u *sourceUse) onlyWritten() bool {
	h := u.history
	if h.ChangedAt.IsZero() || !h.recorded() {
		return h.ChangedAt.IsZero() && !h.Missing
	}
	var effective policy.Effective
	if u.review != nil {
		effective = u.owner.effective
	}
	return h.readState(u.owner, effective, u.reference).FromFirstRead
}
