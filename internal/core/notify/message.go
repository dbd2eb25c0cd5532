package notify

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Message is an event, encoded for a receiver.
type Message struct {
	// ID is the id of the event. Every format sends it in the header Idempotency-Key.
	ID          string
	ContentType string
	Body        []byte
}

// cloudEvent is an event in the structured mode of CloudEvents 1.0.
type cloudEvent struct {
	SpecVersion     string `json:"specversion"`
	ID              string `json:"id"`
	Source          string `json:"source"`
	Type            string `json:"type"`
	Subject         string `json:"subject"`
	Time            string `json:"time"`
	DataContentType string `json:"datacontenttype"`
	Data            Event  `json:"data"`
}

// eventTypes maps each event to its CloudEvent type, and to the phrase that eventSummary uses.
var eventTypes = map[v1alpha1.NotificationEvent]struct{ cloudEvent, phrase string }{
	v1alpha1.NotifyWaitingTooLong: {"dev.kick.request.waiting", "is still waiting for its restart"},
	v1alpha1.NotifySucceeded:      {"dev.kick.request.succeeded", "was restarted"},
	v1alpha1.NotifyFailed:         {"dev.kick.request.failed", "failed to restart"},
	typeTest:                      {cloudEvent: "dev.kick.notification.test"},
}

// Encode encodes an event in a format.
func Encode(event Event, format v1alpha1.NotificationFormat) (Message, error) {
	message := Message{ID: event.ID, ContentType: "application/json"}
	var content any = event
	switch format {
	case v1alpha1.FormatCloudEvents:
		message.ContentType = "application/cloudevents+json"
		object, subject := eventSource(event)
		content = cloudEvent{
			SpecVersion:     "1.0",
			ID:              event.ID,
			Source:          fmt.Sprintf("/apis/%s/namespaces/%s/%s", v1alpha1.GroupVersion, event.Namespace, object),
			Type:            eventTypes[event.Type].cloudEvent,
			Subject:         subject,
			Time:            event.Time.UTC().Format(time.RFC3339Nano),
			DataContentType: "application/json",
			Data:            event,
		}
	case v1alpha1.FormatSlack:
		content = map[string]string{"text": eventText(event)}
	case v1alpha1.FormatTeams:
		content = newTeamsMessage(event)
	default:
	}
	body, err := json.Marshal(content)
	if err != nil {
		return Message{}, fmt.Errorf("compose a message: %w", err)
	}
	message.Body = body
	return message, nil
}

// eventSource returns the object that an event comes from, and the subject of its CloudEvent.
func eventSource(event Event) (object, subject string) {
	if event.Type == typeTest {
		return "kicknotifications/" + event.Notification, "KickNotification/" + event.Notification
	}
	return "kickrequests/" + event.Request, fmt.Sprintf("%s/%s", event.Workload.Kind, event.Workload.Name)
}

// maxListedCauses is how many causes a chat message names.
const maxListedCauses = 4

// escape keeps Slack from interpreting names and messages as links and mentions.
var escape = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// eventText describes an event for Slack.
func eventText(event Event) string {
	return escape.Replace(strings.Join(eventParagraphs(event), "\n"))
}

// eventParagraphs describes an event for a chat: what happened, and then its causes, if it has any. The text is not escaped.
func eventParagraphs(event Event) []string {
	summary := eventSummary(event)
	if event.Cluster != "" {
		summary = "Cluster " + event.Cluster + ": " + summary
	}
	if causes := causeNames(event); causes != "" {
		return []string{summary, "Triggered by " + causes}
	}
	return []string{summary}
}

// eventSummary describes an event in a sentence.
func eventSummary(event Event) string {
	if event.Type == typeTest {
		return event.Message
	}
	text := fmt.Sprintf("%s %s in namespace %s %s",
		event.Workload.Kind, event.Workload.Name, event.Namespace, eventTypes[event.Type].phrase)
	if event.Type != v1alpha1.NotifySucceeded {
		text += fmt.Sprintf(" (%s): %s", event.Reason, event.Message)
	}
	return text
}

func causeNames(event Event) string {
	var names []string
	for _, cause := range event.Causes {
		if cause.Kind == v1alpha1.Manual {
			names = append(names, "a manual restart by "+cause.Name)
			continue
		}
		names = append(names, fmt.Sprintf("%s %s", cause.Kind, cause.Name))
	}
	return textutil.JoinFirst(maxListedCauses, names, int(event.CausesOmitted))
}
