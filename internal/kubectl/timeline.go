package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/timeline"
)

func newTimeline(p *plugin) *cobra.Command {
	var (
		namespaces       namespaceFlags
		since            time.Duration
		format, selector string
	)
	cmd := &cobra.Command{
		Use:   "timeline [KIND/NAME | secret/NAME | configmap/NAME]",
		Short: "Show changes, waits, restarts and rollouts on a timeline",
		Long: "Shows the changes, waits, restarts and rollouts of one workload or of a whole namespace, as text, an SVG image or an\n" +
			"HTML page. It reads KickRequests, which keep the last ten restarts of each workload, and events, which cover about\n" +
			"the last hour. With a Secret or ConfigMap, it shows the workloads that restarted or wait because of it.\n" +
			"The image and the page use the time zone of the policies' windows, or UTC if there are several.",
		Example: "  kubectl kick timeline deployment/web\n  kubectl kick timeline -A --since 2h -o html > kick.html",
		Args:    cobra.MaximumNArgs(2),
		RunE: p.withSession(func(ctx context.Context, s *session.Session, arguments []string) error {
			in := namespaces.selected(s.Namespace)
			lists, unlisted := s.RequestsIn(ctx, in)
			if len(lists) == 0 {
				return unlisted
			}
			listed := slices.Sorted(maps.Keys(lists))
			for _, missing := range s.MissingNamespaces(ctx, in, lists) {
				s.PrintErrLine("Warning: %v", missing)
			}
			if unlisted != nil {
				in = connection.Namespaces{Names: listed}
			}
			s = s.InNamespace(cmp.Or(cmp.Or(in.Names...), s.Namespace))
			filter, err := newRequestFilter(ctx, s, filterInput{
				command: "timeline", arguments: arguments, selector: selector, namespaces: in,
			})
			if err != nil {
				return err
			}
			filter.inHistory = true
			policies, _, _ := s.ReadablePolicies(ctx) // The timeline works without them.
			requests := slices.DeleteFunc(lists.Sorted(), func(r v1alpha1.KickRequest) bool { return !filter.matches(ctx, &r) })
			for i := range requests {
				s.ResolveCanaryName(ctx, &requests[i])
			}
			events, err := eventsIn(ctx, s, listed)
			if err != nil {
				return err
			}
			from := s.Now().Add(-since)
			if since == 0 {
				from = timeline.EarliestStart(requests, s.Now().Add(-24*time.Hour))
			}
			result := timeline.Of(requests, events, from, s.Now())
			result.UsePolicies(s.Namespace, policies)
			return errors.Join(write(p.Out, format, result, result.WriteText), unlisted)
		}),
	}
	namespaces.addTo(cmd, "Include all namespaces")
	cmd.Flags().StringVarP(&selector, "selector", "l", "", "Show the workloads with these labels")
	durationFlag(cmd, &since, "since", 0, "How far to go back, such as 2h or 7d (default: a day, or the oldest recorded restart)")
	formatFlag(cmd, &format, formatText, formatSVG, formatHTML, formatJSON, formatYAML)
	return cmd
}

// eventsIn leaves out the namespaces in which the user may not list events, and says so.
func eventsIn(ctx context.Context, s *session.Session, namespaces []string) (events []corev1.Event, err error) {
	var forbidden []string
	for _, namespace := range namespaces {
		var list corev1.EventList // The roles view and edit do not cover events.k8s.io.
		if err := s.Client.List(ctx, &list, client.InNamespace(namespace)); apierrors.IsForbidden(err) {
			forbidden = append(forbidden, namespace)
		} else if err != nil {
			return nil, fmt.Errorf("list the events: %w", err)
		}
		events = append(events, list.Items...)
	}
	switch len(forbidden) {
	case 0:
	case len(namespaces):
		s.PrintErrLine("Not seen: events, which you may not list; the timeline only uses KickRequests.")
	default:
		s.PrintErrLine("Not seen: events in %s, which you may not list; there the timeline only uses KickRequests.",
			connection.Namespaces{Names: forbidden})
	}
	return events, nil
}
