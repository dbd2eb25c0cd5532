// Package podreport contains what KICK reports about the Pods: the message that ends a request, and the results that explain, scan and
// wait print for each workload and Pod. It puts an assessment into words and evidence, and decides nothing about restarts.
package podreport

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Report is an assessment with all details and its evidence. Its Due describes the next restart even where a rollout has to end first.
type Report struct {
	assess.Assessment
	// ChangeResults holds the result for each change, newest first.
	ChangeResults freshness.ChangeResults
	// Assumed are the sources whose change adoption trusts, and that have no proof.
	Assumed []sourceref.Source
	// PodOnlySources are the sources that only Pods name, such as those of a volume that a mesh injects.
	PodOnlySources []sourceref.Source
	// ServiceAccountSources are the sources that clusters add to every Pod. They are not among PodOnlySources, and weaken no result.
	ServiceAccountSources []sourceref.Source

	facts         *assess.Facts
	awaitsNewPods bool
	// nextRestart are the changes that the next restart would deliver.
	nextRestart freshness.ChangeResults
}

// Of assesses a workload for a report. The arguments are those of assess.Of, but the facts need the snapshot even of an idle workload.
func Of(status *v1alpha1.KickRequestStatus, facts *assess.Facts, now time.Time) Report {
	return From(assess.Of(status, facts, now), status, facts, now)
}

// From reports on an assessment that was made from the other arguments.
func From(a assess.Assessment, status *v1alpha1.KickRequestStatus, facts *assess.Facts, now time.Time) Report {
	r := Report{facts: facts}
	r.Assessment, r.nextRestart = a.WithAllDetails(status, facts, now)
	if a.TemplateUsedElsewhere {
		return r
	}
	r.awaitsNewPods = facts.Rollout.OnDelete && len(a.Readiness.Counting) > 0
	r.ChangeResults = a.RequiredResults()
	trusted := a.Results.Of(a.Adoption.Trusted)
	r.Assumed = trusted.Unproven().Changes().NewestFirst()
	for _, result := range trusted {
		byTrust := &freshness.ChangeResult{Source: result.Source, ChangedAt: result.ChangedAt, Proof: freshness.ByTrust}
		r.ChangeResults = append(r.ChangeResults, byTrust)
	}
	for _, source := range onlyInPods(facts) {
		if IsServiceAccountSource(source) {
			r.ServiceAccountSources = append(r.ServiceAccountSources, source)
		} else {
			r.PodOnlySources = append(r.PodOnlySources, source)
		}
	}
	return r
}

// Rollout is what the workload's status reports.
func (r Report) Rollout() rollout.State { return r.facts.Rollout }

// RolloutFinished is RolloutDone, but includes the new Pods of an OnDelete workload, whose status does not wait for them, and the
// soak time of a canary, whose Pods may yet crash on the change.
func (r Report) RolloutFinished() bool { return r.RolloutDone && !r.awaitsNewPods && !r.Soak.Pending() }

// OnlyAwaitsFailingPods reports whether KICK's restart has reached every Pod, and some Pods are failing while others are ready. Only the
// user can know whether the change is the cause.
func (r Report) OnlyAwaitsFailingPods() bool {
	return r.Stamp == assess.OnTemplate && len(r.StaleChanges()) == 0 && r.Readiness.AnyReady() && r.Readiness.Counting.AnyFailing()
}

// Message is the Message of the assessment.
func (r Report) Message() string { return Message(&r.Assessment, r.facts) }

// Routine reports whether the Message has no exception and no remark, such as a Pod that is not ready or an earlier failure.
func (r Report) Routine() bool {
	hasException := r.Unverified.Any() || len(r.Unverified.NotReadyPods)+len(r.Assumed) > 0
	return !hasException && !r.TemplateUsedElsewhere && r.Completion != assess.CompleteAfterFailure && len(r.facts.Pods) > 0
}

// IsServiceAccountSource reports whether clusters add a source to every Pod with its token. Clients read such a source again by themselves.
func IsServiceAccountSource(source sourceref.Source) bool {
	return source.Kind == v1alpha1.ConfigMap && slices.Contains([]string{"kube-root-ca.crt", "openshift-service-ca.crt"}, source.Name)
}

func onlyInPods(facts *assess.Facts) (sources []sourceref.Source) {
	for _, pod := range facts.Pods {
		for _, ref := range pod.SourceRefs {
			named := func(reference sourceref.Reference) bool { return reference.Source == ref.Source }
			if !pod.Terminating() && !slices.ContainsFunc(facts.References, named) {
				sources = append(sources, ref.Source)
			}
		}
	}
	slices.SortFunc(sources, sourceref.Source.Compare)
	return slices.Compact(sources)
}

// OtherKeysMessage describes what StaleForOtherKeys finds.
const OtherKeysMessage = "KICK only follows the keys that the Pod template uses, but a Pod from before the last change uses other keys"

// StaleForOtherKeys reports whether a Pod may lack a change of keys that it reads and the template does not. Under granularity Key such a
// change is not among those of the workload.
func (r Report) StaleForOtherKeys(source sourceref.Source, changedAt time.Time) bool {
	template := sourceref.Find(r.facts.References, source)
	pods := slices.DeleteFunc(slices.Clone(r.facts.Pods), func(pod freshness.Pod) bool {
		return !slices.ContainsFunc(pod.SourceRefs, func(ref sourceref.Reference) bool { return ref.ReadsMoreThan(template) })
	})
	// The workload's own evidence, such as a revert, is about the keys of the template.
	changes := freshness.Changes{source: changedAt}
	result := freshness.Check(freshness.Evidence{Pods: pods}, changes).Of(changes)[0]
	return !result.InPods || len(result.Terminating) > 0
}

// MayFixCrashingPods reports whether the next restart delivers a change that some crashing Pod lacks, and so may fix it.
func (r Report) MayFixCrashingPods() bool {
	staleAndCrashing := func(pod freshness.PodResult) bool {
		return pod.Reason == freshness.ScheduledBeforeChange && pod.Crashing
	}
	return slices.ContainsFunc(r.nextRestart, func(result *freshness.ChangeResult) bool {
		return slices.ContainsFunc(result.Pods, staleAndCrashing)
	})
}

// OnlyFirstReadChanges reports whether a restart is due only for timestamps from KICK's first read of a source, and not for a change that
// KICK saw.
func (r Report) OnlyFirstReadChanges() bool {
	return len(r.ChangesToDeliver) > 0 && len(r.ChangesToDeliver.Without(freshness.Coverage{Changes: r.facts.FirstReadChanges})) == 0
}
