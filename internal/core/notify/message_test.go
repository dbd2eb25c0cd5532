package notify

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestMessagesByFormat(t *testing.T) {
	event := *CompletionEvent(request(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed))
	const id = "u1-Failed-1786017660000001"
	data := map[string]any{
		"id": id, "type": "Failed", "time": "2026-08-06T12:01:00.000001Z", "namespace": "shop", "request": "deployment-web",
		"workload": map[string]any{"kind": "Deployment", "name": "web"}, "phase": "Failed", "reason": "RolloutFailed", "message": "because",
		"causes": []any{map[string]any{"kind": "Secret", "name": "db", "changedAt": "2026-08-06T12:00:00.000000Z"}},
	}
	for format, want := range map[v1alpha1.NotificationFormat]struct {
		contentType string
		body        map[string]any
	}{
		v1alpha1.FormatJSON: {"application/json", data},
		"":                  {"application/json", data},
		v1alpha1.FormatCloudEvents: {"application/cloudevents+json", map[string]any{
			"specversion": "1.0", "id": id, "source": "/apis/kick.dev/v1alpha1/namespaces/shop/kickrequests/deployment-web",
			"type": "dev.kick.request.failed", "subject": "Deployment/web", "time": "2026-08-06T12:01:00.000001Z",
			"datacontenttype": "application/json", "data": data,
		}},
		v1alpha1.FormatSlack: {"application/json", map[string]any{
			"text": "Deployment web in namespace shop failed to restart (RolloutFailed): because\nTriggered by Secret db",
		}},
	} {
		message, err := Encode(event, format)
		if err != nil {
			t.Fatal(err)
		}
		var body map[string]any
		if err := json.Unmarshal(message.Body, &body); err != nil {
			t.Fatal(err)
		}
		if message.ID != id || message.ContentType != want.contentType {
			t.Errorf("%q: id %s, content type %s", format, message.ID, message.ContentType)
		}
		if diff := cmp.Diff(want.body, body); diff != "" {
			t.Errorf("%q (-want +got):\n%s", format, diff)
		}
	}
}

func TestEveryFormatNamesTheClusterAsText(t *testing.T) {
	for _, event := range []Event{*CompletionEvent(request(v1alpha1.PhaseFailed, "R")), NewTestEvent(&v1alpha1.KickNotification{}, time.Unix(1, 0))} {
		event.Cluster = "<!here>"
		for format, want := range map[v1alpha1.NotificationFormat]string{
			v1alpha1.FormatJSON: "<!here>", v1alpha1.FormatCloudEvents: "<!here>", v1alpha1.FormatSlack: "Cluster &lt;!here&gt;: ",
			v1alpha1.FormatTeams: "Cluster <!here>: ",
		} {
			var body struct {
				Cluster, Text string
				Data          Event
				Attachments   []teamsAttachment
			}
			message, err := Encode(event, format)
			if err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal(message.Body, &body); err != nil {
				t.Fatal(err)
			}
			for _, attachment := range body.Attachments {
				body.Text += attachment.Content.Body[0].Inlines[0].Text
			}
			if !strings.HasPrefix(body.Cluster+body.Text+body.Data.Cluster, want) {
				t.Errorf("%s in %s: %s lacks %q", event.Type, format, message.Body, want)
			}
		}
	}
}

func TestEventText(t *testing.T) {
	for want, edit := range map[string]func(*Event){
		"Deployment web in namespace shop was restarted\nTriggered by Secret db": func(e *Event) { e.Type = v1alpha1.NotifySucceeded },
		"Deployment web in namespace shop is still waiting for its restart (R): because\nTriggered by Secret db": func(e *Event) {
			e.Type = v1alpha1.NotifyWaitingTooLong
			e.Reason = "R"
		},
		"Deployment web in namespace shop failed to restart (R): &lt;!channel&gt; &amp; more\nTriggered by Secret db": func(e *Event) {
			e.Reason = "R"
			e.Message = "<!channel> & more"
		},
		"Deployment web in namespace shop was restarted\nTriggered by a manual restart by alice": func(e *Event) {
			e.Type = v1alpha1.NotifySucceeded
			e.Causes = []v1alpha1.SourceChange{{Kind: v1alpha1.Manual, Name: "alice"}}
		},
		"Deployment web in namespace shop was restarted\nTriggered by ConfigMap a, ConfigMap a, ConfigMap a, ConfigMap a and 5 more": func(e *Event) {
			e.Type = v1alpha1.NotifySucceeded
			e.CausesOmitted = 3
			e.Causes = nil
			for range 6 {
				e.Causes = append(e.Causes, v1alpha1.SourceChange{Kind: v1alpha1.ConfigMap, Name: "a"})
			}
		},
		"Deployment web in namespace shop was restarted": func(e *Event) {
			e.Type = v1alpha1.NotifySucceeded
			e.Causes = nil
		},
	} {
		event := *CompletionEvent(request(v1alpha1.PhaseFailed, "R"))
		edit(&event)
		if got := eventText(event); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}
