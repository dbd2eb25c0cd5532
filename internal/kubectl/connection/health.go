package connection

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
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
	// withoutWebhook is true if the user has the permission to ask, but no webhook is registered that would answer.
	withoutWebhook bool
}

const (
	noLeader      = "it has no leader"
	webhookSilent = "its webhook does not answer"
)

// Health reads KICK's health for some namespaces. The empty namespace stands for all. A cluster without KICK's CRDs has no problem.
func (c *Cluster) Health(ctx context.Context, namespaces ...string) Health {
	if _, err := c.Client.RESTMapper().RESTMapping(RequestType.GroupVersionKind().GroupKind()); err != nil {
		return Health{}
	}
	if found := c.checkRunning(ctx, cmp.Or(cmp.Or(namespaces...), c.Namespace)); found.NotRunning != "" || found.Unknown != "" {
		return found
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

// checkRunning finds no problem if KICK runs, or if the user may not read what would show otherwise. It may ask KICK about the namespace.
func (c *Cluster) checkRunning(ctx context.Context, namespace string) Health {
	leader, leaseErr := health.ReadLeader(ctx, c.Client, c.KickNamespace)
	if leaseErr == nil && leader.Pod != "" && !leader.Absent(c.Now()) {
		return Health{}
	}
	manager, managerErr := c.Manager(ctx)
	leaseShowsNoLeader := leaseErr == nil && leader.Absent(c.Now())
	switch {
	case managerErr != nil && leaseShowsNoLeader && !leader.RenewedAt.IsZero(): // Without a Lease, KICK may be in another namespace.
		return c.AskForHealth(ctx, namespace).WithoutLeader()
	case managerErr != nil:
		return Health{}
	case manager == nil:
		return Health{NotRunning: "it is not installed in namespace " + c.KickNamespace}
	case manager.SwitchedOff():
		name := client.ObjectKeyFromObject(manager.Deployment)
		return Health{NotRunning: fmt.Sprintf("it is switched off (the Deployment %s has 0 replicas)", name)}
	case leaseShowsNoLeader && manager.ElectsLeader():
		return Health{NotRunning: noLeader}
	case !manager.Ready():
		return Health{NotRunning: "none of its replicas is ready"}
	default:
		return Health{}
	}
}

// WithoutLeader combines the result of AskForHealth with a Lease that shows no leader. The Lease alone does not prove an outage, because it
// stays when leader election is switched off. The webhook knows that setting.
func (h Health) WithoutLeader() Health {
	switch {
	case h.Unknown == webhookSilent:
		return Health{NotRunning: noLeader}
	case h.Unknown != "" || h.withoutWebhook:
		return Health{Unknown: noLeader + ", so it restarts nothing unless leader election is switched off"}
	case h.NotPermitted:
		return Health{NotRunning: noLeader + " (if leader election is switched off, ask an administrator to delete the old Lease " +
			v1alpha1.LeaderLease + ")"}
	default:
		return h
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
		return Health{Unknown: webhookSilent}
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err): // Without the webhook, the question is an invalid request.
		return Health{NotPermitted: true, withoutWebhook: apierrors.IsInvalid(err)}
	default:
		return Health{Unknown: err.Error()}
	}
}
