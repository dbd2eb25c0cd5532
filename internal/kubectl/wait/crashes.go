package wait

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// crashesSuffix continues a sentence with the Pods that have crashed. It is empty if there are none.
func crashesSuffix(crashes revocation.Crashes) string {
	suffix := scan.CrashingSuffix(crashes.Crashing)
	if len(crashes.Restarted) > 0 {
		suffix += "; ready for less than a minute after a container restart, and may be crashing: " + textutil.JoinShort(crashes.Restarted)
	}
	return suffix
}

// withCrashes adds the crashed Pods that a request's message does not name already.
func withCrashes(message string, crashes revocation.Crashes) string {
	words := strings.FieldsFunc(message, func(r rune) bool { return strings.ContainsRune(" ,;:()", r) })
	others := func(pods []string) []string {
		return slices.DeleteFunc(slices.Clone(pods), func(pod string) bool { return slices.Contains(words, pod) })
	}
	return message + crashesSuffix(revocation.Crashes{Crashing: others(crashes.Crashing), Restarted: others(crashes.Restarted)})
}

// crashWarning is for a wait that succeeds beside such Pods.
func crashWarning(workload string, crashes revocation.Crashes) string {
	return workload + ": warning: not every Pod is healthy" + crashesSuffix(crashes)
}

func (r *round) crashWarnings() (lines []string) {
	for _, workload := range r.PartlyCrashing {
		lines = append(lines, crashWarning(workload.Owner+" in namespace "+workload.Namespace, workload.Crashes))
	}
	return distinct(lines)
}

// unavailableSentence suspects the new value first. Going on without the workload ends the wait, and the pipeline then revokes.
func unavailableSentence(f revocation.Finding) string {
	wayOut := "if it stays down for another reason, " + scan.HowToGoOnWithout(f.Owner)
	switch {
	case f.Crashes.Any():
	case f.Down:
		return f.Owner + noAvailablePod + "; " + wayOut
	default:
		return f.Owner + noAvailablePod
	}
	return f.Owner + " has no available Pod (" + scan.AvailableAfterCrash + ")" + crashesSuffix(f.Crashes) +
		"; read the logs, and correct the value if it is the cause; only " + wayOut
}
