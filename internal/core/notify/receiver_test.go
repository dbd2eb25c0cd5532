package notify

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func TestNextSendAt(t *testing.T) {
	accepted := OutcomeOfStatus(200, 0)
	broken := OutcomeOfStatus(500, 0)
	rejected := OutcomeOfStatus(404, 0)
	for name, tc := range map[string]struct {
		outcomes []Outcome
		want     time.Duration
	}{
		"a second after a message":                 {[]Outcome{accepted}, time.Second},
		"a second after one that it rejects":       {[]Outcome{rejected}, time.Second},
		"later and later while it fails":           {[]Outcome{broken, broken, broken}, 4 * time.Second},
		"a second after a failure, once it works":  {[]Outcome{broken, broken, accepted, broken}, time.Second},
		"when it asks for":                         {[]Outcome{OutcomeOfStatus(429, 30*time.Second)}, 30 * time.Second},
		"no earlier than after other failures":     {[]Outcome{broken, broken, OutcomeOfStatus(429, time.Second)}, 4 * time.Second},
		"when it asks for, whatever was under way": {[]Outcome{OutcomeOfStatus(429, 30*time.Second), accepted}, 30 * time.Second},
		"after an hour if it asks for a week":      {[]Outcome{OutcomeOfStatus(429, 7*24*time.Hour)}, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			var r Receiver
			for _, outcome := range tc.outcomes {
				r = r.AfterAttempt(outcome, noon)
			}
			if got := r.NextSendAt().Sub(noon); got != tc.want {
				t.Errorf("after %s, want %s", got, tc.want)
			}
		})
	}
}

func TestAStoredPauseIsNotShorterThanRetryAfter(t *testing.T) {
	asked := noon.Add(300 * time.Millisecond)
	until := Receiver{}.AfterAttempt(OutcomeOfStatus(429, 2*time.Second), asked).PausedUntil
	if until.Nanosecond() != 0 || until.Before(asked.Add(2*time.Second)) {
		t.Errorf("until %s", until)
	}
}

func TestAChangedConfigurationDropsTheBackOff(t *testing.T) {
	broken := Receiver{}
	for range 5 {
		broken = broken.AfterAttempt(OutcomeOfStatus(500, 0), noon)
	}
	for name, tc := range map[string]struct {
		before Receiver
		want   time.Duration
	}{
		"a second after the last of many failures":   {broken, time.Second},
		"a second after the receiver was gone":       {Receiver{}.AfterAttempt(OutcomeOfStatus(410, 0), noon), time.Second},
		"a second after a message":                   {Receiver{}.AfterAttempt(OutcomeOfStatus(200, 0), noon), time.Second},
		"after the pause that it asked for":          {Receiver{}.AfterAttempt(OutcomeOfStatus(429, time.Minute), noon), time.Minute},
		"after the pause that is on record":          {PausedReceiver(&v1alpha1.NotificationPause{Until: &metav1.Time{Time: noon.Add(time.Hour)}}), time.Hour},
		"at once if it is on record that it is gone": {PausedReceiver(&v1alpha1.NotificationPause{}), 0},
	} {
		t.Run(name, func(t *testing.T) {
			after := tc.before.ResetBackoff(noon)
			if wait := max(after.NextSendAt().Sub(noon), 0); after.Gone || wait != tc.want {
				t.Errorf("next send after %s, want %s: %+v", wait, tc.want, after)
			}
		})
	}
}
