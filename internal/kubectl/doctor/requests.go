package doctor

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// mostWorkloads limits the findings of one sort, of which each names a workload.
const mostWorkloads = 10

// checkRequests looks for restarts that need the user's attention.
func checkRequests(ctx context.Context, e *examination) {
	var list v1alpha1.KickRequestList
	if err := e.Client.List(ctx, &list); e.failed(err, "the KickRequests of all namespaces") {
		return
	}
	checkFlapping(e, list.Items)
	bad, waiting := 0, 0
	for i := range list.Items {
		of := &list.Items[i]
		if of.Status.Phase.Waiting() {
			waiting++
		}
		stalled := meta.FindStatusCondition(of.Status.Conditions, v1alpha1.ConditionStalled)
		if stalled == nil || stalled.Status != metav1.ConditionTrue {
			continue
		}
		if bad++; bad <= mostWorkloads {
			target := connection.TargetOf(of)
			e.found(Warning, fmt.Sprintf("run kubectl kick explain %s -n %s", target.ID(), of.Namespace),
				"%s, %s: %s", located(target), stalled.Reason, stalled.Message)
		}
	}
	if bad > mostWorkloads {
		e.found(Warning, "run kubectl kick status -A", "%s your attention",
			words.Count(bad-mostWorkloads, "more restart needs", "more restarts need"))
	}
	if bad == 0 {
		e.ok("no restart needs your attention; %s waiting", words.Count(waiting, "restart is", "restarts are"))
	}
}

// checkFlapping names the writers of the sources that have made a minimum interval grow. It reports only an interval that a restart
// still waits for: the streak stays in the status long after the sources have stopped changing.
func checkFlapping(e *examination, requests []v1alpha1.KickRequest) {
	count := 0
	for i := range requests {
		of := &requests[i]
		last, gate := of.Status.CurrentRollout, of.Status.Gate
		waiting := gate != nil && gate.Reason == v1alpha1.ReasonMinInterval && stored.TimeOf(gate.EndsAt).After(e.Now())
		if !waiting || !stored.Flapping(last) {
			continue
		}
		if count++; count <= mostWorkloads {
			e.found(Warning, "change the Secret or ConfigMap less often, label it kick.dev/ignore=true, "+
				"or lower the policy's restart.minInterval",
				"%s: KICK waits longer between restarts, because Secrets or ConfigMaps keep changing; they are written by %s",
				located(connection.TargetOf(of)), last.StreakWriters)
		}
	}
	if count > mostWorkloads {
		e.found(Warning, "run kubectl get events -A --field-selector reason=SourceFlapping",
			"KICK also waits longer between restarts of %s", words.Count(count-mostWorkloads, "more workload", "more workloads"))
	}
}

func located(key workload.Key) string { return key.ID().String() + " in namespace " + key.Namespace }
