package gitops

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// waitsForHealth begins the message of a sync that has applied a wave. The rest names only the first resource that it waits for.
const waitsForHealth = "waiting for healthy state of "

// Operation is an operation that has not ended.
type Operation struct {
	Message string
	// Applied lists the workloads that the running attempt has applied. It is empty for a dry run, and while no attempt runs.
	Applied []ID
	// HookRunning is true while a hook of that attempt runs. Failing is true once one of its hooks or resources has failed.
	HookRunning, Failing bool
}

// onlyAwaitsHealth reports whether the operation has applied the workload, and waits for nothing but health. Any resource may need this
// restart to become healthy, so it does not matter which one is unhealthy.
func (a argoOwner) onlyAwaitsHealth() bool {
	o := a.Operation
	switch {
	case o == nil, a.Sync.StatusTooLarge:
		return false
	case o.HookRunning, o.Failing, !strings.HasPrefix(o.Message, waitsForHealth):
		return false
	case a.inventoryEntry(a.workload.TemplateFrom) != nil && !slices.Contains(o.Applied, a.workload.TemplateFrom):
		return false
	default:
		return slices.Contains(o.Applied, a.workload.ID())
	}
}

// progress quotes Argo CD's message if it says what the operation waits for. Other messages may quote manifests.
func (o *Operation) progress(w Workload) string {
	waitsForWorkload := waitsForHealth + fmt.Sprintf("%s/%s/%s", w.Kind.GroupVersion().Group, w.Kind, w.Name)
	switch {
	case o.Message == waitsForWorkload, strings.HasPrefix(o.Message, waitsForWorkload+" and "):
		return textutil.JoinParts(": "+textutil.OnePart(o.Message),
			"terminate the operation if the workload needs this restart to become healthy")
	case strings.HasPrefix(o.Message, "waiting for "), o.Message == "Sync operation blocked by sync window":
		return ": " + textutil.OnePart(o.Message)
	default:
		return ""
	}
}
