package main

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var (
	now       = time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC)
	changedAt = now.Add(-time.Minute)
	secret    = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
)

// restart is a kind of restart, and a column of the table.
type restart struct {
	title string
	// manual is nil for a restart that only a change has caused.
	manual *v1alpha1.ManualRestart
}

var restarts = []restart{
	{"Change", nil},
	{"Redirected restart", &v1alpha1.ManualRestart{Reason: v1alpha1.RedirectedReason}},
	{"Manual restart", &v1alpha1.ManualRestart{}},
	{"`--override`", &v1alpha1.ManualRestart{Override: true}},
	{"`--override-suspend`", &v1alpha1.ManualRestart{Override: true, OverrideSuspend: []string{"KickPolicy/example"}}},
}

// unblocked is the input for a workload whose Secret has changed, and that no check blocks.
func unblocked() gate.Input {
	return gate.Input{
		Policy: policy.Effective{Policies: []policy.Policy{{Name: "example", Provider: v1alpha1.ProviderNone}}},
		Now:    now, LatestChangeAt: changedAt, RequestedAt: changedAt,
		Stale: true, ChangesToDeliver: freshness.Changes{secret: changedAt}, ReleaseChanges: freshness.Changes{secret: changedAt},
	}
}

// request adds the restart to the input, as the package request does when it builds the input of the gate.
func (r restart) request(input gate.Input) gate.Input {
	if r.manual == nil {
		return input
	}
	manual := r.manual.DeepCopy()
	manual.RequestedAt.Time = now
	change := requeststatus.ManualAsChange(manual)
	input.Manual = true
	input.Override = manual.Override
	input.Policy = input.Policy.AfterSuspendOverride(manual)
	input.ChangesToDeliver = input.ChangesToDeliver.Merge(change)
	input.LatestChangeAt = now
	if !manual.Redirected() {
		input.ReleaseChanges = input.ReleaseChanges.Merge(change)
		input.ArgoRelease = nil // The newest change decides, and a manual restart belongs to no release.
	}
	return input
}
