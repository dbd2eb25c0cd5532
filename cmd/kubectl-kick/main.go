// Command kubectl-kick is the kubectl plugin that shows and requests restarts: `kubectl kick`.
package main

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/internal/kubectl"
)

// version is set by the linker.
var version string

// gcPercent is below Go's default, because a command keeps most of what it reads until it ends, and CI runners have little memory.
const gcPercent = 70

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	streams := genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}
	build, _ := debug.ReadBuildInfo()
	code := kubectl.Run(ctx, versionOf(version, build), streams, arguments())
	stop()
	os.Exit(code)
}

// versionOf falls back on the version of the module, because `go install` passes nothing to the linker.
func versionOf(linked string, build *debug.BuildInfo) string {
	var module string
	if build != nil && build.Main.Version != "(devel)" {
		module = build.Main.Version
	}
	return cmp.Or(linked, module, "development")
}

// arguments lets a link to the plugin serve as kubectl_complete-kick, the program that kubectl asks for completions.
func arguments() []string {
	if strings.HasPrefix(filepath.Base(os.Args[0]), "kubectl_complete-") {
		return append([]string{cobra.ShellCompRequestCmd}, os.Args[1:]...)
	}
	return os.Args[1:]
}
