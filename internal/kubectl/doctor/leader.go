package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/core/textutil"
)

func checkLeader(ctx context.Context, c *checker) {
	const singleReplica = "leader election is disabled: a single replica does all the work"
	if !c.manager.ElectsLeader() {
		c.hasLeader = c.manager.Ready()
		c.ok(singleReplica)
		return
	}
	fix := fmt.Sprintf("as an administrator, check KICK's logs: kubectl -n %s logs -l %s", c.Namespace, c.podSelector())
	leader, err := health.ReadLeader(ctx, c.Client, c.Namespace)
	if c.reportError(err, "the leader election Lease") {
		return
	}
	settingUnknown := c.manager == nil
	if settingUnknown && leader.Absent(c.Now()) && c.AskForHealth != nil {
		_, answer := c.AskForHealth()
		switch found := answer.WithoutLeader(); {
		case found.Unknown != "":
			c.report(Problem, "as an administrator, run: kubectl kick doctor", "cannot tell whether KICK works: %s", found.Unknown)
			return
		case answer.NotPermitted:
			c.report(Problem, "as an administrator, run: kubectl kick doctor", "KICK seems not to be running: %s", found.NotRunning)
			return
		case found.NotRunning == "":
			c.hasLeader = true
			c.ok(singleReplica)
			return
		}
	}
	switch {
	case leader == health.Leader{}:
		c.report(Problem, fix, "no leader has been elected: the Lease %s/%s does not exist", c.Namespace, v1alpha1.LeaderLease)
	case leader.Pod == "" && !leader.Absent(c.Now()): // The other replicas may not have noticed yet that the Lease is free.
		c.report(Warning, "in a few seconds, run: kubectl kick doctor",
			"the leader has just stepped down, which is normal during an upgrade")
	case leader.Pod == "" || leader.RenewedAt.IsZero():
		c.report(Problem, fix, "there is no leader, so KICK restarts nothing")
	case leader.Absent(c.Now()):
		c.report(Problem, fix, "there is no leader, so KICK restarts nothing: %s last renewed the Lease %s ago", leader.Pod,
			c.Now().Sub(leader.RenewedAt).Round(time.Second))
	default:
		c.hasLeader = true
		c.ok("%s is the leader", leader.Pod)
	}
}

// checkFailures reports the work that the leader cannot finish.
func checkFailures(ctx context.Context, c *checker) {
	if !c.hasLeader {
		return // Only a leader reports failures.
	}
	summary, err := health.ReadFailures(ctx, c.Client, c.Namespace, c.Now())
	scope := c.Scope
	if apierrors.IsForbidden(err) && c.AskForHealth != nil {
		namespace, answer := c.AskForHealth()
		switch cause := cmp.Or(answer.NotRunning, answer.Unknown); {
		case cause != "":
			err = errors.New(cause)
		case !answer.NotPermitted:
			scope = namespace
			summary = answer.Failures
			err = nil
		}
	}
	if c.reportError(err, "whether KICK can do its work") {
		return
	}
	if scope != c.Scope {
		c.report(Skipped, "run kubectl kick doctor -n NAMESPACE",
			"cannot check whether KICK can do its work outside namespace %s: you may ask only about namespaces that you name", scope)
	}
	summary = summary.In(scope)
	shown := summary.Failures[:min(len(summary.Failures), maxReportedWorkloads)]
	for _, failure := range shown {
		c.report(Problem, "fix the cause of this error; KICK keeps trying", "%s", failure)
	}
	switch more := summary.Count() - len(shown); {
	case more > 0:
		c.report(Problem, "run kubectl get events -A --field-selector reason=KickError", "KICK has %s",
			textutil.Plural(more, "more failure", "more failures"))
	case len(shown) == 0 && scope != "":
		c.ok("KICK reports no work that keeps failing in namespace %s", scope)
	case len(shown) == 0:
		c.ok("KICK reports no work that keeps failing")
	}
}
