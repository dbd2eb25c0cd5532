package preview

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Trial is the order in which a change of a source would reach its consumers.
type Trial struct {
	Source string `json:"source"`
	// First are the canaries, and Why says what makes the first one a canary. Then are the workloads that wait for them.
	First []string `json:"first"`
	Why   string   `json:"why"`
	Then  []string `json:"then"`
}

// TrialOf divides the consumers of a source into n canaries and their followers.
func TrialOf(source string, peers []canary.Peer, n int) Trial {
	trial, canaries := Trial{Source: source}, canary.Choose(peers, n)
	for _, peer := range canaries {
		trial.First, trial.Why = append(trial.First, peer.String()), canaries[0].Why()
	}
	for _, peer := range peers {
		if !slices.Contains(canaries, peer) {
			trial.Then = append(trial.Then, peer.String())
		}
	}
	return trial
}

// Counts reports whether changes of a source would count for one of the workloads.
func (r Report) Counts(source string) bool {
	return slices.ContainsFunc(r.Workloads, func(w Workload) bool {
		return slices.ContainsFunc(w.Sources, func(s explain.Source) bool { return s.Name == source && counts(s) })
	})
}

// Following names the sources of a workload. For a workload of another policy it goes by the references.
func (r Report) Following(workload string, references []deps.Reference) (names []string) {
	if i := slices.IndexFunc(r.Workloads, func(w Workload) bool { return w.Name == workload }); i >= 0 {
		for _, source := range r.Workloads[i].Sources {
			if counts(source) && !strings.HasPrefix(source.Name, string(v1alpha1.Manual)) {
				names = append(names, source.Name)
			}
		}
		return names
	}
	for _, reference := range references {
		names = append(names, reference.String())
	}
	return names
}

func counts(s explain.Source) bool {
	return s.Standing != explain.Ignored && s.Standing != explain.NotCovered
}

func (r Report) writeTrials(w *text.Writer) {
	if len(r.Canaries) > 0 {
		w.Line("\nCanaries")
	}
	for _, trial := range r.Canaries {
		w.Line("  %s: %s goes first, because %s", trial.Source, trial.First[0], trial.Why)
		if len(trial.First) > 1 {
			w.Line("    together with %s", strings.Join(trial.First[1:], ", "))
		}
		w.Line("    then %s", strings.Join(trial.Then, ", "))
	}
}
