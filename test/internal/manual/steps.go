// Package manual follows the pages of the manual as a reader does: it saves their manifests, types their commands, and compares the output.
package manual

import (
	"fmt"
	"regexp"
	"strings"
)

// A Step is one block of a page. It has either a manifest or commands.
type Step struct {
	// Manifest is a block of YAML that begins with apiVersion.
	Manifest string
	// Commands is an indented block.
	Commands string
	// Output is what the page shows below a command that begins with "$ ".
	Output []string
}

// Steps returns the blocks of a page in their order. Other fenced blocks are parts of files, or need scripts of the reader's own.
func Steps(page string) []Step {
	var steps []Step
	lines := strings.Split(page, "\n")
	for i := 0; i < len(lines); i++ {
		switch line := lines[i]; {
		case isFence(line):
			block := linesUntil(lines[i+1:], isFence)
			if text := strings.Join(block, "\n") + "\n"; strings.HasPrefix(text, "apiVersion:") {
				steps = append(steps, Step{Manifest: text})
			}
			i += len(block) + 1
		case strings.HasPrefix(line, "    "):
			block := linesUntil(lines[i:], func(line string) bool { return line == "" })
			steps = append(steps, commandStep(unindent(block)))
			i += len(block)
		}
	}
	return steps
}

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// Script returns the only fenced shell block of a page that has some text.
func Script(page, text string) (string, error) {
	var scripts []string
	for _, block := range shellBlock.FindAllStringSubmatch(page, -1) {
		if strings.Contains(block[1], text) {
			scripts = append(scripts, block[1])
		}
	}
	if len(scripts) != 1 {
		return "", fmt.Errorf("%d shell blocks have %q, want one", len(scripts), text)
	}
	return scripts[0], nil
}

func commandStep(block []string) Step {
	if command, isSample := strings.CutPrefix(block[0], "$ "); isSample {
		return Step{Commands: command, Output: block[1:]}
	}
	return Step{Commands: strings.Join(block, "\n")}
}

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

func linesUntil(lines []string, isEnd func(string) bool) []string {
	for i, line := range lines {
		if isEnd(line) {
			return lines[:i]
		}
	}
	return lines
}

func unindent(block []string) []string {
	indent := strings.TrimSuffix(block[0], strings.TrimLeft(block[0], " "))
	lines := make([]string, len(block))
	for i, line := range block {
		lines[i] = strings.TrimPrefix(line, indent)
	}
	return lines
}
