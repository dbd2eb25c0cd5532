package policywarning

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/compat"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// maxListedOptOuts is how many workloads a warning names. Each name costs an access review.
const maxListedOptOuts = 5

// warnOptedOut warns about the workloads that have opted out of Reloader for some source, and that a policy restarts all the same.
func warnOptedOut(checked policy.Policy, workloads []*workload.Workload, canRead CanReadFunc) []string {
	if checked.HonorsAnnotations() {
		return nil
	}
	var names []string
	count := 0
	for _, w := range workloads {
		if checked.SelectsWorkload(w.ForPolicy()) && optsOut(w, checked) {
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
	return []string{fmt.Sprintf(`spec.discovery.honor: this policy restarts %s with an annotation such as %s: "false", or one that `+
		"may leave out a source%s; to obey Reloader's annotations, set honor: [Reloader], or leave these workloads out of the "+
		"workloadSelector",
		textutil.Plural(count, "workload", "workloads"), compat.DefaultReloaderAnnotations().Auto, examples)}
}

// optsOut is false for a list that names every source of the kinds that the policy follows. It does not read the sources' labels.
func optsOut(w *workload.Workload, checked policy.Policy) bool {
	reloader := compat.DefaultReloaderAnnotations()
	annotations := w.ForPolicy().Annotated()
	if reloader.OptsOut(annotations) {
		return true
	}
	triggers := reloader.Triggers(annotations, false)
	leftOut := func(reference sourceref.Reference) bool {
		followed := reference.Origin == sourceref.Template && checked.KindNotFollowedReason(reference.Kind) == ""
		return followed && triggers.MayLeaveOut(reference.Source)
	}
	return len(triggers) > 0 && slices.ContainsFunc(w.References(), leftOut)
}
