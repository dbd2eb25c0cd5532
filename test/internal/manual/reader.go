package manual

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// exampleNamespace is the namespace of the manual.
var exampleNamespace = regexp.MustCompile(`\bshop\b`)

// setUp matches the commands that build, install and remove KICK. The tests have their own installation, and test/newcomer.sh types these.
var setUp = regexp.MustCompile(`(?m)^(make |export PATH=).*$`)

// A Reader follows pages in a shell.
type Reader struct {
	// Checkout is the root of the repository.
	Checkout string
	// Folder is an empty working directory.
	Folder string
	// Namespace takes the place of the manual's namespace, so that several readers can share a cluster.
	Namespace string
	// Kubeconfig, Kubectl and Plugin are absolute paths.
	Kubeconfig, Kubectl, Plugin string
	// Log gets the commands and their output.
	Log io.Writer
}

// Prepare puts the examples and the programs into the working directory.
func (r Reader) Prepare() error {
	examples := filepath.Join("docs", "examples")
	if err := os.MkdirAll(filepath.Join(r.Folder, examples), 0o755); err != nil {
		return err
	}
	files, err := os.ReadDir(filepath.Join(r.Checkout, examples))
	if err != nil {
		return err
	}
	for _, file := range files {
		name := filepath.Join(examples, file.Name())
		text, err := os.ReadFile(filepath.Join(r.Checkout, name))
		if err != nil {
			return err
		}
		if err := r.save(r.own(name), r.own(string(text))); err != nil {
			return err
		}
	}
	if err := os.Symlink(r.Kubectl, filepath.Join(r.Folder, "kubectl")); err != nil {
		return err
	}
	if err := os.Symlink(r.Plugin, filepath.Join(r.Folder, "kubectl-kick")); err != nil {
		return err
	}
	return r.save("variables", "")
}

// CreateExample creates the quickstart's workloads and policy. It skips the quickstart's change and restarts.
func (r Reader) CreateExample(ctx context.Context) error {
	return r.Type(ctx, `kubectl apply -f docs/examples/shop.yaml
kubectl rollout status deployment -n shop
kubectl apply -f docs/examples/policy.yaml
kubectl wait --for=create kickrequest/deployment-api kickrequest/deployment-web -n shop --timeout 3m
kubectl wait --for=jsonpath='{.status.phase}'=NoLongerRequired kickrequest --all -n shop --timeout 3m`)
}

// Follow takes each step of a page. It repeats a command until the command prints what the page shows, or the context ends.
func (r Reader) Follow(ctx context.Context, page string) error {
	text, err := os.ReadFile(filepath.Join(r.Checkout, page))
	if err != nil {
		return err
	}
	return r.FollowPart(ctx, page, string(text))
}

// FollowPart is like Follow, for some of the text of a page.
func (r Reader) FollowPart(ctx context.Context, page, text string) error {
	steps := Steps(r.own(text))
	if len(steps) == 0 {
		return fmt.Errorf("%s has nothing to do", page)
	}
	for _, step := range steps {
		var err error
		switch {
		case step.Manifest != "":
			err = r.save("policy.yaml", step.Manifest)
		case step.Output != nil:
			err = r.awaitOutput(ctx, step)
		default:
			err = r.Type(ctx, setUp.ReplaceAllString(step.Commands, ""))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", page, err)
		}
	}
	return nil
}

// Type runs commands, each of which has to succeed.
func (r Reader) Type(ctx context.Context, commands string) error {
	if output, err := r.run(ctx, r.own(commands)); err != nil {
		return fmt.Errorf("%s\n%s%w", commands, output, err)
	}
	return nil
}

// awaitOutput ignores the exit code, because a page may show a refusal.
func (r Reader) awaitOutput(ctx context.Context, step Step) error {
	mismatch := fmt.Errorf("%s does not end", step.Commands)
	for ctx.Err() == nil {
		output, _ := r.run(ctx, step.Commands)
		line, missing := missingLine(step.Output, output)
		if !missing {
			return nil
		}
		if ctx.Err() == nil {
			mismatch = fmt.Errorf("%s prints\n%sand lacks the line\n%s", step.Commands, output, line)
		}
		time.Sleep(time.Second)
	}
	return mismatch
}

// Command prepares one command, which takes the place of the shell, so that a signal reaches it.
func (r Reader) Command(ctx context.Context, command string) *exec.Cmd {
	return r.shell(ctx, "exec "+r.own(command))
}

// shell keeps its variables for the next commands.
func (r Reader) shell(ctx context.Context, commands string) *exec.Cmd {
	script := strings.Join([]string{"set -ae", ". ./variables", commands, "export -p >variables"}, "\n")
	shell := exec.CommandContext(ctx, "sh", "-c", script)
	shell.Dir = r.Folder
	shell.Env = []string{"KUBECONFIG=" + r.Kubeconfig, "HOME=" + r.Folder, "PATH=" + r.Folder + ":" + os.Getenv("PATH")}
	shell.WaitDelay = time.Second
	return shell
}

func (r Reader) run(ctx context.Context, commands string) (string, error) {
	output, err := r.shell(ctx, commands).CombinedOutput()
	_, _ = fmt.Fprintf(r.Log, "$ %s\n%s", commands, output)
	return string(output), err
}

func (r Reader) own(text string) string { return exampleNamespace.ReplaceAllString(text, r.Namespace) }

func (r Reader) save(name, text string) error {
	return os.WriteFile(filepath.Join(r.Folder, name), []byte(text), 0o600)
}
