package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/outage"
)

// maxReportedWorkloads limits the results of a check that reports one result for each workload.
const maxReportedWorkloads = 10

// checkRequests looks for restarts that need the user's attention.
func checkRequests(ctx context.Context, c *checker) {
	var list v1alpha1.KickRequestList
	if err := c.Client.List(ctx, &list, client.InNamespace(c.Scope)); c.reportError(err, "the KickRequests of "+c.scopeName()) {
		return
	}
	warned := checkOutages(ctx, c, list.Items)
	checkFlapping(c, list.Items)
	needAttention := 0
	waiting := 0
	for i := range list.Items {
		request := &list.Items[i]
		if request.Status.Phase.Waiting() {
			waiting++
		}
		awaitsDeletion := requeststatus.StageOf(&request.Status) == requeststatus.AwaitingReplacement
		awaitsResume := request.Status.Ready().Reason == v1alpha1.ReasonPaused
		stalled := cmp.Or(meta.FindStatusCondition(request.Status.Conditions, v1alpha1.ConditionStalled), &metav1.Condition{})
		if stalled.Status != metav1.ConditionTrue && !awaitsDeletion && !awaitsResume {
			continue
		}
		needAttention++
		if needAttention <= maxReportedWorkloads {
			target := workload.TargetOf(request)
			fix := advice.Explain.On(advice.In(request.Namespace, target.ID().String()), "")[0].Command()
			message := slices.DeleteFunc(textutil.Parts(stalled.Message), func(part string) bool { return strings.HasSuffix(part, fix) })
			c.report(Warning, "run "+fix, "%s, %s: %s", displayName(target), stalled.Reason, textutil.JoinParts(message...))
		}
	}
	if needAttention > maxReportedWorkloads {
		c.report(Warning, "run kubectl kick status "+c.scopeFlag(), "%s your attention",
			textutil.Plural(needAttention-maxReportedWorkloads, "more restart needs", "more restarts need"))
	}
	if needAttention == 0 && !warned {
		c.ok("no restart%s needs your attention; %s waiting", c.inScope(), textutil.Plural(waiting, "restart is", "restarts are"))
	}
}

// checkOutages warns of the workloads that are down and the Pods that fail, which no request shows.
func checkOutages(ctx context.Context, c *checker, requests []v1alpha1.KickRequest) (warned bool) {
	resolver := &facts.Resolver{
		Cache: inspect.ReadablePolicies(c.Client), Workloads: &workload.Client{Live: c.Client}, OwnNamespace: c.Namespace,
	}
	suspects, listErr := outage.Suspects(ctx, resolver, c.Scope, requests, c.Now())
	suspects = slices.DeleteFunc(suspects, func(s outage.Suspect) bool { return !c.watches(s.Key.Namespace) })
	found, err := outage.Check(ctx, c.Client, suspects, c.Now())
	for _, w := range found.Down[:min(len(found.Down), maxReportedWorkloads)] {
		c.report(Warning, w.Advice().String(), "%s", w.Message())
	}
	if more := len(found.Down) - maxReportedWorkloads; more > 0 {
		c.report(Warning, "run kubectl kick scan "+c.scopeFlag()+" -o json", "%s down",
			textutil.Plural(more, "more workload is", "more workloads are"))
	}
	for _, pod := range found.Failing[:min(len(found.Failing), maxReportedWorkloads)] {
		c.report(Warning, pod.Advice().String(), "%s", pod.Detail)
	}
	c.reportError(cmp.Or(listErr, err), "whether a workload"+c.inScope()+" is down")
	return len(found.Down)+len(found.Failing) > 0
}

// checkFlapping names the writers of the sources that have made a minimum interval grow. It reports only an interval that a restart still
// waits for: the backoff level (streak) stays in the status long after the sources have stopped changing.
func checkFlapping(c *checker, requests []v1alpha1.KickRequest) {
	count := 0
	for i := range requests {
		request := &requests[i]
		restartRecord := request.Status.CurrentRollout
		gate := request.Status.Gate
		waiting := gate != nil && gate.Reason == v1alpha1.ReasonMinInterval && requeststatus.ParseRFC3339(gate.EndsAt).After(c.Now())
		if !waiting || !requeststatus.Flapping(restartRecord) {
			continue
		}
		count++
		if count <= maxReportedWorkloads {
			c.report(Warning, "change the Secret or ConfigMap less often, label it kick.dev/ignore=true, "+
				"or lower the policy's restart.minInterval",
				"%s: KICK waits longer between restarts, because Secrets or ConfigMaps keep changing; they are written by %s",
				displayName(workload.TargetOf(request)), restartRecord.StreakWriters)
		}
	}
	if count > maxReportedWorkloads {
		c.report(Warning, "run kubectl get events "+c.scopeFlag()+" --field-selector reason=SourceFlapping",
			"KICK also waits longer between restarts of %s", textutil.Plural(count-maxReportedWorkloads, "more workload", "more workloads"))
	}
}

func displayName(key workload.Key) string {
	return key.ID().String() + " in namespace " + key.Namespace
}
