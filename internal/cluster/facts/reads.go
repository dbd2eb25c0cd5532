package facts

import (
	"context"
	"errors"
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Read names one read of the cluster. The plugin lists the name under "Not seen" if it goes on without a forbidden read.
type Read string

// The reads.
const (
	ReadWorkload    Read = "the policies and sources of the workload"
	ReadOwners      Read = "the GitOps objects"
	ReadRelease     Read = "the Helm release"
	ReadBudgets     Read = "PodDisruptionBudgets"
	ReadPodSecurity Read = "the Pod Security level of the namespace"
	ReadPods        Read = "the Pods and revisions of the workload"
	ReadLive        Read = "the latest version of the workload"
	ReadHelmRecords Read = "the records of the Helm release"
	ReadKeys        Read = "whether large or ignored sources have the required keys"
	ReadBudgetPods  Read = "the Pods under the PodDisruptionBudgets"
	ReadDiagnosis   Read = "why the rollout is not complete"
	ReadConcurrency Read = "the restarts of other workloads"
	ReadPeers       Read = "the other workloads that use the sources, including the canaries"
)

// read is a row in the list of reads.
type read struct {
	name Read
	// fetch puts the result of the read into Gathering.Facts.
	fetch func(*Gathering, context.Context) error
	// need is set for a costly read, which the manager makes only when a decision asks for it. Other reads precede each decision.
	need assess.Need
	// withoutRequest is true if the manager also makes the read for a workload that has no request.
	withoutRequest bool
	// forget clears the result of a costly read, if a newer version of the workload makes that result invalid.
	forget func(*assess.Facts)
	// applies says whether GatherAll makes the read. Without it, GatherAll always does.
	applies func(*Gathering) bool
}

// reads is the one list of what the manager and the plugin read for a decision, in order. A new fact needs a row here.
func reads() []read {
	return []read{
		{name: ReadWorkload, fetch: (*Gathering).readWorkload, withoutRequest: true},
		{name: ReadOwners, fetch: (*Gathering).readOwners},
		{name: ReadRelease, fetch: (*Gathering).readRelease},
		{name: ReadBudgets, fetch: (*Gathering).readBudgets},
		{name: ReadPodSecurity, fetch: (*Gathering).readPodSecurityLevel},
		{name: ReadPods, fetch: (*Gathering).readPods, withoutRequest: true},

		{name: ReadPods, fetch: (*Gathering).ReadSnapshot, need: assess.NeedPods, applies: func(*Gathering) bool { return false }},
		{name: ReadLive, fetch: (*Gathering).readLive, need: assess.NeedLive},
		{
			name: ReadHelmRecords, fetch: (*Gathering).readHelmRecords, need: assess.NeedHelmRecords,
			applies: func(g *Gathering) bool { return g.Releases != nil },
		},
		{name: ReadKeys, fetch: (*Gathering).readKeys, need: assess.NeedKeys},
		{name: ReadBudgetPods, fetch: (*Gathering).readBudgetPods, need: assess.NeedBudgetPods},
		{
			name: ReadDiagnosis, fetch: (*Gathering).readDiagnosis, need: assess.NeedDiagnosis,
			applies: func(g *Gathering) bool {
				return !g.Facts.Rollout.Complete || g.Facts.RolloutAt(g.Now()).LacksReadyPods()
			},
			forget: func(facts *assess.Facts) {
				facts.Diagnosis = assess.Diagnosis{}
				facts.PodSummary = rollout.PodSummary{}
			},
		},
		{name: ReadConcurrency, fetch: (*Gathering).readConcurrency, need: assess.NeedConcurrency},
		{
			name: ReadPeers, fetch: (*Gathering).readPeers, need: assess.NeedPeers,
			applies: func(g *Gathering) bool { return g.Facts.Policy.Canaries() > 0 },
			forget:  func(facts *assess.Facts) { facts.Peers = nil },
		},
	}
}

// Gather makes the reads that precede each decision of the manager. The request is nil if the workload has none.
func (g *Gathering) Gather(ctx context.Context, kickRequest *v1alpha1.KickRequest) error {
	g.setRequest(kickRequest)
	return g.gather(ctx)
}

func (g *Gathering) gather(ctx context.Context) error {
	for _, r := range reads() {
		wanted := g.Request != nil || r.withoutRequest
		if r.need != assess.NeedNothing || !wanted {
			continue
		}
		if err := r.fetch(g, ctx); err != nil {
			return err
		}
	}
	return nil
}

// Supply makes the read that a decision asks for.
func (g *Gathering) Supply(ctx context.Context, need assess.Need) error {
	for _, r := range reads() {
		if r.need != assess.NeedNothing && r.need == need {
			return r.fetch(g, ctx)
		}
	}
	return fmt.Errorf("no read supplies the need %d", need)
}

// gatherAgain repeats the reads for a version of the workload that was just read from the API server.
func (g *Gathering) gatherAgain(ctx context.Context) error {
	for _, r := range reads() {
		if r.forget != nil {
			r.forget(&g.Facts)
		}
	}
	return g.gather(ctx)
}

// RefreshedFacts returns the facts with the current state of the caches. It keeps what the API server has answered, and does not change
// the gathering.
func (g *Gathering) RefreshedFacts(ctx context.Context, kickRequest *v1alpha1.KickRequest) (assess.Facts, error) {
	again := *g
	again.setRequest(kickRequest)
	err := errors.Join(again.readWorkload(ctx), again.readOwners(ctx))
	// readWorkload starts without Pods. They show which classes are mounted, and the state of an Argo Rollout.
	again.inspection = g.inspection
	again.Facts.Rollout = g.Facts.Rollout
	if !g.Facts.Release.RecordsLoaded {
		err = errors.Join(err, again.readRelease(ctx))
	}
	if !g.Facts.Budgets.PodsListed {
		err = errors.Join(err, again.readBudgets(ctx))
	}
	again.observeOlderPods()
	again.Facts.UncheckedKeys = nil
	again.checkMounts()
	return again.Facts, err
}

// GatherAll makes every read, so that a decision lacks no fact. The workload has to come from the API server. Each read goes through
// intercept, which may leave it out or tolerate its error.
func (g *Gathering) GatherAll(
	ctx context.Context, kickRequest *v1alpha1.KickRequest, intercept func(name Read, fetch func() error) error,
) error {
	g.setRequest(kickRequest)
	g.workloadIsLive = true
	for _, r := range reads() {
		if r.applies != nil && !r.applies(g) {
			continue
		}
		if err := intercept(r.name, func() error { return r.fetch(g, ctx) }); err != nil {
			return err
		}
	}
	return nil
}
