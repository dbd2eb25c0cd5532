package kubectl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// argumentType is a type of positional argument. The usage line of a command contains its placeholder, which determines the completion and
// the usage errors.
type argumentType struct {
	placeholder string
	// description describes the argument to a user who left it out.
	description string
	complete    completer
}

var argumentTypes = []argumentType{
	{"KIND/NAME", "a workload, such as deployment/web", completeWorkloads},
	{"KICKPOLICY", "the name of a KickPolicy", completePolicies},
	{"KICKNOTIFICATION", "the name of a KickNotification", completeNotifications},
}

func argumentTypeOf(cmd *cobra.Command) (argumentType, bool) {
	for _, known := range argumentTypes {
		if strings.Contains(cmd.Use, known.placeholder) {
			return known, true
		}
	}
	return argumentType{}, false
}

// takesMultipleArgs reports whether a command takes any number of arguments. Such a command validates its arguments itself.
func takesMultipleArgs(cmd *cobra.Command) bool { return strings.Contains(cmd.Use, "...") }

// commandGroups orders the commands in the help by task. Cobra's groups would be sorted by name.
var commandGroups = []struct {
	title string
	names []string
}{
	{"Everyday commands", []string{"scan", "status", "explain", "wait", "restart", "proceed", "timeline"}},
	{"Policy commands", []string{"preview", "calendar", "migrate"}},
	{"Setup commands", []string{"doctor", "test-notification", "completion", "options", "version"}},
}

// commandListAnnotation passes the result of groupedCommands to usageTemplate.
const commandListAnnotation = "commands"

func groupedCommands(root *cobra.Command) string {
	var list strings.Builder
	for _, group := range commandGroups {
		fmt.Fprintf(&list, "\n%s:\n", group.title)
		for _, name := range group.names {
			cmd, _, _ := root.Find([]string{name})
			fmt.Fprintf(&list, "  %-*s %s\n", cmd.NamePadding(), name, cmd.Short)
		}
	}
	return list.String()
}

// usageTemplate omits the connection flags, which would hide the few flags of a command. `kubectl kick options` lists them.
const usageTemplate = `Usage:
  {{if .HasAvailableSubCommands}}{{.CommandPath}} COMMAND{{else}}{{.UseLine}}{{end}}
{{if not .HasParent}}{{index .Annotations "` + commandListAnnotation + `"}}{{else if .HasAvailableSubCommands}}
Commands:{{range .Commands}}{{if .IsAvailableCommand}}
  {{rpad .Name .NamePadding}} {{.Short}}{{end}}{{end}}
{{end}}{{if .HasExample}}
Examples:
{{.Example}}
{{end}}
Flags:
{{flagUsages .LocalNonPersistentFlags}}
{{if .HasAvailableSubCommands}}Use "{{.CommandPath}} COMMAND --help" for more about a command.
{{end}}Use "kubectl kick options" for the flags that all commands take, such as -n and --context.
`

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// plainSwitch hides the method IsBoolFlag of a value, for which pflag would print [=true|false].
type plainSwitch struct{ pflag.Value }

// flagUsages prints switches as users type them.
func flagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(flag *pflag.Flag) {
		copied := *flag
		if flag.Value.Type() == "bool" {
			copied.Value = plainSwitch{flag.Value}
		}
		shown.AddFlag(&copied)
	})
	return shown.FlagUsagesWrapped(text.Width)
}

func newOptions(p *plugin) *cobra.Command {
	return &cobra.Command{
		Use:   "options",
		Short: "List the flags that all commands take",
		Args:  cobra.NoArgs,
		Run: func(cmd *cobra.Command, _ []string) {
			text.NewWriter(p.Out).Lines("All commands take these flags:\n\n" + strings.TrimRight(flagUsages(cmd.InheritedFlags()), "\n"))
		},
	}
}

// configureUsage gives all commands their help and their usage errors.
func configureUsage(root *cobra.Command) {
	root.SetUsageTemplate(usageTemplate)
	root.SetFlagErrorFunc(withUsage)
	root.Long = text.Reflow(root.Long)
	for _, cmd := range root.Commands() {
		cmd.Long = text.Reflow(cmd.Long)
		if count := cmd.Args; count != nil && !takesMultipleArgs(cmd) {
			cmd.Args = cobra.MatchAll(requireFlags, withArgumentErrors(count))
		}
	}
}

func withUsage(cmd *cobra.Command, err error) error {
	return fmt.Errorf("%w\nUsage: %s\nSee \"%s --help\" for more", err, cmd.UseLine(), cmd.CommandPath())
}

// withArgumentErrors names the missing or unexpected argument. Cobra's validators only report the number of arguments.
func withArgumentErrors(count cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, arguments []string) error {
		err := count(cmd, arguments)
		if err == nil {
			return nil
		}
		for i, argument := range slices.Backward(arguments) {
			if count(cmd, arguments[:i]) == nil {
				return withUsage(cmd, fmt.Errorf("%s does not expect the argument %q", cmd.Name(), argument))
			}
		}
		if missing, found := argumentTypeOf(cmd); found {
			err = fmt.Errorf("%s needs %s", cmd.Name(), missing.description)
		}
		return withUsage(cmd, err)
	}
}

// requireFlags describes a required flag that is missing.
func requireFlags(cmd *cobra.Command, _ []string) (err error) {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if _, required := flag.Annotations[cobra.BashCompOneRequiredFlag]; required && !flag.Changed {
			err = withUsage(cmd, fmt.Errorf("%s needs --%s: %s", cmd.Name(), flag.Name, flag.Usage))
		}
	})
	return err
}
