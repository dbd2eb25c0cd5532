package gitopsreader

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/kick-dev/kick/internal/core/gitops"
)

// The phases of an operation and of its tasks that are no failure.
const (
	phaseRunning   = "Running"
	phaseSucceeded = "Succeeded"
)

// syncingApplication holds the fields of an Application that KICK reads only during an operation.
type syncingApplication struct {
	Operation argoOperation `json:"operation"`
	Status    struct {
		OperationState argoOperationState `json:"operationState"`
	} `json:"status"`
}

type argoOperation struct {
	Sync struct {
		Revision string `json:"revision"`
		DryRun   bool   `json:"dryRun"`
	} `json:"sync"`
}

type argoOperationState struct {
	Message    string        `json:"message"`
	Phase      string        `json:"phase"`
	FinishedAt string        `json:"finishedAt"`
	Operation  argoOperation `json:"operation"`
	SyncResult struct {
		Resources []argoTask `json:"resources"`
	} `json:"syncResult"`
}

// argoTask is the result of a sync for one resource or hook. Both have a HookPhase, which follows the health of a resource.
type argoTask struct {
	Group     string `json:"group"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Status    string `json:"status"`
	HookType  string `json:"hookType"`
	HookPhase string `json:"hookPhase"`
}

// parseOperation keeps only the workloads among the results of a sync, of which there can be thousands.
func parseOperation(application *unstructured.Unstructured) *gitops.Operation {
	var read syncingApplication
	decode(application, &read)
	state := &read.Status.OperationState
	operation := &gitops.Operation{Message: state.Message}
	if !state.isApplying(read.Operation) {
		return operation
	}
	for _, task := range state.SyncResult.Resources {
		id, isWorkload := workloadID(task.Group, task.Kind, task.Namespace, task.Name)
		switch {
		case task.HookPhase == "Failed", task.HookPhase == "Error", task.Status == "SyncFailed":
			operation.Failing = true
		case task.HookType != "":
			operation.HookRunning = operation.HookRunning || task.HookPhase != phaseSucceeded
		case isWorkload && task.Status == "Synced":
			operation.Applied = append(operation.Applied, id)
		}
	}
	return operation
}

// isApplying reports whether the results are those of a running attempt at the requested operation. Results outlast their sync, and a
// failed attempt stays Running, with finishedAt, until its retry.
func (s *argoOperationState) isApplying(requested argoOperation) bool {
	started := s.Operation.Sync
	otherRevision := started.Revision != "" && requested.Sync.Revision != "" && started.Revision != requested.Sync.Revision
	dryRun := started.DryRun || requested.Sync.DryRun
	return s.Phase == phaseRunning && s.FinishedAt == "" && !otherRevision && !dryRun
}
