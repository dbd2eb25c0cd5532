package kubectl

import (
	"cmp"
	"context"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/moment"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/outage"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// warnOfOutages prints and returns the warnings about workloads that are down and Pods that fail, in the namespaces of some lists.
func warnOfOutages(
	ctx context.Context, s *session.Session, lists connection.RequestLists, concerns func(*workload.Workload) bool,
) (warnings []string) {
	var suspects []outage.Suspect
	var keys []workload.Key
	var problem error
	namespaces := slices.Sorted(maps.Keys(lists))
	cluster, begin := s.AtOneMoment(namespaces)
	resolver := inspect.NewResolver(cluster, nil)
	for _, namespace := range namespaces {
		found, err := outage.Suspects(ctx, resolver, namespace, lists[namespace].Items, s.Now())
		problem = cmp.Or(problem, err)
		for _, suspect := range found {
			if concerns(suspect.Workload) {
				suspects = append(suspects, suspect)
				keys = append(keys, suspect.Key)
			}
		}
	}
	begin(moment.NamespacesOf(keys))
	found, err := outage.Check(ctx, cluster.Client, suspects, s.Now())
	warnings = found.Warnings()
	const cannotTell = "this command cannot tell whether a workload is down: "
	if problem = cmp.Or(problem, err); apierrors.IsForbidden(problem) {
		warnings = append(warnings, cannotTell+"you may not list the workloads, their Pods or their policies")
	} else if problem != nil {
		warnings = append(warnings, cannotTell+problem.Error())
	}
	return s.PrintNewWarnings(nil, warnings)
}
