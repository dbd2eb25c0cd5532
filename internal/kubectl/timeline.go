package kubectl

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/timeline"
)

func newTimeline(p *plugin) *cobra.Command {
	var (
		everywhere bool
		since      time.Duration
		as         string
	)
	cmd := &cobra.Command{
		Use:   "timeline [KIND/NAME]",
		Short: "Show changes, waits, restarts and rollouts on a timeline",
		Long: "Shows the changes, waits, restarts and rollouts of one workload or of a whole namespace, as text, an SVG image or an\n" +
			"HTML page. It reads KickRequests, which keep the last ten restarts of each workload, and events, which cover about\n" +
			"the last hour.",
		Example: "  kubectl kick timeline deployment/web\n  kubectl kick timeline -A --since 2h -o html > kick.html",
		Args:    cobra.MaximumNArgs(2),
		RunE: p.withSession(func(ctx context.Context, s *session, arguments []string) error {
			wanted, err := requestFilter(arguments, true, true)
			if err != nil {
				return err
			}
			list, err := s.Requests(ctx, everywhere)
			if err != nil {
				return err
			}
			_, _, _ = s.readablePolicies(ctx) // For its remark, as in status.
			requests := slices.DeleteFunc(list.Items, func(r v1alpha1.KickRequest) bool { return !wanted(&r) })
			for i := range requests {
				s.NameCanary(ctx, &requests[i])
			}
			var events corev1.EventList // The roles view and edit do not cover events.k8s.io.
			if err := s.Client.List(ctx, &events, s.In(everywhere)); apierrors.IsForbidden(err) {
				s.remark("Not seen: events, which you may not list; the timeline only uses KickRequests.")
			} else if err != nil {
				return fmt.Errorf("list the events: %w", err)
			}
			from := s.Now().Add(-since)
			if since == 0 {
				from = timeline.Reach(requests, s.Now().Add(-24*time.Hour))
			}
			made := timeline.Of(requests, events.Items, from, s.Now())
			return write(p.Out, as, made, made.WriteText)
		}),
	}
	cmd.Flags().BoolVarP(&everywhere, "all-namespaces", "A", false, "Include all namespaces")
	durationFlag(cmd, &since, "since", 0, "How far to go back, such as 2h or 7d (default: a day, or the oldest recorded restart)")
	formatFlag(cmd, &as, formatText, formatSVG, formatHTML, formatJSON, formatYAML)
	return cmd
}
