// Package canary decides which workloads try a change first, and whether the others may follow. The answer follows from the
// workloads and their requests alone, so a new leader gives the same one.
package canary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// ID names a workload.
type ID struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Name      string
}

// String is the name that kubectl accepts, such as deployment/web.
func (id ID) String() string { return strings.ToLower(string(id.Kind)) + "/" + id.Name }

// Qualified is String with the namespace.
func (id ID) Qualified() string { return id.String() + " in namespace " + id.Namespace }

// State is how far a workload has come with one change.
type State int

// The states.
const (
	// Aside: the workload needs no restart for the change, or runs no Pod that could try it.
	Aside State = iota
	// Behind: the workload is to try the change, and its copy of the source does not have that content.
	Behind
	// Held: the workload needs a restart and cannot have it soon.
	Held
	// Due: the workload is about to ask for its restart.
	Due
	// Trying: the restart is under way.
	Trying
	// Failed: the restart did not complete, or was rolled back.
	Failed
	// Passed: the restart is complete, or a person lets the others go on.
	Passed
)

// Peer is one of the workloads that a change concerns.
type Peer struct {
	ID
	UID   types.UID
	State State
	// TriedAt is when its restart was decided, zero before.
	TriedAt time.Time
	// Labelled is true if the workload has the label of a canary.
	Labelled bool
	// Designated is true if the workload is in the canaryNamespaces of a policy.
	Designated bool
	// Follows is true if the workload waits for the canary of some change.
	Follows bool
	// Crashing is true if its new Pods crash. MovedOn is true if its copy of the source has changed again since its try.
	Crashing, MovedOn bool
	// Unlisted is true if its state depends on its Pods, which have yet to be listed. SoakEndsAt is when those Pods may have lasted.
	Unlisted   bool
	SoakEndsAt time.Time
	// Surges is true if old Pods keep serving until new Pods are ready.
	Surges   bool
	Replicas int32
}

// Choose returns up to n canaries. A held workload would keep the change from all others, so it is a canary only if somebody has asked
// for that, by its label or its namespace.
func Choose(peers []Peer, n int) []Peer {
	fit := slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
		askedFor := p.Labelled || p.Designated
		unfit := p.State == Held && !askedFor
		return p.State == Aside || unfit
	})
	slices.SortFunc(fit, func(a, b Peer) int {
		return cmp.Or(
			trueFirst(a.tried(), b.tried()), a.TriedAt.Compare(b.TriedAt), // A choice holds once it is acted on.
			trueFirst(a.Labelled, b.Labelled),
			trueFirst(a.Labelled || a.State != Held, b.Labelled || b.State != Held),
			trueFirst(a.Surges, b.Surges), cmp.Compare(a.Replicas, b.Replicas),
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Namespace, b.Namespace))
	})
	return fit[:min(n, len(fit))]
}

func (p Peer) tried() bool { return p.State >= Trying }

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}

// Why says what made a peer a canary.
func (p Peer) Why() string {
	if p.Labelled {
		return "it has the label " + v1alpha1.CanaryLabel
	}
	if p.Designated {
		return "it puts the fewest Pods at risk among the workloads in the policy's canaryNamespaces"
	}
	return "it puts the fewest Pods at risk among the workloads that can restart"
}

// Trial is one change with all workloads that could try it.
type Trial struct {
	Source deps.Source
	Peers  []Peer
	// ToPass is how many canaries have to pass. AtOnce is how many may be unproven at a time, zero for all.
	ToPass, AtOnce int
	// SharedBy names the policy for whose namespaces the trial counts, empty for a trial within one namespace. Outsider is true if the
	// asking workload is not in that policy's canaryNamespaces.
	SharedBy string
	Outsider bool
}

// canaries returns the canaries whose turn has come.
func (t Trial) canaries() []Peer {
	chosen, unproven := Choose(t.Peers, t.ToPass), 0
	for i, peer := range chosen {
		if t.AtOnce > 0 && unproven >= t.AtOnce && !peer.tried() {
			return chosen[:i]
		}
		if peer.State != Passed {
			unproven++
		}
	}
	return chosen
}

// Lead is a change that a workload tries first.
type Lead struct {
	Source deps.Source
	Why    string
	// Places counts the canaries of the change that have yet to begin, including this one.
	Places int
	// Followers counts the workloads that wait.
	Followers int
	// SharedBy is that of the trial.
	SharedBy string
}

// Verdict is the place of one workload in the trials of all changes that its restart brings.
type Verdict struct {
	Self  ID
	Leads []Lead
	// Awaited are the canaries that have not passed, failed ones first. The first tries the change of Source.
	Awaited []Peer
	Source  deps.Source
	// CopiesUnseen is true if the trials of shared sources are left out.
	CopiesUnseen bool
}

// Judge returns the place of a workload that is ready to restart. All trials rank workloads in the same way, so their peers never wait
// for each other to begin. A workload that is no peer of a trial may be the very canary that those of the trial follow. It does not wait
// for them if it reads none of the changed keys, or if another policy has made it the canary of other namespaces.
func Judge(self ID, trials []Trial) Verdict {
	verdict := Verdict{Self: self}
	isSelf := func(p Peer) bool { return p.ID == self }
	leadsShared := func(t Trial) bool { return t.SharedBy != "" && slices.ContainsFunc(t.canaries(), isSelf) }
	leadsNamespaces := slices.ContainsFunc(trials, leadsShared)
	for _, trial := range trials {
		canaries := trial.canaries()
		failed := slices.ContainsFunc(canaries, func(p Peer) bool { return p.State == Failed })
		if i := slices.IndexFunc(canaries, isSelf); i >= 0 && (!failed || canaries[i].tried()) {
			verdict.Leads = append(verdict.Leads, Lead{
				Source: trial.Source, Why: canaries[i].Why(), Places: max(1, untried(canaries)), SharedBy: trial.SharedBy,
				Followers: untried(trial.Peers) - untried(canaries),
			})
			continue
		}
		mayBeAwaited := !slices.ContainsFunc(trial.Peers, isSelf)
		if trial.Outsider {
			mayBeAwaited = leadsNamespaces
		}
		for _, canary := range canaries {
			if passes := mayBeAwaited && canary.Follows && !canary.tried(); !passes && !isSelf(canary) {
				verdict.await(canary, trial.Source)
			}
		}
	}
	return verdict
}

func untried(peers []Peer) (n int) {
	for _, p := range peers {
		if p.State == Held || p.State == Due {
			n++
		}
	}
	return n
}

func (v *Verdict) await(canary Peer, source deps.Source) {
	switch {
	case canary.State == Passed:
	case len(v.Awaited) == 0 || canary.State == Failed && !v.Failed():
		v.Awaited, v.Source = slices.Insert(v.Awaited, 0, canary), source
	default:
		v.Awaited = append(v.Awaited, canary)
	}
}

// Failed reports whether an awaited canary has failed.
func (v *Verdict) Failed() bool { return len(v.Awaited) > 0 && v.Awaited[0].State == Failed }

// Role says for which change other workloads wait for this one, empty if none does.
func (v *Verdict) Role() string {
	for _, lead := range v.Leads {
		if lead.Followers > 0 || lead.SharedBy != "" {
			return fmt.Sprintf("restarts first, as the canary for the change to %s %s, because %s",
				lead.Source.Kind, lead.Source.Name, lead.Why)
		}
	}
	return ""
}
