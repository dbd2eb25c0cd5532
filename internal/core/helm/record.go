package helm

import (
	"regexp"
	"slices"
	"time"
)

// Object names an object of a release.
type Object struct{ Namespace, Kind, Name string }

// Progress says how far a revision has come, as far as its record shows.
type Progress int

// The steps of a revision.
const (
	// BeforeManifests: a hook that precedes the manifests has yet to run, or has failed.
	BeforeManifests Progress = iota
	// MaybeApplying: the record reads the same before and after Helm begins to apply. Helm does not write it when the last hook ends, and
	// it does not record --no-hooks.
	MaybeApplying
	// Applying: no hook precedes the manifests any more.
	Applying
	// Applied: a hook that follows the manifests has begun.
	Applied
)

// Record holds what KICK needs from the release record of a revision. It has the names of objects and none of their content.
type Record struct {
	Progress Progress
	Rollback bool
	// DescribesFailure is true if the description is that of a revision that failed or never ended. It outlasts the status.
	DescribesFailure bool
	// HookWaitsForRestart is true if the running hook waits for a restart.
	HookWaitsForRestart bool
	// Sources are the Secrets and ConfigMaps among the manifests. HookSources are those that the hooks of the revision have written.
	Sources, HookSources []Object
	// Templates identifies the Pod template of each workload, to compare two revisions. The numbers mean nothing outside this process.
	Templates map[Object]uint64

	// ReadError says why the record cannot be read, empty if it can. ReadErrorSince is when the first read failed.
	ReadError      string
	ReadErrorSince time.Time
	// Unanswered is true if the read itself has failed. Such an error says nothing about the record.
	Unanswered bool
}

// writes reports whether the revision writes a source, by a hook or a manifest.
func (r *Record) writes(source Object) bool {
	return slices.Contains(r.HookSources, source) || slices.Contains(r.Sources, source)
}

// Operation is what a revision does, as the events of hooks name it.
type Operation string

// The operations.
const (
	Install  Operation = "install"
	Upgrade  Operation = "upgrade"
	Rollback Operation = "rollback"
	Delete   Operation = "delete"
)

// Hook is a hook as a record lists it.
type Hook struct {
	Kind   string
	Events []string
	// Phase is the phase of the hook's run in this revision, empty if it has not started.
	Phase string
	// Commands holds the command line of each container.
	Commands []string
	// Sources are the Secrets and ConfigMaps that the hook writes.
	Sources []Object
}

// kickWaitCommand finds `kick wait` and `kick restart --wait` within one command.
var kickWaitCommand = regexp.MustCompile(`\bkick\s([^;&|\n]*\s)?(--)?wait(\s|$)`)

// RecordOf returns the parts of a Record that follow from the hooks of a revision.
func RecordOf(operation Operation, hooks []Hook) Record {
	record := Record{Rollback: operation == Rollback, Progress: progressOf(operation, hooks)}
	for _, hook := range hooks {
		belongs := hook.runsBefore(operation) || hook.runsAfter(operation)
		if hook.Phase == "" || !belongs {
			continue
		}
		record.HookSources = append(record.HookSources, hook.Sources...)
		if hook.Phase == "Running" && slices.ContainsFunc(hook.Commands, kickWaitCommand.MatchString) {
			record.HookWaitsForRestart = true
		}
	}
	return record
}

func (h Hook) runsBefore(o Operation) bool { return slices.Contains(h.Events, "pre-"+string(o)) }
func (h Hook) runsAfter(o Operation) bool  { return slices.Contains(h.Events, "post-"+string(o)) }

// done reports whether Helm has no need to wait for the hook. Helm waits only for Jobs and Pods.
func (h Hook) done() bool {
	helmWaits := h.Kind == "Job" || h.Kind == "Pod"
	doneAtOnce := h.Phase == "Running" && !helmWaits
	return h.Phase == "Succeeded" || doneAtOnce
}

func progressOf(operation Operation, hooks []Hook) Progress {
	var preHooks, started, done, failed int
	for _, hook := range hooks {
		switch {
		case hook.runsBefore(operation):
			preHooks++
		case hook.runsAfter(operation) && hook.Phase != "":
			return Applied
		default:
			continue
		}
		if hook.Phase != "" {
			started++
		}
		if hook.done() {
			done++
		} else if hook.Phase == "Failed" && !hook.runsAfter(operation) {
			failed++
		}
	}
	partlyRun := started > 0 && started < preHooks
	switch {
	case operation == Delete, partlyRun, failed > 0:
		return BeforeManifests
	case done == preHooks:
		return Applying
	default:
		return MaybeApplying
	}
}
