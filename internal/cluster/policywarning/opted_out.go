package policywarning

import (
	"fmt"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/compat"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// maxListedOptOuts is how many workloads a warning names. Each name costs an access review.
const maxListedOptOuts = 5

// warnOptedOut warns about the workloads that have opted out of Reloader, and that a policy restarts all the same.
func warnOptedOut(checked policy.Policy, workloads []*workload.Workload, canRead CanReadFunc) []string {
	if checked.HonorsAnnotations() {
		return nil
	}
	reloader := compat.DefaultReloaderAnnotations()
	var names []string
	count := 0
	for _, w := range workloads {
		if candidate := w.ForPolicy(); reloader.OptsOut(candidate.Annotated()) && checked.SelectsWorkload(candidate) {
			if count++; count <= maxListedOptOuts && canRead(w.Key) {
				names = append(names, w.Key.ID().Qualified())
			}
		}
	}
	if count == 0 {
		return nil
	}
	examples := ""
	if len(names) > 0 {
		examples = " (" + textutil.JoinFirst(maxListedOptOuts, names, count-len(names)) + ")"
	}
	return []string{fmt.Sprintf(`spec.discovery.honor: this policy restarts %s with an annotation such as %s: "false"%s; to obey `+
		"Reloader's annotations, set honor: [Reloader], or leave these workloads out of the workloadSelector",
		textutil.Plural(count, "workload", "workloads"), reloader.Auto, examples)}
}
