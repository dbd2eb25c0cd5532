package kubectl

import (
	"context"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/outage"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// warnOfOutages prints and returns the warnings about the workloads that are down, in the namespaces of some lists. No request shows that.
func warnOfOutages(
	ctx context.Context, s *session.Session, lists connection.RequestLists, concerns func(*workload.Workload) bool,
) (warnings []string) {
	var down []outage.Workload
	var problem string
	namespaces := slices.Sorted(maps.Keys(lists))
	cluster, _ := s.AtOneMoment(namespaces)
	resolver := inspect.NewResolver(cluster, nil)
	for _, namespace := range namespaces {
		found, err := resolver.Outages(ctx, namespace, lists[namespace].Items)
		for _, w := range found {
			if concerns(w) {
				down = append(down, outage.Of(w.Key))
			}
		}
		if apierrors.IsForbidden(err) {
			problem = "you may not list the workloads or their policies"
		} else if err != nil {
			problem = err.Error()
		}
	}
	warnings = outage.Warnings(down)
	if problem != "" {
		warnings = append(warnings, "this command cannot tell whether a workload is down: "+problem)
	}
	return s.PrintNewWarnings(nil, warnings)
}
