// Package outage words the warning about a workload that is down, for every command. requeststatus.IsOutage decides.
package outage

import (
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

// Message says what is the case.
func (w Workload) Message() string {
	return w.Name + " in namespace " + w.Namespace + " is down: it has no available Pod"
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
