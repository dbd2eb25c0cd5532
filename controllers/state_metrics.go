package controllers

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/report"
)

// stateMetricsTimeout bounds the reads of one scrape of the state metrics.
const stateMetricsTimeout = 5 * time.Second

// collectStateMetrics counts requests and policies in the cache.
func (c *Controllers) collectStateMetrics(resolver *facts.Resolver, now time.Time) (report.StateCounts, error) {
	ctx, cancel := context.WithTimeout(context.Background(), stateMetricsTimeout)
	defer cancel()
	var requests v1alpha1.KickRequestList
	if err := resolver.Cache.List(ctx, &requests); err != nil {
		return report.StateCounts{}, fmt.Errorf("list the requests: %w", err)
	}
	policies, err := resolver.ListPolicies(ctx, metav1.NamespaceAll)
	if err != nil {
		return report.StateCounts{}, err
	}
	counts := countByState(requests.Items, policies, now)
	counts.Down = c.outages.count(ctx, resolver, now)
	counts.LedgerRecords = c.Ledger.Size()
	counts.ChecksDone, counts.ChecksWaiting = c.progress()
	return counts, nil
}

func countByState(requests []v1alpha1.KickRequest, policies []v1alpha1.Policy, now time.Time) report.StateCounts {
	counts := report.StateCounts{
		Requests: map[v1alpha1.Phase]int{}, Blocked: map[string]int{}, Policies: map[string]int{},
		Namespaces: map[string]report.NamespaceCounts{},
	}
	for i := range requests {
		namespace := requests[i].Namespace
		status := &requests[i].Status
		phase := phaseOf(status)
		counts.Requests[phase]++
		if phase.Waiting() {
			counts.Blocked[status.Ready().Reason]++
		}
		if !phase.Terminal() || phase == v1alpha1.PhaseFailed {
			counts.Namespaces[namespace] = withRequest(counts.Namespaces[namespace], status, now)
		}
	}
	for _, inNamespace := range counts.Namespaces {
		counts.Stalled += inNamespace.Stalled
		counts.OldestWaiting = max(counts.OldestWaiting, inNamespace.OldestWaiting)
	}
	for i := range policies {
		status := "Unknown"
		if ready := meta.FindStatusCondition(policies[i].State().Conditions, v1alpha1.ConditionReady); ready != nil {
			status = string(ready.Status)
		}
		counts.Policies[status]++
	}
	return counts
}

// phaseOf counts a request without a status as Pending: it was created a moment ago.
func phaseOf(status *v1alpha1.KickRequestStatus) v1alpha1.Phase {
	return cmp.Or(status.Phase, v1alpha1.PhasePending)
}

// withRequest adds an open or failed request to the counts of its namespace.
func withRequest(counts report.NamespaceCounts, status *v1alpha1.KickRequestStatus, now time.Time) report.NamespaceCounts {
	if counts.Requests == nil {
		counts.Requests = map[v1alpha1.Phase]int{}
	}
	counts.Requests[phaseOf(status)]++
	if status.Ready().Reason == v1alpha1.ReasonPodsCrashing {
		counts.Crashing++
	}
	if since := status.OpenSince(); !since.IsZero() {
		counts.OldestWaiting = max(counts.OldestWaiting, now.Sub(since))
		if meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled) {
			counts.Stalled++
		}
	}
	return counts
}
