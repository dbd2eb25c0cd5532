// Package kubectl is the plugin `kubectl kick`. It shows what KICK waits for and why, and requests restarts. It gathers
// facts and decides with the same code as the controllers. It writes only KickRequests and the annotation that requests a
// test message. It reads Secrets and ConfigMaps to check their keys, for --expect and --old-value-file, and for the options that Reloader
// publishes. It prints no value.
package kubectl

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// errSilentExit makes a command exit with 1 and print nothing more.
var errSilentExit = errors.New("")

// waitError ends a wait. It has the messages of requests, so it is laid out like them.
type waitError struct{ error }

// Unwrap returns the cause.
func (e waitError) Unwrap() error { return e.error }

// ofWait returns nil for nil.
func ofWait(err error) error {
	if err == nil {
		return nil
	}
	return waitError{err}
}

// Run runs the plugin and returns its exit code.
func Run(ctx context.Context, version string, streams genericiooptions.IOStreams, arguments []string) int {
	ctrl.SetLogger(logr.Discard())
	return RunWith(ctx, connection.Open, version, streams, arguments)
}

// Opener connects to the cluster that the flags name.
type Opener func(flags *genericclioptions.ConfigFlags, version string) (*connection.Cluster, error)

// RunWith is Run with another way to connect, such as to a simulated cluster.
func RunWith(ctx context.Context, open Opener, version string, streams genericiooptions.IOStreams, arguments []string) int {
	root := newRoot(open, version, streams)
	root.SetArgs(arguments)
	err := root.ExecuteContext(logr.NewContext(ctx, logr.Discard())) // client-go would log a response that a timeout cuts off.
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errSilentExit):
	case errors.As(err, &waitError{}):
		text.NewWriter(root.ErrOrStderr()).Paragraphs("error: " + errorWithHint(err))
	default:
		text.NewWriter(root.ErrOrStderr()).Lines("error: " + errorWithHint(err))
	}
	return 1
}

// plugin holds what all commands have before they connect.
type plugin struct {
	session.Console
	flags         *genericclioptions.ConfigFlags
	version       string
	kickNamespace string
	open          Opener
}

// connect opens a connection and finds KICK's namespace, unless --kick-namespace names it.
func (p *plugin) connect(ctx context.Context) (*session.Session, error) {
	cluster, err := p.open(p.flags, p.version)
	if err != nil {
		return nil, err
	}
	cluster.KickNamespace = cmp.Or(p.kickNamespace, cluster.KickNamespace)
	if cluster.KickNamespace == "" {
		cluster.KickNamespace = installation.FindNamespace(ctx, cluster.Client, cluster.Namespace)
	}
	return &session.Session{Cluster: cluster, Console: p.Console}, nil
}

// withSession makes the RunE of a command that needs the cluster. It warns while KICK is not working.
func (p *plugin) withSession(run func(context.Context, *session.Session, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, arguments []string) error {
		s, err := p.connect(cmd.Context())
		if err != nil {
			return err
		}
		s.ShowServerWarnings()
		defer s.ReportHealth(cmd.Context(), namespacesOfInterest(cmd, s.Namespace)...)()
		return run(cmd.Context(), s, arguments)
	}
}

// withWorkload makes the RunE of a command whose arguments name a workload.
func (p *plugin) withWorkload(run func(context.Context, *session.Session, workload.Key) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, arguments []string) error {
		key, err := selection.ParseWorkload("", arguments) // A usage error does not wait for the cluster.
		if err != nil {
			return err
		}
		return p.withSession(func(ctx context.Context, s *session.Session, _ []string) error {
			key.Namespace = s.Namespace
			return run(ctx, s, key)
		})(cmd, arguments)
	}
}

func newVersion(p *plugin) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Show the version of the plugin",
		Long:  "Shows the version of the plugin. `kubectl kick doctor` also shows the version of KICK in the cluster.",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if isEncoded(format) {
				return write(p.Out, format, map[string]string{"version": p.version}, nil)
			}
			p.PrintLine("kubectl kick version %s", p.version)
			return nil
		},
	}
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	return cmd
}

const rootExamples = `  kubectl kick scan -A                           # Which Pods have old values? Works without KICK.
  kubectl kick status -A                         # Which restarts are waiting, running or failed?
  kubectl kick explain deployment/web -n shop    # Why does this workload restart, or not?
  kubectl kick wait secret/db --expect key=FILE  # Wait until every Pod has the new value.
  kubectl kick restart deployment/web -n shop    # Restart a workload when its policies allow it.
  kubectl kick preview -f policy.yaml            # What would this policy do?`

func newPlugin(open Opener, version string) *plugin {
	return &plugin{flags: genericclioptions.NewConfigFlags(true), version: version, open: open}
}

func newRoot(open Opener, version string, streams genericiooptions.IOStreams) *cobra.Command {
	p := newPlugin(open, version)
	streams.Out = terminal{streams.Out, p}
	streams.ErrOut = terminal{streams.ErrOut, p}
	p.Console = session.Console{IOStreams: streams}
	root := &cobra.Command{
		Use:   "kubectl-kick",
		Short: "Inspect and request restarts by KICK",
		Long: "KICK restarts workloads when their Secrets or ConfigMaps change. This plugin finds Pods with old values, explains why\n" +
			"a restart waits, requests restarts, previews policies and checks the installation. It never edits a workload, and\n" +
			"never shows the values of your Secrets and ConfigMaps.",
		Example:       rootExamples,
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl kick"},
	}
	root.SetOut(streams.Out)
	root.SetErr(streams.ErrOut)
	root.SetIn(streams.In)
	flags := root.PersistentFlags()
	p.flags.AddFlags(flags)
	flags.StringVar(&p.kickNamespace, "kick-namespace", "", "The namespace that KICK is installed in (default: detected)")
	for _, add := range []func(*plugin) *cobra.Command{
		newScan, newStatus, newExplain, newWait, newRestart, newPreview, newCalendar, newTimeline, newDoctor, newMigrate, newVersion,
		newProceed, newTestNotification, newOptions,
	} {
		root.AddCommand(add(p))
	}
	addVerbosity(root)
	configureUsage(root)
	addCompletion(p, root)
	root.Annotations[commandListAnnotation] = groupedCommands(root)
	return root
}

// errorWithHint returns the text of an error, with a hint for the errors that have a known fix.
func errorWithHint(err error) string {
	message := err.Error()
	switch {
	case meta.IsNoMatchError(err) && strings.Contains(message, v1alpha1.GroupVersion.Group):
		return message + "\nKICK's CRDs are not installed in this cluster. Run `kubectl kick doctor` to see what is missing." +
			"\nWithout KICK, you can use `kubectl kick scan` and `kubectl kick preview --offline`."
	case apierrors.IsForbidden(err) && strings.Contains(message, `in API group "kick.dev"`):
		return message + "\nAsk an administrator to bind one of KICK's roles in each namespace, or cluster-wide for -A." +
			" By default they are named kick-view (to read), kick-restart (to wait and restart) and kick-override."
	case apierrors.IsForbidden(err) && strings.Contains(message, `" cannot `): // A quota or a webhook forbids in other words.
		return message + "\n" + text.ManualPage("kubectl-kick.md") + " lists the permissions that each command needs."
	default:
		return message
	}
}
