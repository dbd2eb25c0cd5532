package kubectl

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/cli-runtime/pkg/printers"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// statusOptions are the flags of the command status.
type statusOptions struct {
	allNamespaces, ended, failed, watch bool
	format, selector                    string
}

func newStatus(p *plugin) *cobra.Command {
	var options statusOptions
	cmd := &cobra.Command{
		Use:   "status [KIND/NAME | secret/NAME | configmap/NAME]",
		Short: "List the restarts that are waiting, running or failed",
		Long: "Lists the restarts that are waiting, running or failed, with the reason, the end of the wait if it is known, and the\n" +
			"changes that caused them. With a Secret or ConfigMap, it lists the restarts that its changes caused.\n\n" +
			"-o json and -o yaml include failed restarts only with --failed, --ended or the name of a workload.",
		Example: "  kubectl kick status -A\n  kubectl kick status -n shop -w\n  kubectl kick status deployment/web -o wide\n" +
			"  kubectl kick status secret/db -A\n  kubectl kick status -l team=shop -o json --failed",
		Args: cobra.MaximumNArgs(2),
		RunE: p.withSession(func(ctx context.Context, s *session.Session, arguments []string) error {
			warnOfSuspensions(ctx, s, options.allNamespaces)
			return showStatus(ctx, s, options, arguments)
		}),
	}
	flags := cmd.Flags()
	flags.BoolVarP(&options.allNamespaces, "all-namespaces", "A", false, "List restarts in all namespaces")
	flags.BoolVar(&options.ended, "ended", false, "Also list the KickRequests that succeeded or needed no restart")
	flags.BoolVar(&options.failed, "failed", false, "With -o json or -o yaml, also list the failed restarts, as the table does")
	flags.StringVarP(&options.selector, "selector", "l", "", "List the restarts of the workloads with these labels")
	flags.BoolVarP(&options.watch, "watch", "w", false, "Keep watching, and print every change")
	formatFlag(cmd, &options.format, formatText, formatWide, formatJSON, formatYAML)
	return cmd
}

func showStatus(ctx context.Context, s *session.Session, options statusOptions, arguments []string) error {
	filter, err := newRequestFilter(ctx, s, filterInput{
		command: "status", arguments: arguments, selector: options.selector, allNamespaces: options.allNamespaces,
	})
	if err != nil {
		return err
	}
	list, err := s.Requests(ctx, options.allNamespaces)
	if err != nil {
		return err
	}
	if len(list.Items) == 0 && !options.watch {
		if err := s.CheckNamespace(ctx, string(s.In(options.allNamespaces))); err != nil {
			return err
		}
	}
	found := slices.DeleteFunc(slices.Clone(list.Items), func(r v1alpha1.KickRequest) bool {
		shown := filter.workload != "" || options.shows(r.Status.Phase)
		return !shown || !filter.matches(ctx, &r)
	})
	slices.SortFunc(found, func(a, b v1alpha1.KickRequest) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	if len(found) == 0 && s.HealthAtStart.NotPermitted {
		s.PrintErrLine("Warning: %s", notAskedWarning)
	}
	if isEncoded(options.format) {
		if err := encodeStatus(ctx, s, options, filter, found); err != nil || !options.watch {
			return err
		}
		return watchEncoded(ctx, s, options, filter, list)
	}
	table := &statusTable{
		tabWriter: printers.GetNewTabWriter(s.Out), allNamespaces: options.allNamespaces, wide: options.format == formatWide,
	}
	for i := range found {
		s.ResolveCanaryName(ctx, &found[i])
		table.add(&found[i], s.Now())
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if len(found) == 0 {
		s.PrintErrLine("%s", emptyListMessage(ctx, s, options, filter))
	}
	// A table of only open or failed restarts does not suggest that a workload is up to date, so it saves the list of policies.
	if len(found) == 0 || options.ended || filter.workload != "" {
		resolver := inspect.NewResolver(s.Cluster, nil)
		if policies, _ := resolver.ListPolicies(ctx, string(s.In(options.allNamespaces))); resolver.RunsWithoutSecrets(policies) {
			s.PrintErrLine("%s, so changes of Secrets are not listed.", policy.SecretsNotFollowed)
		}
	}
	if !options.watch {
		return nil
	}
	show := func(kind watch.EventType, r *v1alpha1.KickRequest) (bool, error) {
		switch {
		case !filter.matches(ctx, r):
		case kind == watch.Deleted:
			reportDeletion(s, r)
		default:
			s.ResolveCanaryName(ctx, r)
			table.add(r, s.Now()) // A change is printed even if it ends the request.
		}
		return false, table.Flush()
	}
	watcher := &session.RequestWatcher{Session: s, AllNamespaces: options.allNamespaces, Handle: show}
	return watcher.Run(ctx, list)
}

// encodeStatus prints the requests that were found as one list. A watch prints each request as its own document, as
// kubectl get does.
func encodeStatus(
	ctx context.Context, s *session.Session, options statusOptions, filter *requestFilter, found []v1alpha1.KickRequest,
) error {
	unfiltered := filter.workload == "" && filter.source.Name == "" && options.selector == ""
	if len(found) == 0 && unfiltered && !options.watch {
		if doubt, _ := missedRestarts(ctx, s, namespaceFlags{all: options.allNamespaces}.selected(s.Namespace)); doubt != "" {
			return writeRequests(s, options.format, found, doubt)
		}
	}
	if !options.watch {
		return writeRequests(s, options.format, found)
	}
	for _, r := range found {
		if err := writeRequestDocument(s.Out, options.format, r); err != nil {
			return err
		}
	}
	return nil
}

// watchEncoded prints each change that follows the list.
func watchEncoded(
	ctx context.Context, s *session.Session, options statusOptions, filter *requestFilter, list *v1alpha1.KickRequestList,
) error {
	show := func(kind watch.EventType, r *v1alpha1.KickRequest) (bool, error) {
		switch {
		case !filter.matches(ctx, r):
		case kind == watch.Deleted:
			reportDeletion(s, r)
		default:
			return false, writeRequestDocument(s.Out, options.format, *r)
		}
		return false, nil
	}
	return (&session.RequestWatcher{Session: s, AllNamespaces: options.allNamespaces, Handle: show}).Run(ctx, list)
}

func reportDeletion(s *session.Session, r *v1alpha1.KickRequest) {
	s.PrintErrLine("The KickRequest of %s in namespace %s was deleted.", requestview.TargetName(r), r.Namespace)
}

// shows reports whether the flags include a request by its phase. Scripts take an empty list to mean that no request is open, so JSON and
// YAML include failed requests only on demand.
func (o statusOptions) shows(phase v1alpha1.Phase) bool {
	showsFailed := o.failed || !isEncoded(o.format)
	if phase == v1alpha1.PhaseFailed && showsFailed {
		return true
	}
	return o.ended || !phase.Terminal()
}

func emptyListMessage(ctx context.Context, s *session.Session, options statusOptions, filter *requestFilter) string {
	where := "in namespace " + s.Namespace
	if options.allNamespaces {
		where = "in any namespace"
	} else if installed, _ := s.Manager(ctx); !installed.Watches(s.Namespace) { // The user may not be allowed to read KICK's settings.
		return installation.NotWatched(s.Namespace).Error() + "."
	}
	in := namespaceFlags{all: options.allNamespaces}.selected(s.Namespace)
	none := "There are no waiting, running or failed restarts "
	if options.ended {
		none = "There are no KickRequests "
	}
	if options.selector != "" {
		where = "for workloads with the labels " + options.selector + " " + where
	}
	switch source := filter.source.DisplayName(); {
	case filter.workload != "" && options.allNamespaces:
		return fmt.Sprintf("There is no KickRequest for %s %s.", filter.workload, where)
	case filter.workload != "":
		return fmt.Sprintf("There is no KickRequest for %s %s. For its state, run: kubectl kick explain %[1]s %[3]s",
			filter.workload, where, in.Flags())
	case filter.source.Name != "":
		return fmt.Sprintf("%sbecause of %s %s. To check the Pods, run: kubectl kick scan %[2]s %[4]s", none, source, where, in.Flags())
	case options.ended, options.watch, options.selector != "":
		return none + where + "."
	default:
		return noOpenRequestsMessage(ctx, s, in)
	}
}

func noOpenRequestsMessage(ctx context.Context, s *session.Session, in connection.Namespaces) string {
	doubt, verified := missedRestarts(ctx, s, in)
	if doubt != "" {
		return "No KickRequest in " + in.Any() + " is open or failed, but " + doubt
	}
	message := "There are no waiting, running or failed restarts in " + in.Any() + "."
	if !verified {
		message += " That does not show that every Pod is up to date; to see why, run: kubectl kick scan " + in.Flags()
	}
	return message
}

// missedRestarts checks the Pods, because a KickRequest is also absent or finished if KICK has failed to process a change. doubt says why
// KICK may have missed a restart, and verified is true if every Pod is up to date.
func missedRestarts(ctx context.Context, s *session.Session, in connection.Namespaces) (doubt string, verified bool) {
	report, err := scan.Run(ctx, s.Cluster, scan.Query{In: in})
	switch {
	case apierrors.IsForbidden(err):
		return "you do not have permission to list Pods, so this command cannot check whether KICK has missed a restart.", false
	case err != nil:
		return "this command could not check whether KICK has missed a restart: " + err.Error(), false
	}
	var unprocessed []string
	for _, source := range report.Sources {
		for _, consumer := range source.Consumers {
			if consumer.Target != nil && consumer.Restart.Automatic {
				unprocessed = append(unprocessed, selection.DisplayName(in, consumer.Target.Workload.Key))
			}
		}
	}
	slices.Sort(unprocessed)
	if len(unprocessed) > 0 {
		doubt = "KICK has not processed a change for " + textutil.JoinShort(slices.Compact(unprocessed)) +
			". If this lasts, run: kubectl kick doctor"
	}
	return doubt, report.Verified()
}

// statusTable prints one line for each request.
type statusTable struct {
	tabWriter
	allNamespaces bool
	wide          bool
	headerPrinted bool
}

type tabWriter interface {
	io.Writer
	Flush() error
}

func (t *statusTable) row(namespace string, cells ...string) {
	if t.allNamespaces {
		cells = append([]string{namespace}, cells...)
	}
	for i := range cells {
		cells[i] = text.OneLine(cells[i])
	}
	fmt.Fprintln(t, strings.Join(cells, "\t")) //nolint:errcheck // Flush returns it
}

// add writes the line of a request.
func (t *statusTable) add(r *v1alpha1.KickRequest, now time.Time) {
	if !t.headerPrinted {
		t.headerPrinted = true
		head := []string{"WORKLOAD", "PHASE", "REASON", "UNTIL", "CHANGED", "BECAUSE OF"}
		if t.wide {
			head = append(head, "MESSAGE")
		}
		t.row("NAMESPACE", head...)
	}
	status := &r.Status
	ready := r.Status.Ready()
	changed := "-"
	if latest := status.LatestObservedDependencyChange; latest != nil {
		changed = duration.HumanDuration(now.Sub(latest.Time)) + " ago"
	}
	cells := []string{
		requestview.TargetName(r), string(cmp.Or(status.Phase, v1alpha1.PhasePending)), cmp.Or(ready.Reason, "-"),
		untilColumn(status, now), changed, requestview.Causes(status),
	}
	if t.wide {
		state := textutil.FirstPart(ready.Message) // explain shows the rest.
		cells = append(cells, cmp.Or(strings.Join(strings.Fields(state), " "), "-"))
	}
	t.row(r.Namespace, cells...)
}

// untilColumn says when a wait ends. It also names what the user cannot find in the policies of the namespace: a canary or a cluster
// policy.
func untilColumn(status *v1alpha1.KickRequestStatus, now time.Time) string {
	if status.Ready().Reason == v1alpha1.ReasonSoaking {
		return "its soak time ends"
	}
	gate := status.Gate
	if gate == nil {
		return "-"
	}
	end := cmp.Or(gate.RequeueAt, gate.EndsAt)
	if at := requeststatus.StampTime(end); at.After(now) {
		end += " (in " + duration.HumanDuration(at.Sub(now)) + ")"
	}
	clusterPolicy := requestview.BlockingClusterPolicy(gate)
	canaryName := canary.InOtherNamespace
	if gate.Canary != "" {
		canaryName = "canary " + gate.Canary
	}
	switch {
	case gate.Reason == v1alpha1.ReasonCanaryFailed:
		return canaryName + " recovers, or the change is fixed"
	case gate.Reason == v1alpha1.ReasonAwaitingCopy:
		return canaryName + " gets the change"
	case gate.Reason == v1alpha1.ReasonAwaitingCanary, gate.Reason == v1alpha1.ReasonCanarySuperseded:
		return canaryName + " succeeds"
	case clusterPolicy == "":
		return cmp.Or(end, "-")
	case end == "":
		return clusterPolicy + " stops blocking it"
	default:
		return end + ", blocked by " + clusterPolicy
	}
}
