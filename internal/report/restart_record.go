package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Causes lists the manual restart, if any, and the changes that led to a restart.
func Causes(record *v1alpha1.RestartRecord) []v1alpha1.SourceChange {
	if record.Manual == nil {
		return record.Sources
	}
	requester := v1alpha1.SourceChange{Kind: v1alpha1.Manual, Name: record.Manual.RequestedBy, ChangedAt: record.Manual.RequestedAt}
	return slices.Concat([]v1alpha1.SourceChange{requester}, record.Sources)
}

// DescribeRestart says in one line what led to a restart and what it waited for. The user's reason comes last, because an event may
// truncate it.
func DescribeRestart(record *v1alpha1.RestartRecord) string {
	parts := []string{sourceList(Causes(record), record.SourcesOmitted)}
	if waited := record.Waited; waited != nil {
		length := duration.HumanDuration(max(0, record.StartedAt.Sub(waited.Since.Time)))
		parts = append(parts, fmt.Sprintf("waited %s (%s)", length, strings.Join(waited.Reasons, ", ")))
	}
	parts = append(parts, describeBypasses(record)...)
	if record.ReplacedRestartAt != "" {
		parts = append(parts, "this replaces the restart that spec.restartAt had scheduled for "+record.ReplacedRestartAt)
	}
	if len(record.AlsoAsked) > 0 {
		parts = append(parts, "also requested by "+strings.Join(otherRequesters(record), ", "))
	}
	if manual := record.Manual; manual != nil {
		if manual.Override {
			parts = append(parts, "with override")
		}
		if len(manual.OverrideSuspend) > 0 {
			parts = append(parts, "despite the suspension of "+strings.Join(manual.OverrideSuspend, ", "))
		}
		if manual.Reason != "" {
			parts = append(parts, fmt.Sprintf("reason: %q", manual.Reason))
		}
	}
	return strings.Join(parts, "; ")
}

// describeBypasses lists the checks of the gate that a restart bypassed: windows before a certificate expires, and the wait for a canary.
func describeBypasses(record *v1alpha1.RestartRecord) (parts []string) {
	if expiry := record.Expiry; expiry != nil {
		running := expiry.Certificate
		parts = append(parts, fmt.Sprintf("bypassed the windows of %s, as schedule.expiry allows (the Pods' certificate from %s "+
			"expires at %s)",
			strings.Join(expiry.Policies, ", "), textutil.ObjectName(running.Kind, running.Name),
			running.EndsAt.UTC().Format(time.RFC3339)))
	}
	for _, proceed := range record.Proceeded {
		part := fmt.Sprintf("%s allowed restarts to proceed without waiting for the canary %s", proceed.RequestedBy, proceed.Canary)
		if proceed.Override {
			part += " with override"
		}
		parts = append(parts, part)
	}
	return parts
}

func otherRequesters(record *v1alpha1.RestartRecord) (requesters []string) {
	for _, manual := range record.AlsoAsked {
		requester := manual.RequestedBy
		if manual.Reason != "" {
			requester += fmt.Sprintf(" (%q)", manual.Reason)
		}
		requesters = append(requesters, requester)
	}
	return requesters
}

// LogValues returns an ended restart as the keys and values of a log line.
func LogValues(record *v1alpha1.RestartRecord) []any {
	sources := make([]string, 0, len(record.Sources))
	for _, source := range record.Sources {
		sources = append(sources, string(source.Kind)+"/"+source.Name)
	}
	values := []any{
		"startedAt", record.StartedAt.UTC().Format(time.RFC3339), "endedAt", record.EndedAt.UTC().Format(time.RFC3339),
		"result", record.Result, "sources", sources,
	}
	if record.SourcesOmitted > 0 {
		values = append(values, "sourcesOmitted", record.SourcesOmitted)
	}
	if manual := record.Manual; manual != nil {
		values = append(values, "requestedBy", manual.RequestedBy, "reason", manual.Reason, "override", manual.Override)
		if len(manual.OverrideSuspend) > 0 {
			values = append(values, "overrideSuspend", manual.OverrideSuspend)
		}
	}
	if len(record.AlsoAsked) > 0 {
		values = append(values, "alsoAskedBy", otherRequesters(record))
	}
	if bypasses := describeBypasses(record); len(bypasses) > 0 {
		values = append(values, "exceptions", bypasses)
	}
	if record.ReplacedRestartAt != "" {
		values = append(values, "replacedRestartAt", record.ReplacedRestartAt)
	}
	if waited := record.Waited; waited != nil {
		values = append(values, "waitedSince", waited.Since.UTC().Format(time.RFC3339), "waitedFor", waited.Reasons)
	}
	if record.Failure != "" {
		values = append(values, "failure", record.Failure)
	}
	return values
}
