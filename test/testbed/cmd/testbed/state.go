package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kick-dev/kick/test/testbed"
	"github.com/kick-dev/kick/test/testbed/internal/client"
)

// state describes a running testbed. The supervisor writes it for the other commands.
type state struct {
	Server   string
	Binaries testbed.Binaries
	RealNode bool
	// Registry is the machine's address of a real node's registry.
	Registry string
	// Components is empty for a real node, whose processes have ids of their own namespace.
	Components map[string]int
}

func stateFile(dir string) string { return filepath.Join(dir, "testbed.json") }

func kubeconfig(dir string) string { return client.Kubeconfig(dir) }

func (s state) write(dir string) error {
	content, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return fmt.Errorf("write state: %w", err)
	}
	if err := os.WriteFile(stateFile(dir), content, 0o644); err != nil {
		return fmt.Errorf("write state: %w", err)
	}
	return s.writeEnvironment(dir)
}

// writeEnvironment writes a file of variables that both a shell and make read.
func (s state) writeEnvironment(dir string) error {
	lines := append(client.Environment(dir),
		"KUBECTL="+s.Binaries.Kubectl,
		"HELM="+s.Binaries.Helm,
	)
	if s.RealNode {
		lines = append(lines, "NODE_REGISTRY="+s.Registry)
	}
	for i, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		lines[i] = name + "=" + shellWord(value)
	}
	content := strings.Join(lines, "\n") + "\n"
	if err := os.WriteFile(filepath.Join(dir, "testbed.env"), []byte(content), 0o644); err != nil {
		return fmt.Errorf("write environment: %w", err)
	}
	return nil
}

var plainWord = regexp.MustCompile(`^[\w./:@+,=-]*$`)

// shellWord quotes a text only if a shell needs that, because make keeps the quotes.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func readState(dir string) (*state, error) {
	content, err := os.ReadFile(stateFile(dir))
	if err != nil {
		return nil, fmt.Errorf("no testbed is ready in %s: %w", dir, err)
	}
	s := &state{}
	if err := json.Unmarshal(content, s); err != nil {
		return nil, fmt.Errorf("read state: %w", err)
	}
	return s, nil
}
