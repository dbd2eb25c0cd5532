package csi

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Calm is how long versions have to hold to count as a rotation, once restarts have not helped. It spans several polls of the driver.
const Calm = 10 * time.Minute

// Restless reports whether the new Pods of the last two restarts went stale at once, both times by this class. Its versions then
// probably change at every poll, and no restart would end that. The request has been open since the given instant.
func Restless(class deps.Source, history []v1alpha1.RestartRecord, since time.Time) bool {
	if class.Kind != v1alpha1.SecretProviderClass || len(history) < 2 {
		return false
	}
	for _, record := range history[:2] {
		cause := stored.Changes(record.Sources)[class]
		if cause.IsZero() || record.Result != v1alpha1.ReasonSucceeded || record.EndedAt == nil || since.After(record.EndedAt.Add(Calm)) {
			return false
		}
		if since = cause; record.Waited != nil { // Each poll during a wait moves the date of the cause.
			since = instant.Earliest(cause, record.Waited.Since.Time)
		}
	}
	return true
}
