package explain

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Input is what a report is built from. Its facts should include the live workload, its revision, its Pods and the concurrency limits.
type Input struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Name      string
	Now       time.Time
	Settings  request.Settings
	// Request of the workload, nil for none.
	Request *v1alpha1.KickRequest
	// Others are the stalled requests of the other workloads in the namespace.
	Others []*v1alpha1.KickRequest
	// SpecUnobserved is true until the workload's controller has observed the current spec.
	SpecUnobserved bool
	// FailingPods are those of the whole namespace. Only advice needs them.
	FailingPods []freshness.Pod
	Facts       assess.Facts
	// Down is true if the workload is in an outage.
	Down bool
	// LastWrites are those of the sources that the user may read. They stand in for the changes of a workload without a policy.
	LastWrites freshness.Changes
	// SourceStates holds the sources that need an explanation. All others count.
	SourceStates map[sourceref.Source]SourceState
	// ForbiddenReads lists what the plugin could not read.
	ForbiddenReads []string
	// ForbiddenGateReads holds the entries of ForbiddenReads that only matter before a restart.
	ForbiddenGateReads []string
	// ForbiddenPolicyReads holds the entries of ForbiddenReads about policies, empty if the user may read them all.
	ForbiddenPolicyReads []string
	// Warnings name the annotations of the workload that have no effect.
	Warnings []string
	// NearMisses is empty for a managed workload.
	NearMisses []NearMiss
	// LedgerForbidden is true if the change times could not be read at all, so that nothing can be decided.
	LedgerForbidden bool
	// ChangesFromRequest is true if the change times come from the request, which lacks a change that KICK has not processed.
	ChangesFromRequest bool
	// ChangesFromKICK is true if the user may not read the ledger, and KICK itself has supplied the change times.
	ChangesFromKICK bool
	// NoResponse is true if the user may ask KICK for those times, and KICK has not responded.
	NoResponse bool
	// ChangesOfAnyKey also counts the keys that the Pod template does not use. A time is zero if it is unknown.
	ChangesOfAnyKey freshness.Changes
	// WrittenSinceRequest names the sources whose last write is later than those times.
	WrittenSinceRequest []string
	// PodsForbidden is true if the user may not list the Pods or revisions of the workload, so that nothing can be checked.
	PodsForbidden bool
	// SourceForbidden is true if the user may not read some source. It is then unknown whether the source exists and KICK has read it.
	SourceForbidden bool
}

// Status is that of the request, nil without one.
func (in Input) Status() *v1alpha1.KickRequestStatus {
	if in.Request == nil {
		return nil
	}
	return &in.Request.Status
}

// ForbiddenPolicyMessage says what is known of a workload that none of the readable policies selects.
func (in Input) ForbiddenPolicyMessage() string {
	if in.Request != nil && in.Request.Status.Ready().Reason != v1alpha1.ReasonNotManaged {
		return "the KickRequest shows that KICK manages the workload, through a policy that you cannot read"
	}
	return "a policy that you cannot read may select the workload"
}

// ExcludedSources lists the sources of the workload whose changes do not count.
func (in Input) ExcludedSources() (sources []sourceref.Source) {
	for _, reference := range in.Facts.References {
		if status := in.SourceStates[reference.Source].Status; status == Ignored || status == NotCovered {
			sources = append(sources, reference.Source)
		}
	}
	return sources
}

// SourceState is the status of a source with its reason.
type SourceState struct {
	Status SourceStatus
	Detail string
	// GeneratedBy names the owner of the workload that controls the source, if any.
	GeneratedBy string
	// KindExcluded is true if no policy follows the kind of the source.
	KindExcluded bool
	// Deleted is true for an optional source that is missing, and is known to have existed.
	Deleted bool
}
