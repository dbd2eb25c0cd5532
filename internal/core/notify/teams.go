package notify

import (
	"regexp"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// Teams lets a workflow post 25 times in five minutes. It answers 202 before it posts, so no response tells KICK to slow down. An even pace
// needs no record of earlier posts, and never makes a test message wait for minutes.
const (
	// TeamsInterval is the time between two posts to one URL.
	TeamsInterval = 13 * time.Second
	// TeamsTestInterval is shorter, so that a test message goes before the queues of other notifications. 25 of these intervals exceed five
	// minutes by more than the timeout of a post.
	TeamsTestInterval = 12500 * time.Millisecond
)

// teamsMessage is the body that the standard webhook workflow of Microsoft Teams expects.
type teamsMessage struct {
	Type        string            `json:"type"`
	Attachments []teamsAttachment `json:"attachments"`
}

type teamsAttachment struct {
	ContentType string       `json:"contentType"`
	Content     adaptiveCard `json:"content"`
}

type adaptiveCard struct {
	Schema  string          `json:"$schema"`
	Type    string          `json:"type"`
	Version string          `json:"version"`
	Body    []richTextBlock `json:"body"`
}

// richTextBlock is a paragraph of an Adaptive Card. Unlike a TextBlock or a FactSet, it is not parsed as Markdown.
type richTextBlock struct {
	Type    string    `json:"type"`
	Inlines []textRun `json:"inlines"`
}

type textRun struct {
	Type string `json:"type"`
	Text string `json:"text"`
}

// maxTeamsParagraph limits the bytes of a paragraph. Teams drops a card of more than 28 KB after it has answered 202. Two paragraphs stay
// below that size even if JSON needs six bytes for each of their bytes.
const maxTeamsParagraph = 2000

// newTeamsMessage describes an event in an Adaptive Card, with the same words as the format Slack.
func newTeamsMessage(event Event) teamsMessage {
	card := adaptiveCard{
		Schema: "http://adaptivecards.io/schemas/adaptive-card.json", Type: "AdaptiveCard",
		Version: "1.2", // The first version with RichTextBlock.
	}
	for _, paragraph := range eventParagraphs(event) {
		run := textRun{Type: "TextRun", Text: textutil.Truncate(escapeForTeams(paragraph), maxTeamsParagraph)}
		card.Body = append(card.Body, richTextBlock{Type: "RichTextBlock", Inlines: []textRun{run}})
	}
	return teamsMessage{
		Type:        "message",
		Attachments: []teamsAttachment{{ContentType: "application/vnd.microsoft.card.adaptive", Content: card}},
	}
}

var (
	repeatedBraces = regexp.MustCompile(`\{\{+`)
	mentionTag     = regexp.MustCompile(`(?i)<(/?at\b)`)
)

// escapeForTeams puts a space into the markup that needs no Markdown: the functions {{DATE()}} and {{TIME()}}, and the tag <at> of a
// mention. Adaptive Cards have no escape character.
func escapeForTeams(text string) string {
	text = repeatedBraces.ReplaceAllStringFunc(text, func(braces string) string { return "{" + strings.Repeat(" {", len(braces)-1) })
	return mentionTag.ReplaceAllString(text, "< $1")
}
