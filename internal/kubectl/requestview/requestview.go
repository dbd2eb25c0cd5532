// Package requestview reads and formats the fields of a KickRequest that several commands show.
package requestview

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// TargetName formats the workload of a request as kind/name.
func TargetName(r *v1alpha1.KickRequest) string { return workload.TargetOf(r).ID().String() }

// StatusLine formats the phase of a request, with the reason and message of its Ready condition.
func StatusLine(r *v1alpha1.KickRequest) string {
	line := string(r.Status.Phase)
	if ready := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		line = strings.Join(slices.Compact([]string{line, ready.Reason}), ", ") + ": " + text.OneLine(ready.Message)
	}
	return line
}

// Causes formats the changes that a request is for.
func Causes(status *v1alpha1.KickRequestStatus) string {
	var names []string
	for _, cause := range status.Causes {
		names = append(names, sourceref.Source{Kind: cause.Kind, Name: cause.Name}.DisplayName())
	}
	return cmp.Or(textutil.JoinFirst(3, names, int(status.CausesOmitted)), "-")
}

// BlockingClusterPolicy names the first cluster policy that blocks a restart, empty for none.
func BlockingClusterPolicy(gate *v1alpha1.Gate) string {
	for _, name := range gate.Policies {
		if strings.HasPrefix(name, v1alpha1.KindClusterPolicy) {
			return name
		}
	}
	return ""
}

// RedirectPending reports whether the webhook has redirected a restart of a workload that is not in the workload's request yet. The request
// may be nil.
func RedirectPending(target *workload.Workload, existing *v1alpha1.KickRequest) bool {
	redirect := restartannotation.RedirectFrom(target.Object().GetAnnotations())
	if redirect.At.IsZero() {
		return false
	}
	return existing == nil || !redirect.AcceptedBy(existing)
}
