package kubectl

import (
	"cmp"
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// warnOfSuspensions names the suspended policies, because a suspension shows in no request until a source changes. It also says which
// policies the user may not read.
func warnOfSuspensions(ctx context.Context, s *session.Session, in connection.Namespaces) {
	several := in.Single() == ""
	var suspended []string
	anyNamespaced := false
	policies, _, _ := s.InNamespace(cmp.Or(cmp.Or(in.Names...), s.Namespace)).ReadablePolicies(ctx)
	for _, p := range policies {
		if p.Suspended && !several {
			suspended = append(suspended, p.DisplayName())
			anyNamespaced = anyNamespaced || !p.Cluster
		}
	}
	if several {
		for _, object := range policiesIn(ctx, s, in) {
			switch parsed, _ := policy.Parse(object); {
			case parsed.Suspended && parsed.Cluster:
				suspended = append(suspended, parsed.DisplayName())
			case parsed.Suspended:
				suspended = append(suspended, parsed.DisplayName()+" in namespace "+object.GetNamespace())
				anyNamespaced = true
			}
		}
	}
	exception := ""
	if anyNamespaced {
		exception = " A suspended KickPolicy does not stop the workloads that an active policy also manages."
	}
	if slices.Sort(suspended); len(suspended) > 0 {
		s.PrintErrLine("Suspended: %s. Restarts of the selected workloads wait.%s",
			textutil.JoinShort(slices.Compact(suspended)), exception)
	}
}

// policiesIn lists the readable policies of each namespace, so it repeats the cluster policies.
func policiesIn(ctx context.Context, s *session.Session, in connection.Namespaces) (policies []v1alpha1.Policy) {
	cluster, namespaces, _ := s.ResolveAtOneMoment(ctx, in) // The list of KickRequests reports this error.
	for _, namespace := range namespaces {
		listed, _ := inspect.NewResolver(cluster, nil).ListPolicies(ctx, namespace)
		policies = append(policies, listed...)
	}
	return policies
}
