//go:build cluster

package integration

import (
	"context"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/kick-dev/kick/internal/testing/prose"
)

// reader is a user who reads advice. The administrator has no name.
type reader struct {
	name  string
	roles []string
}

// readers has the fewest permissions first.
var readers = []reader{
	{"viewer", []string{"view"}}, {"pipeline", []string{"kick-restart"}}, {"editor", []string{"edit"}},
	{"responder", []string{"edit", "kick-override"}}, {},
}

func (r reader) isAdmin() bool { return r.name == "" }

func bindReaders(ctx context.Context, namespace string) {
	GinkgoHelper()
	create(ctx, &rbacv1.RoleBinding{ // The API server has seen it by the time that it has seen the later ones.
		ObjectMeta: metadata(namespace, "override"),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "kick-override"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: "responder"}},
	})
	for _, r := range readers[:len(readers)-1] {
		bindUserRole(ctx, namespace, r.name, r.roles[0])
	}
}

// typed is the outcome of a command line.
type typed struct {
	stdout, stderr string
	failed         bool
}

func (t typed) text() string { return t.stdout + t.stderr }

// types runs a command line. It interrupts a wait once that has said what it waits for, which is no failure.
func (r reader) types(ctx context.Context, line string) typed {
	GinkgoHelper()
	words := strings.Fields(line)[1:]
	if !r.isAdmin() {
		words = append(words, "--as", r.name)
	}
	if words[0] != "kick" {
		stdout, err := bed.Kubectl(ctx, words...)
		if err != nil {
			return typed{stdout, err.Error(), true}
		}
		return typed{stdout: stdout}
	}
	if words[1] != "wait" {
		stdout, stderr, err := kick(ctx, words[1:]...)
		return typed{stdout, stderr, err != nil}
	}
	var stderr strings.Builder
	stdout := &interrupter{plugin: pluginCommand(ctx, "", words[1:]...)}
	stdout.plugin.Stdout = stdout
	stdout.plugin.Stderr = &stderr
	err := stdout.plugin.Run()
	progress, _, interrupted := strings.Cut(stderr.String(), "error: interrupted while waiting")
	if interrupted {
		return typed{stdout: prose.Unwrapped(stdout.written.String()), stderr: prose.Unwrapped(progress)}
	}
	return typed{prose.Unwrapped(stdout.written.String()), prose.Unwrapped(stderr.String()), err != nil}
}

// interrupter interrupts the plugin at its first output.
type interrupter struct {
	plugin  *exec.Cmd
	once    sync.Once
	written strings.Builder
}

func (i *interrupter) Write(chunk []byte) (int, error) {
	i.once.Do(func() { _ = i.plugin.Process.Signal(syscall.SIGTERM) }) // The plugin may have ended.
	return i.written.Write(chunk)
}

// printedCommand is a command in some output.
type printedCommand struct {
	line string
	// sentence is what leads up to the command, and output all that was printed with it.
	sentence, output string
	reader           reader
}

// commandPattern ends a command where a reader would: at punctuation, or at the end of a line or of a cell.
var commandPattern = regexp.MustCompile("kubectl( (&& kubectl|[^\\s;,`()]*[^\\s;,`().:]))+")

func commandsIn(output string, r reader) (found []printedCommand) {
	for _, at := range commandPattern.FindAllStringIndex(output, -1) {
		before := strings.TrimRight(output[:at[0]], " \n")
		sentence := before[strings.LastIndexAny(before, ";\n")+1:]
		found = append(found, printedCommand{output[at[0]:at[1]], sentence, output, r})
	}
	return found
}

var namedRoles = regexp.MustCompile(`with the role ([a-z-]+)(?: (or|and) (?:the permission to )?([a-z-]+))?`)

// isForReader reports whether the reader has the roles that the sentence names, if it names any.
func (c printedCommand) isForReader() bool {
	has := func(role string) bool { return c.reader.isAdmin() || slices.Contains(c.reader.roles, role) }
	switch named := namedRoles.FindStringSubmatch(c.sentence); {
	case strings.Contains(c.sentence, "as an administrator"), strings.Contains(c.sentence, "a user who may"), strings.Contains(c.sentence, "if you may"):
		return c.reader.isAdmin()
	case named == nil:
		return true
	case named[2] == "or":
		return has(named[1]) || has(named[3])
	case named[2] == "and":
		return has(named[1]) && has(named[3])
	default:
		return has(named[1])
	}
}
