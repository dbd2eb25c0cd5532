package preview

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// CanaryGroup is the order in which a change of a source would reach its consumers.
type CanaryGroup struct {
	Source string `json:"source"`
	// First are the canaries, and Why says what makes the first one a canary. Then are the workloads that wait for them.
	First []string `json:"first"`
	Why   string   `json:"why"`
	Then  []string `json:"then"`
}

// AddCanaries completes the reports of one policy. A cluster policy also gets Copies, unless it only restricts and requires no canary.
func AddCanaries(reports []Report, forecast *canary.Forecast) {
	local, _ := forecast.Orders()
	for _, order := range local {
		if i := slices.IndexFunc(reports, func(r Report) bool { return r.Namespace == order.First[0].Namespace }); i >= 0 {
			reports[i].Canaries = append(reports[i].Canaries,
				CanaryGroup{
					Source: order.Source.String(), First: namesOf(order.First), Why: order.First[0].Why(), Then: namesOf(order.Then),
				})
		}
	}
	mayShare := !forecast.Policy.RestrictOnly || forecast.Policy.Canaries > 0
	if forecast.Policy.Cluster && mayShare {
		reports[0].Copies = copiesOf(forecast)
	}
}

func namesOf(peers []canary.Peer) (names []string) {
	for _, peer := range peers {
		names = append(names, peer.String())
	}
	return names
}

// SourcesOf lists the sources of a workload. For a workload of another policy it returns the sources of the references.
func (r Report) SourcesOf(workload string, references []sourceref.Reference) (sources []sourceref.Source) {
	if i := slices.IndexFunc(r.Workloads, func(w Workload) bool { return w.Name == workload }); i >= 0 {
		for _, source := range r.Workloads[i].Sources {
			if parsed := sourceref.Parse(source.Name); causesRestarts(source) && parsed.Kind != v1alpha1.Manual {
				sources = append(sources, parsed)
			}
		}
		return sources
	}
	for _, reference := range references {
		sources = append(sources, reference.Source)
	}
	return sources
}

func causesRestarts(s explain.Source) bool {
	return s.Status != explain.Ignored && s.Status != explain.NotCovered
}

func (r Report) writeCanaries(w *text.Writer) {
	if len(r.Canaries) > 0 {
		w.Line("\nCanaries (the order of restarts after a change)")
	}
	for _, group := range r.Canaries {
		w.Line("  %s: %s restarts first, because %s", sourceref.Parse(group.Source).DisplayName(), group.First[0], group.Why)
		if len(group.First) > 1 {
			w.Line("    together with %s", strings.Join(group.First[1:], ", "))
		}
		w.Line("    then %s", strings.Join(group.Then, ", "))
	}
}
