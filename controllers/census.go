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

// censusPatience bounds the reads of a census, which are from the cache.
const censusPatience = 5 * time.Second

// census counts requests and policies in the cache.
func (c *Controllers) census(scopes *facts.Scopes, now time.Time) (report.Census, error) {
	ctx, cancel := context.WithTimeout(context.Background(), censusPatience)
	defer cancel()
	var requests v1alpha1.KickRequestList
	if err := scopes.Cache.List(ctx, &requests); err != nil {
		return report.Census{}, fmt.Errorf("list the requests: %w", err)
	}
	policies, err := scopes.Stored(ctx, metav1.NamespaceAll)
	if err != nil {
		return report.Census{}, err
	}
	counted := count(requests.Items, policies, now)
	counted.LedgerRecords = c.Ledger.Size()
	counted.ChecksDone, counted.ChecksWaiting = c.progress()
	return counted, nil
}

func count(requests []v1alpha1.KickRequest, policies []v1alpha1.Policy, now time.Time) report.Census {
	census := report.Census{
		Requests: map[v1alpha1.Phase]int{}, Blocked: map[string]int{}, Policies: map[string]int{},
		Namespaces: map[string]report.Backlog{},
	}
	for i := range requests {
		namespace, status := requests[i].Namespace, &requests[i].Status
		phase := phaseOf(status)
		census.Requests[phase]++
		if phase.Waiting() {
			census.Blocked[status.Ready().Reason]++
		}
		if !phase.Terminal() || phase == v1alpha1.PhaseFailed {
			census.Namespaces[namespace] = withRequest(census.Namespaces[namespace], status, now)
		}
	}
	for _, backlog := range census.Namespaces {
		census.Stalled += backlog.Stalled
		census.OldestWaiting = max(census.OldestWaiting, backlog.OldestWaiting)
	}
	for i := range policies {
		status := "Unknown"
		if ready := meta.FindStatusCondition(policies[i].State().Conditions, v1alpha1.ConditionReady); ready != nil {
			status = string(ready.Status)
		}
		census.Policies[status]++
	}
	return census
}

// phaseOf counts a request without a status as Pending: it was created a moment ago.
func phaseOf(status *v1alpha1.KickRequestStatus) v1alpha1.Phase {
	return cmp.Or(status.Phase, v1alpha1.PhasePending)
}

// withRequest adds an open or failed request to the backlog of its namespace.
func withRequest(backlog report.Backlog, status *v1alpha1.KickRequestStatus, now time.Time) report.Backlog {
	if backlog.Requests == nil {
		backlog.Requests = map[v1alpha1.Phase]int{}
	}
	backlog.Requests[phaseOf(status)]++
	if status.Ready().Reason == v1alpha1.ReasonPodsCrashing {
		backlog.Crashing++
	}
	if since := status.OpenSince(); !since.IsZero() {
		backlog.OldestWaiting = max(backlog.OldestWaiting, now.Sub(since))
		if meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled) {
			backlog.Stalled++
		}
	}
	return backlog
}
