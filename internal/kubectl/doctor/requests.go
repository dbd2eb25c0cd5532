package doctor

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// maxReportedWorkloads limits the findings of one sort, of which each names a workload.
const maxReportedWorkloads = 10

// checkRequests looks for restarts that need the user's attention.
func checkRequests(ctx context.Context, e *checker) {
	var list v1alpha1.KickRequestList
	if err := e.Client.List(ctx, &list); e.reportError(err, "the KickRequests of all namespaces") {
		return
	}
	checkFlapping(e, list.Items)
	bad := 0
	waiting := 0
	for i := range list.Items {
		object := &list.Items[i]
		if object.Status.Phase.Waiting() {
			waiting++
		}
		stalled := meta.FindStatusCondition(object.Status.Conditions, v1alpha1.ConditionStalled)
		if stalled == nil || stalled.Status != metav1.ConditionTrue {
			continue
		}
		if bad++; bad <= maxReportedWorkloads {
			target := connection.TargetOf(object)
			e.report(Warning, fmt.Sprintf("run kubectl kick explain %s -n %s", target.ID(), object.Namespace),
				"%s, %s: %s", displayName(target), stalled.Reason, stalled.Message)
		}
	}
	if bad > maxReportedWorkloads {
		e.report(Warning, "run kubectl kick status -A", "%s your attention",
			textutil.Plural(bad-maxReportedWorkloads, "more restart needs", "more restarts need"))
	}
	if bad == 0 {
		e.ok("no restart needs your attention; %s waiting", textutil.Plural(waiting, "restart is", "restarts are"))
	}
}

// checkFlapping names the writers of the sources that have made a minimum interval grow. It reports only an interval that a restart
// still waits for: the streak stays in the status long after the sources have stopped changing.
func checkFlapping(e *checker, requests []v1alpha1.KickRequest) {
	count := 0
	for i := range requests {
		object := &requests[i]
		last := object.Status.CurrentRollout
		gate := object.Status.Gate
		waiting := gate != nil && gate.Reason == v1alpha1.ReasonMinInterval && requeststatus.StampTime(gate.EndsAt).After(e.Now())
		if !waiting || !requeststatus.Flapping(last) {
			continue
		}
		if count++; count <= maxReportedWorkloads {
			e.report(Warning, "change the Secret or ConfigMap less often, label it kick.dev/ignore=true, "+
				"or lower the policy's restart.minInterval",
				"%s: KICK waits longer between restarts, because Secrets or ConfigMaps keep changing; they are written by %s",
				displayName(connection.TargetOf(object)), last.StreakWriters)
		}
	}
	if count > maxReportedWorkloads {
		e.report(Warning, "run kubectl get events -A --field-selector reason=SourceFlapping",
			"KICK also waits longer between restarts of %s", textutil.Plural(count-maxReportedWorkloads, "more workload", "more workloads"))
	}
}

func displayName(key workload.Key) string {
	return key.ID().String() + " in namespace " + key.Namespace
}
