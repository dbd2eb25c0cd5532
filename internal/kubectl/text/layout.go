package text

import (
	"regexp"
	"strings"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Width is the width of the terminal that the text is laid out for.
const Width = 100

// Parts writes a label, and beside it each part of a message on a line of its own.
func (w *Writer) Parts(label, message string) { w.parts(label, len(label), message) }

// Hanging is like Parts for an item of a list: it indents the later parts further than the first.
func (w *Writer) Hanging(marker, message string) { w.parts(marker, len(marker)+2, message) }

func (w *Writer) parts(prefix string, indent int, message string) {
	for _, part := range textutil.Parts(message) {
		w.Line("%s%s", prefix, part)
		prefix = strings.Repeat(" ", indent)
	}
}

// Steps is like Parts. It moves the command of a long step to the next line, and breaks nothing else, so that a search finds each phrase.
func (w *Writer) Steps(label string, steps advice.Steps) {
	indent := strings.Repeat(" ", len(label))
	for _, step := range steps {
		if line := (advice.Steps{step}).String(); len(label+line) <= Width || step.Command() == "" || step.Lead() == "" {
			w.Parts(label, line)
		} else {
			w.Parts(label, step.Lead())
			w.Line("%s  %s", indent, step.Command())
		}
		label = indent
	}
}

// unbreakable matches a quoted command, a kubectl command with its flags, or a word.
var unbreakable = regexp.MustCompile("`[^`]*`\\S*|kubectl (kick |rollout )?\\S+( --\\S+)*|\\S+")

// listMarker begins an item of a list.
const listMarker = "  - "

// Reflow fills the paragraphs and list items of a text up to Width.
func Reflow(prose string) string {
	paragraphs := strings.Split(prose, "\n\n")
	for i, paragraph := range paragraphs {
		items := strings.Split(paragraph, "\n"+listMarker)
		marker := ""
		for j, item := range items {
			items[j] = Fill(marker, unbreakable.FindAllString(strings.ReplaceAll(item, "\n", " "), -1))
			marker = listMarker
		}
		paragraphs[i] = strings.Join(items, "\n")
	}
	return strings.Join(paragraphs, "\n\n")
}

// Fill puts as many words on each line as fit beside a label.
func Fill(label string, words []string) string {
	var lines []string
	for _, word := range words {
		if last := len(lines) - 1; last >= 0 && len(label)+len(lines[last])+len(word) < Width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return label + strings.Join(lines, "\n"+strings.Repeat(" ", len(label)))
}
