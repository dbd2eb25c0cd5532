package notify

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
)

// ResponseClass classifies the result of a delivery attempt.
type ResponseClass int

// The classes of responses.
const (
	// Unavailable: the receiver currently accepts no messages, or cannot be reached.
	Unavailable ResponseClass = iota
	// Accepted: the receiver has the message.
	Accepted
	// Rejected: the receiver does not accept this message. It may accept other messages.
	Rejected
	// InvalidMessage: the receiver rejects the content of the message, so a retry is unlikely to help.
	InvalidMessage
	// Gone: the receiver no longer exists and wants no more messages.
	Gone
)

// Outcome is the result of a delivery attempt. Its text shows the status code and the length of a pause, and nothing else
// from the response or the URL.
type Outcome struct {
	Class ResponseClass
	// Failure says what went wrong, empty for a delivery.
	Failure string
	// RetryAfter is the delay that the receiver asks for, zero for none.
	RetryAfter time.Duration
}

// Delivered reports whether the receiver accepted the message.
func (o Outcome) Delivered() bool { return o.Class == Accepted }

// OutcomeOfStatus classifies the HTTP status of a response, and the Retry-After delay that came with it.
func OutcomeOfStatus(status int, retryAfter time.Duration) Outcome {
	class := classifyStatus(status)
	if class == Accepted {
		return Outcome{Class: Accepted}
	}
	outcome := Outcome{Class: class, Failure: fmt.Sprintf("the receiver responded with HTTP status %d", status)}
	if status >= 300 && status < 400 {
		outcome.Failure = fmt.Sprintf("the receiver responded with a redirect (HTTP status %d), which KICK does not follow", status)
	}
	if retryAfter <= 0 || class == Gone {
		return outcome
	}
	// A receiver that names a time for the retry has not rejected the message, whatever the status.
	outcome.Class = Unavailable
	outcome.RetryAfter = retryAfter
	outcome.Failure += fmt.Sprintf(" and asked KICK to retry after %s", duration.HumanDuration(retryAfter))
	if retryAfter > maxRequestedPause {
		outcome.Failure += fmt.Sprintf(", but KICK waits at most %s", duration.HumanDuration(maxRequestedPause))
	}
	return outcome
}

// statusGone is http.StatusGone. The core does not import net/http.
const statusGone = 410

func classifyStatus(status int) ResponseClass {
	switch status {
	case 408, 425, 429: // too slow, too early, too many
		return Unavailable
	case 400, 413, 415, 422:
		return InvalidMessage
	case statusGone:
		return Gone
	}
	switch {
	case status >= 200 && status < 300:
		return Accepted
	case status >= 400 && status < 500:
		return Rejected
	default:
		return Unavailable
	}
}

const (
	// minSendInterval is the time between two messages to one receiver. Chat services allow one message a second, and disable senders that
	// keep exceeding this rate.
	//
	// Source: https://api.slack.com/docs/rate-limits
	minSendInterval = time.Second
	// maxBackoff bounds the time between two attempts after failures.
	maxBackoff = 5 * time.Minute
)

// Backoff returns the delay after a number of consecutive failures.
func Backoff(failures int) time.Duration {
	const maxDoublings = 16 // Far beyond maxBackoff, and far from an overflow.
	return min(minSendInterval<<min(max(failures-1, 0), maxDoublings), maxBackoff)
}
