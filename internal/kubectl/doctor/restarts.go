package doctor

import (
	"context"
	"errors"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// parallelDryRuns limits the load on the cluster's webhooks.
const parallelDryRuns = 8

// checkRestarts sends KICK's restart of each managed workload as a dry run, to find a denial before a rotation depends on that restart.
func checkRestarts(ctx context.Context, c *checker) {
	const subject = "whether the API server accepts KICK's restarts"
	targets := restartTargets(ctx, c)
	if len(targets) == 0 {
		return
	}
	account := c.serviceAccountClient(ctx, subject)
	if account == nil {
		return
	}
	dryRun := &workload.Client{Live: c.Client, Writer: account}
	stamp := c.Now().UTC().Format(time.RFC3339)
	errs := make([]error, len(targets))
	workqueue.ParallelizeUntil(ctx, parallelDryRuns, len(targets), func(i int) { errs[i] = dryRun.Stamp(ctx, targets[i], stamp) })
	if c.reportError(ctx.Err(), subject) {
		return
	}
	var failed []string
	for i, err := range errs {
		if err == nil {
			continue
		}
		failed = append(failed, displayName(targets[i].Key))
		if len(failed) <= maxReportedWorkloads {
			reportFailedDryRun(c, targets[i].Key, stamp, err)
		}
	}
	switch {
	case len(failed) == 0:
		c.ok("the API server accepts KICK's restart of %s%s (tested with a dry run)",
			textutil.Plural(len(targets), "workload", "workloads"), c.inScope())
	case len(failed) > maxReportedWorkloads:
		c.report(Warning, "fix the workloads above and run kubectl kick doctor again, or check one namespace with -n",
			"the dry run of a restart also failed for %s", textutil.JoinShort(failed[maxReportedWorkloads:]))
	}
}

// restartTargets returns the managed workloads, except for those whose Pod template a Rollout or Flagger runs. KICK never restarts these.
func restartTargets(ctx context.Context, c *checker) []*workload.Workload {
	all, err := (&workload.Client{Live: c.Client}).InNamespace(ctx, c.Scope)
	if c.reportError(err, "the restarts of the workloads of "+c.scopeName()) {
		return nil
	}
	referenced := map[workload.Key]bool{}
	for _, w := range all {
		if key, ok := w.ReferencedWorkload(); ok {
			referenced[key] = true
		}
	}
	var targets []*workload.Workload
	for _, w := range all {
		if referenced[w.Key] || w.Key.Namespace == c.Namespace {
			continue
		}
		policies, ok := c.policiesIn(ctx, w.Key.Namespace)
		if !ok {
			return nil
		}
		if policy.EffectiveFor(policies, w.ForPolicy()).Managed() {
			targets = append(targets, w)
		}
	}
	return targets
}

func reportFailedDryRun(c *checker, key workload.Key, stamp string, err error) {
	switch denial, own := workload.OwnPolicyDenial(c.manager.Deployment.Name, err); {
	case own:
		c.report(Warning, workload.TouchAdvice(key, stamp), "KICK cannot restart %s: %s", displayName(key), denial)
	case errors.Is(err, workload.ErrWorkloadChanged):
		c.report(Skipped, "run kubectl kick doctor again", "cannot check %s: the workload changed during the dry run", displayName(key))
	default:
		c.report(Warning, "fix the cause of this error, then run kubectl kick doctor again",
			"the dry run of KICK's restart of %s failed: %v", displayName(key), err)
	}
}
