// Package outage finds and words the warnings about a workload that is down or has a failing Pod. serving.Of decides what is down.
package outage

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Workload is a workload that is down. Name is KIND/NAME.
type Workload struct {
	Namespace string `json:"namespace"`
	Name      string `json:"workload"`
}

// Of names a workload.
func Of(key workload.Key) Workload { return Workload{key.Namespace, key.ID().String()} }

// Concerns reports whether a command warns of a workload unasked. A request counts without a policy, because the user may not see every
// policy. The status may be nil.
func Concerns(managed bool, status *v1alpha1.KickRequestStatus) bool {
	hasRequest := status != nil && status.Ready().Reason != v1alpha1.ReasonNotManaged
	return managed || hasRequest
}

// Message says what is the case.
func (w Workload) Message() string {
	return w.Name + " in namespace " + w.Namespace + " is down: it has no working Pod"
}

// Advice leads to the cause and the fix.
func (w Workload) Advice() advice.Steps {
	return advice.Explain.On(advice.In(w.Namespace, w.Name), "for the cause and the fix")
}

// maxWarnings limits the workloads that get a warning of their own.
const maxWarnings = 10

// Warnings has a message for each of the first workloads, and counts the others.
func Warnings(down []Workload) (warnings []string) {
	for _, w := range down[:min(len(down), maxWarnings)] {
		warnings = append(warnings, textutil.JoinParts(w.Message(), w.Advice().String()))
	}
	if more := len(down) - maxWarnings; more > 0 {
		warnings = append(warnings, textutil.Plural(more, "more workload is", "more workloads are")+" down, and scan -o json lists all")
	}
	return warnings
}

// Warnings is the function Warnings for all findings.
func (f Findings) Warnings() []string {
	warnings := Warnings(f.Down)
	for _, pod := range f.Failing[:min(len(f.Failing), maxWarnings)] {
		warnings = append(warnings, textutil.JoinParts(pod.Detail, pod.Advice().String()))
	}
	if more := len(f.Failing) - maxWarnings; more > 0 {
		warnings = append(warnings, textutil.Plural(more, "more workload has", "more workloads have")+" such a Pod")
	}
	return warnings
}
