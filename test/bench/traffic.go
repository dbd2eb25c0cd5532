package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/test/testbed"
)

const (
	kickNamespace = "kick-system"
	kickUser      = "system:serviceaccount:" + kickNamespace + ":kick"
)

// idleAfter is how long KICK has to send no request before its work counts as done. It exceeds every delay that batches writes.
const idleAfter = 4 * time.Second

// Traffic counts KICK's requests by verb and resource. It leaves out watches, the Lease with its events, the periodic health checks
// and reviews for the metrics endpoint, because changes in the cluster do not cause them.
type Traffic map[string]int

// trafficSince counts since a mark.
func (m *manager) trafficSince(mark testbed.AuditMark) (Traffic, error) {
	return m.trafficUntil(mark, time.Now())
}

// trafficUntil counts from a mark until a time. A mark that is taken while the API server is busy could split a line of the log.
func (m *manager) trafficUntil(mark testbed.AuditMark, end time.Time) (Traffic, error) {
	match := func(event testbed.AuditEvent) bool { return counts(event) && !event.Time.After(end) }
	events, err := m.bed.Audit().Events(testbed.AuditFilter{User: kickUser, From: mark, Match: match})
	if err != nil {
		return nil, err
	}
	traffic := Traffic{}
	for _, event := range events {
		traffic[nameOf(event)]++
	}
	return traffic, nil
}

func counts(event testbed.AuditEvent) bool {
	switch event.Resource {
	case "leases", "tokenreviews", "subjectaccessreviews", "validatingwebhookconfigurations":
		return false
	case "events":
		return event.Namespace != kickNamespace
	default:
		isHealthCheck := event.Resource == "kickrequests" && strings.Contains(event.URI, "dryRun=")
		return event.Verb != "watch" && !isHealthCheck
	}
}

func nameOf(event testbed.AuditEvent) string {
	if event.Resource == "" {
		return event.Verb + " discovery"
	}
	name := event.Verb + " " + event.Resource
	if event.Subresource != "" {
		name += "/" + event.Subresource
	}
	if event.Code >= 400 {
		name += fmt.Sprintf(" %d", event.Code)
	}
	return name
}

// Total counts reads and writes.
func (t Traffic) Total() int { return t.Reads() + t.Writes() }

// Reads counts gets and lists, except discovery.
func (t Traffic) Reads() int {
	return t.sum(func(verb, resource string) bool { return reads(verb) && resource != "discovery" })
}

// Writes counts the requests that are neither gets nor lists.
func (t Traffic) Writes() int { return t.sum(func(verb, _ string) bool { return !reads(verb) }) }

// SourceReads are reads of the content of single Secrets and ConfigMaps.
func (t Traffic) SourceReads() int {
	return t.sum(func(verb, resource string) bool {
		isSource := strings.HasPrefix(resource, "secrets") || strings.HasPrefix(resource, "configmaps")
		return verb == "get" && isSource
	})
}

// readsOf counts the gets and lists of one kind, including those that failed.
func (t Traffic) readsOf(kind string) int {
	return t.sum(func(verb, resource string) bool { return reads(verb) && strings.HasPrefix(resource, kind) })
}

// of counts the writes of one kind, and of its status.
func (t Traffic) of(kind string) int {
	return t.sum(func(verb, resource string) bool {
		resource, _, _ = strings.Cut(resource, "/")
		return !reads(verb) && resource == kind
	})
}

func (t Traffic) sum(counts func(verb, resource string) bool) int {
	total := 0
	for name, n := range t {
		if verb, resource, _ := strings.Cut(name, " "); counts(verb, resource) {
			total += n
		}
	}
	return total
}

// String lists the counts.
func (t Traffic) String() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(t)) {
		parts = append(parts, fmt.Sprintf("%d× %s", t[name], name))
	}
	return strings.Join(parts, ", ")
}

func reads(verb string) bool { return verb == "get" || verb == "list" }

// waitForIdleTraffic waits until KICK has stopped sending requests, and returns the traffic since the mark.
func (m *manager) waitForIdleTraffic(ctx context.Context, mark testbed.AuditMark) (Traffic, error) {
	var traffic Traffic
	last := -1
	since := time.Now()
	err := poll(ctx, idleAfter/10, "KICK to have nothing to do", func() (bool, error) {
		var err error
		if traffic, err = m.trafficSince(mark); err != nil {
			return false, err
		}
		if total := traffic.sum(func(_, _ string) bool { return true }); total != last {
			last = total
			since = time.Now()
		}
		return time.Since(since) >= idleAfter, nil
	})
	return traffic, err
}

// restarts counts the patches of workloads.
func (t Traffic) restarts() int {
	return t.sum(func(verb, resource string) bool {
		isWorkload := resource == "deployments" || resource == "statefulsets"
		return verb == "patch" && isWorkload
	})
}
