package text

import (
	"io"
	"regexp"
	"strings"
)

// A pasted command goes to the current context, so each advised command repeats the flags that chose the user's cluster. The flags are
// added to finished text, because many commands are part of a message that the manager has stored, and the manager knows no context. Only a
// Writer adds them, so JSON and YAML never get them. A Writer leaves tables and quoted text alone, which is where it shows users' text.

// ClusterFlags are the flags to repeat, each with a leading blank. None may hold a credential.
type ClusterFlags struct{ Kubectl, Plugin, Helm string }

// Terminal is an output that knows those flags.
type Terminal interface {
	io.Writer
	ClusterFlags() ClusterFlags
}

// FlagsOf returns the zero value for an output that is no Terminal.
func FlagsOf(out io.Writer) ClusterFlags {
	if terminal, is := out.(Terminal); is {
		return terminal.ClusterFlags()
	}
	return ClusterFlags{}
}

// advisedCommand matches quoted text or a call for help, which stay as they are, or a command up to where the flags go. That is after its
// namespace, or else after its verb: kubectl finds no plugin if a flag comes first. A mere mention of kubectl rollout has neither.
var advisedCommand = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|kubectl kick [\w-]+ --help` +
	"|kubectl (?:[^\\s;,`&]+ ){0,5}?(?:-n [\\w-]+|-A\\b)" +
	`|kubectl kick (?:calendar|doctor|explain|migrate|preview|proceed|restart|scan|status|test-notification|timeline|wait)\b` +
	`|kubectl (?:get|apply|label)\b|\bhelm (?:upgrade|install)\b`)

// InSameCluster adds the flags to each command in a text. Only the cell of a table needs this call.
func (w *Writer) InSameCluster(text string) string {
	flags := FlagsOf(w.out)
	if flags == (ClusterFlags{}) {
		return text
	}
	return advisedCommand.ReplaceAllStringFunc(text, func(match string) string {
		switch {
		case strings.HasPrefix(match, `"`), strings.HasSuffix(match, "--help"):
			return match
		case strings.HasPrefix(match, "helm"):
			return match + flags.Helm
		case strings.HasPrefix(match, "kubectl kick "):
			return match + flags.Kubectl + flags.Plugin
		default:
			return match + flags.Kubectl
		}
	})
}
