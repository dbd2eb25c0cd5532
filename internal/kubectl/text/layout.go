package text

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Width is the width of the terminal that the text is laid out for.
const Width = 100

// Parts writes a label, and beside it each part of a message on a line of its own.
func (w *Writer) Parts(label, message string) { w.parts(label, utf8.RuneCountInString(label), message) }

// Hanging is like Parts for an item of a list: it indents the later parts further than the first.
func (w *Writer) Hanging(marker, message string) { w.parts(marker, len(marker)+2, message) }

// Paragraphs writes each line of a text as Hanging does, and keeps its indentation.
func (w *Writer) Paragraphs(text string) {
	for line := range strings.SplitSeq(text, "\n") {
		message := strings.TrimLeft(line, " ")
		w.Hanging(line[:len(line)-len(message)], message)
	}
}

// finalCommand matches a part that may end with a command.
var finalCommand = regexp.MustCompile(`^(.*?(?::|\brun)) (kubectl .*)$`)

// parts puts the command that ends a part on a line of its own, and never breaks it.
func (w *Writer) parts(prefix string, indent int, message string) {
	for _, part := range textutil.Parts(OneLine(message)) {
		lead, command := cutCommand(part)
		w.wrap(prefix, indent, lead)
		prefix = strings.Repeat(" ", indent)
		if command != "" {
			w.Lines(prefix + "  " + command)
		}
	}
}

// cutCommand finds no command if a sentence goes on after it, or only mentions it.
func cutCommand(part string) (lead, command string) {
	match := finalCommand.FindStringSubmatch(part)
	if len(match) == 0 || strings.Contains(match[2], ", ") {
		return part, ""
	}
	if isCommand := strings.HasSuffix(match[1], ":") || strings.Contains(match[2], " -"); !isCommand {
		return part, ""
	}
	return strings.TrimSuffix(match[1], ":") + ":", match[2]
}

// wrap breaks a text that is wider than Width, if possible after a clause, so that a search still finds most phrases.
func (w *Writer) wrap(prefix string, indent int, prose string) {
	prose = w.InSameCluster(prose)
	for utf8.RuneCountInString(prefix+prose) > Width {
		end := breakAt(prose, Width-utf8.RuneCountInString(prefix))
		if end == len(prose) {
			break
		}
		w.verbatim(prefix + prose[:end])
		prose = strings.TrimLeft(prose[end:], " ")
		prefix = strings.Repeat(" ", indent+2)
	}
	w.verbatim(prefix + prose)
}

// breakAt returns the end of the first line. That line has at least one word.
func breakAt(prose string, width int) int {
	words := unbreakable.FindAllStringIndex(prose, -1)
	if len(words) == 0 {
		return len(prose)
	}
	end := words[0][1]
	clauseEnd := 0
	for _, word := range words {
		if word[1] > width {
			break
		}
		end = word[1]
		if strings.ContainsAny(prose[end-1:end], ",:.") {
			clauseEnd = end
		}
	}
	if clauseEnd > width/3 {
		return clauseEnd
	}
	return end
}

// Steps is like Parts, but a short step stays on one line with its command.
func (w *Writer) Steps(label string, steps advice.Steps) {
	indent := strings.Repeat(" ", len(label))
	for _, step := range steps {
		switch line := (advice.Steps{step}).String(); {
		case step.Command() == "":
			w.Parts(label, line)
		case len(label+w.InSameCluster(line)) <= Width, step.Lead() == "":
			w.Line("%s%s", label, line)
		default:
			w.Parts(label, step.Lead())
			w.Line("%s  %s", indent, step.Command())
		}
		label = indent
	}
}

// unbreakable matches a quoted command, a kubectl command with its object and its flags, or a word.
var unbreakable = regexp.MustCompile("`[^`]*`\\S*|kubectl (kick |rollout )?\\S+( [\\w.]+/\\S+| -[nlf] \\S+| -\\S+)*|\\S+")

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
