package connection

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/health"
)

// Health says whether KICK is working, as far as the user may find that out. The zero value knows of no problem.
type Health struct {
	// NotRunning says why KICK is not running, and is empty while it runs.
	NotRunning string
	// Failures is the work that the running KICK cannot finish.
	Failures health.Summary
	// Unknown says why Failures may be incomplete, empty if the answer is complete or the user may not ask.
	Unknown string
	// NotPermitted is true if the user may not ask for the failures. That is normal for the role view.
	NotPermitted bool
}

const noLeader = "it has no leader"

// Health reads KICK's health for some namespaces. The empty namespace stands for all. A cluster without KICK's CRDs has no problem.
func (c *Cluster) Health(ctx context.Context, namespaces ...string) Health {
	if _, err := c.Client.RESTMapper().RESTMapping(RequestType.GroupVersionKind().GroupKind()); err != nil {
		return Health{}
	}
	if cause := c.whyNotRunning(ctx); cause != "" {
		return Health{NotRunning: cause}
	}
	failures, err := health.ReadFailures(ctx, c.Client, c.KickNamespace, c.Now())
	switch {
	case err == nil:
		return Health{Failures: failures.In(namespaces...)}
	case !apierrors.IsForbidden(err):
		return Health{Unknown: err.Error()}
	}
	var found Health
	for _, namespace := range namespaces {
		answer := c.AskForHealth(ctx, cmp.Or(namespace, c.Namespace))
		found.NotPermitted = found.NotPermitted || answer.NotPermitted
		if answer.NotRunning != "" {
			return answer
		}
		found.Failures = found.Failures.Union(answer.Failures)
		found.Unknown = cmp.Or(found.Unknown, answer.Unknown)
	}
	if slices.Contains(namespaces, metav1.NamespaceAll) {
		found.Unknown = cmp.Or(found.Unknown, "you may not ask about all namespaces; with the role edit or kick-restart, use -n NAMESPACE")
	}
	return found
}

// whyNotRunning is empty if KICK runs, or if the user may not read what would show otherwise.
func (c *Cluster) whyNotRunning(ctx context.Context) string {
	leader, leaseErr := health.ReadLeader(ctx, c.Client, c.KickNamespace)
	if leaseErr == nil && leader.Pod != "" && !leader.Absent(c.Now()) {
		return ""
	}
	manager, managerErr := c.Manager(ctx)
	leaseShowsNoLeader := leaseErr == nil && leader.Absent(c.Now())
	switch {
	case managerErr != nil && leaseShowsNoLeader && !leader.RenewedAt.IsZero(): // Without a Lease, KICK may be in another namespace.
		return noLeader
	case managerErr != nil:
		return ""
	case manager == nil:
		return "it is not installed in namespace " + c.KickNamespace
	case manager.SwitchedOff():
		return fmt.Sprintf("it is switched off (the Deployment %s/%s has 0 replicas)", c.KickNamespace, manager.Deployment.Name)
	case leaseShowsNoLeader && manager.ElectsLeader():
		return noLeader
	case !manager.Ready():
		return "none of its replicas is ready"
	default:
		return ""
	}
}

// AskForHealth asks KICK's webhook about a namespace, in a dry run of a request.
func (c *Cluster) AskForHealth(ctx context.Context, namespace string) Health {
	switch answer, err := health.Ask(ctx, c.Client, namespace); {
	case err == nil && answer.NoLeader:
		return Health{NotRunning: noLeader}
	case err == nil:
		return Health{Failures: answer.Summary}
	case health.Unreachable(err):
		return Health{Unknown: "its webhook does not answer"}
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err): // Without the webhook, the question is an invalid request.
		return Health{NotPermitted: true}
	default:
		return Health{Unknown: err.Error()}
	}
}
