package kubectl

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// statusTable prints one line for each request.
type statusTable struct {
	tabWriter
	allNamespaces bool
	wide          bool
	// shown holds the last row of each request, without what only time changes. It is nil until the header is printed.
	shown map[workload.Key]string
}

type tabWriter interface {
	io.Writer
	Flush() error
}

func (t *statusTable) row(namespace string, cells ...string) {
	if t.allNamespaces {
		cells = append([]string{namespace}, cells...)
	}
	for i := range cells {
		cells[i] = text.OneLine(cells[i])
	}
	fmt.Fprintln(t, strings.Join(cells, "\t")) //nolint:errcheck // Flush returns it
}

// add writes the line of a request, unless it would differ from the last one only in its age.
func (t *statusTable) add(r *v1alpha1.KickRequest, now time.Time) {
	if t.shown == nil {
		t.shown = map[workload.Key]string{}
		head := []string{"WORKLOAD", "PHASE", "REASON", "UNTIL", "CHANGED", "BECAUSE OF"}
		if t.wide {
			head = append(head, "MESSAGE")
		}
		t.row("NAMESPACE", head...)
	}
	timeless := fmt.Sprint(r.UID, ptr.Deref(r.Status.LatestObservedDependencyChange, metav1.MicroTime{}), t.cells(r, time.Time{}))
	if key := workload.TargetOf(r); t.shown[key] != timeless {
		t.shown[key] = timeless
		t.row(r.Namespace, t.cells(r, now)...)
	}
}

func (t *statusTable) cells(r *v1alpha1.KickRequest, now time.Time) []string {
	status := &r.Status
	ready := r.Status.Ready()
	changed := "-"
	if latest := status.LatestObservedDependencyChange; latest != nil {
		changed = duration.HumanDuration(now.Sub(latest.Time)) + " ago"
	}
	cells := []string{
		requestview.TargetName(r), string(cmp.Or(status.Phase, v1alpha1.PhasePending)), cmp.Or(ready.Reason, "-"),
		untilColumn(status, now), changed, requestview.Causes(status),
	}
	if t.wide {
		state := textutil.FirstPart(ready.Message) // explain shows the rest.
		cells = append(cells, cmp.Or(strings.Join(strings.Fields(state), " "), "-"))
	}
	return cells
}

// untilColumn says when a wait ends. It also names what the user cannot find in the policies of the namespace: a canary or a cluster
// policy.
func untilColumn(status *v1alpha1.KickRequestStatus, now time.Time) string {
	if status.Ready().Reason == v1alpha1.ReasonSoaking {
		return "its soak time ends"
	}
	if progress := status.Progress; status.Ready().Reason == v1alpha1.ReasonRollingOut && progress != nil && progress.Remaining > 0 {
		return "its old Pods are gone" // The stored count may be minutes old.
	}
	gate := status.Gate
	if gate == nil {
		return "-"
	}
	end := cmp.Or(gate.RequeueAt, gate.EndsAt)
	if at := requeststatus.ParseRFC3339(end); at.After(now) {
		end += " (in " + duration.HumanDuration(at.Sub(now)) + ")"
	}
	clusterPolicy := requestview.BlockingClusterPolicy(gate)
	canaryName := canary.InOtherNamespace
	if gate.Canary != "" {
		canaryName = "canary " + gate.Canary
	}
	switch {
	case gate.Reason == v1alpha1.ReasonCanaryFailed:
		return canaryName + " recovers, or the change is fixed"
	case gate.Reason == v1alpha1.ReasonAwaitingCopy:
		return canaryName + " gets the change"
	case gate.Reason == v1alpha1.ReasonAwaitingCanary, gate.Reason == v1alpha1.ReasonCanarySuperseded:
		return canaryName + " succeeds"
	case clusterPolicy == "":
		return cmp.Or(end, "-")
	case end == "":
		return clusterPolicy + " stops blocking it"
	default:
		return end + ", blocked by " + clusterPolicy
	}
}
