package kubectl

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
	"github.com/kick-dev/kick/internal/kubectl/calendar"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// maxDays bounds a calendar.
const maxDays = 366

func newCalendar(p *plugin) *cobra.Command {
	var (
		files  policyFiles
		days   int
		zone   string
		format string
	)
	cmd := &cobra.Command{
		Use:   "calendar (KICKPOLICY | -f FILE [KICKPOLICY])",
		Short: "Show when a policy allows restarts",
		Long:  "Shows when the windows of a policy allow restarts in the next days, as text, an SVG image or an HTML page.",
		Example: "  kubectl kick calendar web -n shop\n  kubectl kick calendar web --days 31 -o html > web.html\n" +
			"  kubectl kick calendar clusterkickpolicy/freeze\n  kubectl kick calendar -f policy.yaml",
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if days < 1 || days > maxDays {
				return fmt.Errorf("--days must be between 1 and %d", maxDays)
			}
			var location *time.Location
			if strings.EqualFold(zone, "Local") {
				location = time.Local
			} else if zone != "" {
				var err error
				if location, err = schedule.ParseZone(zone); err != nil {
					return fmt.Errorf("--time-zone: %q %w", zone, err)
				}
			}
			kickPolicy, now, err := calendarPolicy(cmd.Context(), p, &files, strings.Join(arguments, ""))
			if err != nil {
				return err
			}
			result := calendar.Of(kickPolicy, now, days, location)
			if isEncoded(format) {
				return write(p.Out, format, openingsOf(&result), nil)
			}
			return write(p.Out, format, result, result.WriteText)
		},
	}
	files.addFlags(cmd)
	cmd.Flags().IntVar(&days, "days", 14, "Number of days to show, starting today")
	cmd.Flags().StringVar(&zone, "time-zone", "", "Time zone to show, such as Europe/Berlin (default: that of the windows, or UTC)")
	formatFlag(cmd, &format, formatText, formatSVG, formatHTML, formatJSON, formatYAML)
	return cmd
}

// calendarOpenings is a calendar for programs.
type calendarOpenings struct {
	Kind      string    `json:"kind"`
	Namespace string    `json:"namespace,omitempty"`
	Policy    string    `json:"policy"`
	Now       time.Time `json:"now"`
	Openings  []opening `json:"openings"`
	// Complete is false if there are too many openings to list.
	Complete bool     `json:"complete"`
	Notes    []string `json:"notes,omitempty"`
}

type opening struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

func openingsOf(c *calendar.Calendar) calendarOpenings {
	result := calendarOpenings{
		Kind: c.Kind, Namespace: c.Namespace, Policy: c.Policy, Now: c.Now, Openings: []opening{}, Complete: c.Complete, Notes: c.Notes,
	}
	for _, span := range c.Openings {
		result.Openings = append(result.Openings, opening{From: span.From.In(c.Zone), To: span.To.In(c.Zone)})
	}
	return result
}

// calendarPolicy reads a policy and the current time from the cluster. With -f it needs no cluster, and no name if the files contain only
// one policy.
func calendarPolicy(ctx context.Context, p *plugin, files *policyFiles, name string) (v1alpha1.Policy, time.Time, error) {
	if len(files.names) > 0 {
		policies, err := files.read(ctx, p.In)
		if err != nil {
			return nil, time.Time{}, err
		}
		kickPolicy, err := pickPolicy(policies, *p.flags.Namespace, name)
		return kickPolicy, time.Now(), err
	}
	if name == "" {
		return nil, time.Time{}, errors.New("name a policy, as in kubectl kick calendar web, or a file with -f")
	}
	cluster, err := connection.Open(p.flags, p.version)
	if err != nil {
		return nil, time.Time{}, err
	}
	kickPolicy, err := getPolicy(ctx, cluster, name)
	return kickPolicy, cluster.Now(), err
}

// getPolicy reads a policy by KIND/NAME or by its name. If a KickPolicy and a ClusterKickPolicy have that name, it returns the KickPolicy.
func getPolicy(ctx context.Context, cluster *connection.Cluster, argument string) (v1alpha1.Policy, error) {
	kind, name := path.Split(strings.ToLower(argument))
	namespaced := &v1alpha1.KickPolicy{}
	clusterWide := &v1alpha1.ClusterKickPolicy{}
	clusterErr := cluster.Client.Get(ctx, types.NamespacedName{Name: name}, clusterWide)
	if apierrors.IsForbidden(clusterErr) {
		installed, _ := cluster.Manager(ctx)
		clusterErr = fmt.Errorf("%w; %s", clusterErr, installed.PolicyReaderHint())
	}
	if kind == "ckp/" || strings.HasPrefix(kind, "clusterkickpolic") {
		return clusterWide, clusterErr
	}
	switch err := cluster.Client.Get(ctx, types.NamespacedName{Namespace: cluster.Namespace, Name: name}, namespaced); {
	case err == nil:
		return namespaced, nil
	case kind == "" && apierrors.IsNotFound(err) && clusterErr == nil:
		return clusterWide, nil
	case kind == "" && apierrors.IsNotFound(err) && !apierrors.IsNotFound(clusterErr):
		return nil, fmt.Errorf("there is no KickPolicy %s in namespace %s, and the search for a ClusterKickPolicy of that name failed: %w",
			name, cluster.Namespace, clusterErr)
	default:
		return nil, fmt.Errorf("get the policy %s in namespace %s: %w", name, cluster.Namespace, err)
	}
}

// pickPolicy finds the only policy with a namespace and a name. An empty namespace or name matches every policy.
func pickPolicy(policies []v1alpha1.Policy, namespace, name string) (v1alpha1.Policy, error) {
	var choices []string
	for _, p := range policies {
		choices = append(choices, strings.TrimSuffix(p.GetName()+" -n "+p.GetNamespace(), " -n "))
	}
	policies = slices.DeleteFunc(policies, func(p v1alpha1.Policy) bool {
		otherName := name != "" && p.GetName() != path.Base(name)
		otherNamespace := namespace != "" && p.GetNamespace() != "" && p.GetNamespace() != namespace
		return otherName || otherNamespace
	})
	if len(policies) != 1 {
		return nil, fmt.Errorf("name one of the policies in the files: %s", strings.Join(choices, ", "))
	}
	return policies[0], nil
}
