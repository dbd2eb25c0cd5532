// Package kubectl is the plugin `kubectl kick`. It shows what KICK waits for and why, and asks for restarts. It gathers
// facts and decides with the same code as the controllers. It writes only KickRequests and the annotation that asks for a
// test message. It never reads the content of a Secret or ConfigMap, except for the options that Reloader publishes.
package kubectl

import (
	"context"
	"errors"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	ctrl "sigs.k8s.io/controller-runtime"
)

// errFindings makes a command exit with 1 and print nothing more.
var errFindings = errors.New("")

// Run runs the plugin and returns its exit code.
func Run(ctx context.Context, version string, streams genericiooptions.IOStreams, arguments []string) int {
	ctrl.SetLogger(logr.Discard())
	streams.Out, streams.ErrOut = plain{streams.Out}, plain{streams.ErrOut}
	root := newRoot(version, streams)
	root.SetArgs(arguments)
	err := root.ExecuteContext(ctx)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errFindings):
	default:
		(&connection{streams: streams}).remark("error: %s", withRemedy(err))
	}
	return 1
}

func newVersion(c *connection) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Show the version of the plugin",
		Long:  "Shows the version of the plugin. `kubectl kick doctor` shows the version of KICK in the cluster, too.",
		Args:  cobra.NoArgs,
		Run:   func(*cobra.Command, []string) { c.say("kubectl kick version %s", c.version) },
	}
}

func newRoot(version string, streams genericiooptions.IOStreams) *cobra.Command {
	to := &connection{
		flags: genericclioptions.NewConfigFlags(true), streams: streams, version: version,
	}
	root := &cobra.Command{
		Use:   "kubectl-kick",
		Short: "Show what KICK does and why, and ask it for restarts",
		Long: "Shows what KICK waits for and why, asks for restarts, tries policies out and finds what is wrong with an\n" +
			"installation. It edits no workloads. It shows no values of Secrets and ConfigMaps, and reads none.",
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl kick"},
	}
	root.SetOut(streams.Out)
	root.SetErr(streams.ErrOut)
	root.SetIn(streams.In)
	flags := root.PersistentFlags()
	to.flags.AddFlags(flags)
	flags.StringVar(&to.kickNamespace, "kick-namespace", "", "The namespace that KICK is installed in; by default the plugin looks for it")
	for _, add := range []func(*connection) *cobra.Command{
		newStatus, newExplain, newWait, newRestart, newPreview, newCalendar, newTimeline, newDoctor, newMigrate, newVersion,
		newProceed, newTestNotification, newOptions,
	} {
		root.AddCommand(add(to))
	}
	explainUsage(root)
	to.addCompletion(root)
	return root
}
