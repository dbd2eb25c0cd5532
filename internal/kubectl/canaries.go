package kubectl

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/preview"
)

// trialsUnder says who would go first with a change of each source that counts in a preview, if all consumers were free to restart.
func trialsUnder(policies []policy.Policy, workloads []*workload.Workload, report *preview.Report) (trials []preview.Trial) {
	peers, places := map[string][]canary.Peer{}, map[string]int{}
	for _, w := range workloads {
		consumer, state := facts.Consumer{Workload: w, Scope: policy.ScopeOf(policies, w.Labels())}, w.Rollout()
		if !consumer.Scope.Managed() || !consumer.InTrials() || state.Replicas == 0 {
			continue
		}
		peer := canary.Peer{ID: w.Key.ID(), State: canary.Due, Labelled: w.Canary(), Surges: state.Surges, Replicas: state.Replicas}
		if state.Manual || state.Paused {
			peer.State = canary.Held
		}
		for _, reference := range w.References() {
			name := reference.String()
			peers[name], places[name] = append(peers[name], peer), max(places[name], consumer.Scope.Canaries())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		if trial := preview.TrialOf(name, peers[name], places[name]); len(trial.First) > 0 && len(trial.Then) > 0 && report.Counts(name) {
			trials = append(trials, trial)
		}
	}
	return trials
}
