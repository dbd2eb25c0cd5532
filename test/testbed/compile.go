package testbed

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// buildFlags make a reproducible binary. The manager uses the same flags, so both share compiled packages.
var buildFlags = []string{"-trimpath", "-buildvcs=false", "-tags=grpcnotrace", "-gcflags=all=-dwarf=false"}

// linkFlags apply to every component. A file "ldflags" in the component's folder adds more, such as its version.
const (
	linkFlags     = "-s -w"
	linkFlagsFile = "ldflags"
)

// contentHash hashes a component's sources, module files, flags and toolchain.
func contentHash(source, toolchain string) (string, error) {
	hash := sha256.New()
	_, _ = fmt.Fprintln(hash, toolchain, runtime.GOOS, runtime.GOARCH, buildFlags, linkFlags)
	err := fs.WalkDir(os.DirFS(source), ".", func(name string, file fs.DirEntry, err error) error {
		if err != nil || file.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(source, name))
		_, _ = fmt.Fprintln(hash, name, len(content))
		_, _ = hash.Write(content)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read sources: %w", err)
	}
	return hex.EncodeToString(hash.Sum(nil))[:16], nil
}

// toolchain is the version of the Go toolchain that builds the components.
func toolchain(ctx context.Context, folder string) (string, error) {
	version, err := goTool(ctx, folder, "env", "GOVERSION")
	if err != nil {
		return "", fmt.Errorf("ask for the toolchain: %w", err)
	}
	return version, nil
}

func compile(ctx context.Context, source string, targets []string, folder string) error {
	more, err := os.ReadFile(filepath.Join(source, linkFlagsFile))
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("read link flags: %w", err)
	}
	flags := strings.Join(append([]string{linkFlags}, strings.Fields(string(more))...), " ")
	arguments := append([]string{"build", "-o", folder + string(filepath.Separator), "-ldflags", flags}, buildFlags...)
	_, err = goTool(ctx, source, append(arguments, targets...)...)
	return err
}

func copyModuleFolder(ctx context.Context, source string, from moduleFolder, to string) error {
	root, err := goTool(ctx, source, "list", "-m", "-f", "{{.Dir}}", from.module)
	if err != nil {
		return fmt.Errorf("locate %s: %w", from.module, err)
	}
	if err := os.CopyFS(to, os.DirFS(filepath.Join(root, from.folder))); err != nil {
		return fmt.Errorf("copy %s: %w", from.folder, err)
	}
	return nil
}

// goTool runs the go command in a folder and returns its output.
func goTool(ctx context.Context, folder string, arguments ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", arguments...)
	cmd.Dir = folder
	// The components are modules of their own, whatever workspace is in use. The compiler is faster with a higher GOGC.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOFLAGS=", "GOGC=400")
	return output(cmd)
}

// output runs a command and returns its standard output. An error includes the end of its standard error.
func output(cmd *exec.Cmd) (string, error) {
	// The command's children, such as compilers, must end with it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", filepath.Base(cmd.Path), cmd.Args[1], err, lastLines(&stderr, 20))
	}
	return strings.TrimSpace(stdout.String()), nil
}

// lastLines returns up to n lines from the end of a text.
func lastLines(text io.Reader, n int) string {
	content, err := io.ReadAll(text)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimRight(string(content), "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}
