package notify

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/golden"
)

// encodeForTeams returns the body of a message, and the text of each paragraph of its card.
func encodeForTeams(t *testing.T, event Event) (body []byte, paragraphs []string) {
	t.Helper()
	message, err := Encode(event, v1alpha1.FormatTeams)
	if err != nil {
		t.Fatal(err)
	}
	if message.ID != event.ID || message.ContentType != "application/json" {
		t.Errorf("id %s, content type %s", message.ID, message.ContentType)
	}
	var decoded teamsMessage
	if err := json.Unmarshal(message.Body, &decoded); err != nil {
		t.Fatal(err)
	}
	for _, block := range decoded.Attachments[0].Content.Body {
		paragraphs = append(paragraphs, block.Inlines[0].Text)
	}
	return message.Body, paragraphs
}

func TestTeamsGetsAnAdaptiveCard(t *testing.T) {
	event := *CompletionEvent(request(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed))
	event.Cluster = "prod-eu"
	body, _ := encodeForTeams(t, event)
	var indented bytes.Buffer
	if err := json.Indent(&indented, body, "", "  "); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "teams", indented.String()+"\n")
}

func TestUsersTextStaysTextInTeams(t *testing.T) {
	const markdown = `**a** _b_ [c](https://example.com) & "d" {e} <attribute>`
	for text, shown := range map[string]string{
		markdown:                               markdown,
		"{{DATE(2026-08-06T12:00:00Z, LONG)}}": "{ {DATE(2026-08-06T12:00:00Z, LONG)}}",
		"{{{TIME(2026-08-06T12:00:00Z)}}}":     "{ { {TIME(2026-08-06T12:00:00Z)}}}",
		"<at>alice</at> <AT id=0>bob</AT>":     "< at>alice< /at> < AT id=0>bob< /AT>",
	} {
		event := *CompletionEvent(request(v1alpha1.PhaseFailed, text))
		event.Cluster = text
		event.Message = text
		event.Causes = []v1alpha1.SourceChange{{Kind: v1alpha1.Manual, Name: text}}
		want := []string{
			"Cluster " + shown + ": Deployment web in namespace shop failed to restart (" + shown + "): " + shown,
			"Triggered by a manual restart by " + shown,
		}
		if _, got := encodeForTeams(t, event); !slices.Equal(got, want) {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestACardFitsTheSizeLimitOfTeams(t *testing.T) {
	for _, character := range []string{"<", "{", "\n", "€"} {
		event := *CompletionEvent(request(v1alpha1.PhaseFailed, "R"))
		event.Message = strings.Repeat(character, 32768)
		event.Causes = []v1alpha1.SourceChange{{Kind: v1alpha1.Manual, Name: event.Message}}
		body, paragraphs := encodeForTeams(t, event)
		if len(body) > 28000 || !strings.HasSuffix(paragraphs[0], "…") {
			t.Errorf("%q: the body has %d bytes, and says %q", character, len(body), paragraphs[0])
		}
	}
}
