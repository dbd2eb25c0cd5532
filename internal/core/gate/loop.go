package gate

import (
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

const (
	// severalPolls is how long the versions of a class have to hold to count as a rotation, once restarts have not helped.
	severalPolls = 10 * time.Minute
	// startJitter is how much the starts of Pods may vary, unless the minimum interval is short.
	startJitter = 5 * time.Second
	// longestStillness bounds how much of an earlier wait KICK repeats to test for a loop.
	longestStillness = 5 * time.Minute
)

// round is a successful restart for a source, after which that source changed again.
type round struct {
	// still is the time from the change to the restart, and lag the time from the restart to the next change.
	still, lag time.Duration
	// fresh is how long the Pods stayed fresh after the end of the restart. It is negative if they were stale by then.
	fresh time.Duration
}

// gap is the time between the two changes.
func (r round) gap() time.Duration { return r.still + r.lag }

// roundsOf returns the last restarts in a row that a source caused, newest first.
func roundsOf(source deps.Source, input Input) (rounds []round) {
	next, staleSince := input.Brings[source], input.Since
	for i := range input.History {
		record := &input.History[i]
		cause := stored.Changes(record.Sources)[source]
		if cause.IsZero() || record.Result != v1alpha1.ReasonSucceeded || record.EndedAt == nil {
			break
		}
		if source.Kind != v1alpha1.SecretProviderClass { // Each poll during a wait moves the change of a class.
			staleSince = next
		}
		rounds = append(rounds, round{record.StartedAt.Sub(cause), next.Sub(record.StartedAt.Time), staleSince.Sub(record.EndedAt.Time)})
		if next, staleSince = cause, cause; record.Waited != nil {
			staleSince = instant.Earliest(cause, record.Waited.Since.Time)
		}
	}
	return rounds
}

// leading returns the rounds before the first one that does not match.
func leading(rounds []round, matches func(round) bool) []round {
	if end := slices.IndexFunc(rounds, func(r round) bool { return !matches(r) }); end >= 0 {
		return rounds[:end]
	}
	return rounds
}

// loop stops the restarts for a source that makes the new Pods of each restart stale again. It reads only the history of the request.
func loop(source deps.Source, input Input) *Block {
	rounds := roundsOf(source, input)
	switch {
	case source.Kind == v1alpha1.SecretProviderClass:
		return pollLoop(source, rounds, input)
	case input.Urgent:
		return nil
	default:
		return writeLoop(source, rounds, input)
	}
}

// pollLoop recognizes a class whose versions change at every poll of the driver.
func pollLoop(class deps.Source, rounds []round, input Input) *Block {
	if len(leading(rounds, func(r round) bool { return r.fresh <= severalPolls })) < 2 {
		return nil
	}
	return timed(stored.VersionsKeepChanging, input.Brings[class].Add(severalPolls), fmt.Sprintf("the secret versions of the "+
		"SecretProviderClass %s changed again right after two restarts, so KICK stops restarting until they stay the same for %s; "+
		"if they change at every poll (dynamic secrets, or Vault objects without secretKey), fix the SecretProviderClass or remove "+
		"secretsStoreCSI: Follow from the policy; kubectl kick restart still works", class.Name, severalPolls))
}

// writeLoop recognizes a source that the restart itself changes, as when the Pods write it at their start.
//
// From timestamps alone, a steady loop looks like a regular rotation. So KICK restarts a little later, and sees whether the change moves
// with the restart. It stops only after the source has also stayed unchanged for longer than the time between two of its changes, which
// no regular rotation does.
func writeLoop(source deps.Source, rounds []round, input Input) *Block {
	shortest := input.Scope.MinInterval()
	quiet, _ := input.Scope.Quiet()
	jitter := min(startJitter, shortest/6)
	rounds = leading(rounds, func(r round) bool { // A later change restarts at once, so KICK must not delay it for a test.
		tooSoon := r.fresh <= jitter || r.lag+quiet < shortest
		return r.lag > 0 && tooSoon
	})
	if len(rounds) < 2 || ownRhythm(rounds) {
		return nil
	}
	last := rounds[0]
	jitter = max(jitter, time.Second, last.lag/16)
	rounds = leading(rounds, func(r round) bool { return (r.lag - last.lag).Abs() <= jitter })
	shortestGap, _ := extremes(rounds, round.gap)
	_, longestStill := extremes(rounds, func(r round) time.Duration { return r.still })
	writers := Writers(input.Writers, []deps.Source{source})
	test := func(still time.Duration) *Block {
		return timed(stored.MinInterval, input.Brings[source].Add(still+2*jitter), fmt.Sprintf("a Secret or ConfigMap changed right after "+
			"each of the last %d restarts, so KICK delays this restart a little to find out whether the restarts cause the changes; it is "+
			"written by %s",
			len(rounds), writers))
	}
	switch {
	case len(rounds) < 2:
		return nil
	case len(rounds) == 2:
		return test(min(last.still, longestStillness))
	case longestStill <= shortestGap+jitter:
		return test(min(shortestGap, longestInterval))
	}
	return &Block{Wait: stored.RestartLoop, Message: fmt.Sprintf("the %s %s changed right after each of the last %d restarts and never "+
		"while KICK waited, so the restarts cause the changes and KICK has stopped restarting; it is written by %s; stop the Pods from "+
		"writing it at startup, or label it kick.dev/ignore=true; KICK restarts again after a later change to any of the workload's "+
		"Secrets or ConfigMaps, or when you run kubectl kick restart",
		source.Kind, source.Name, len(rounds), writers)}
}

// ownRhythm reports whether the changes have kept their distance from each other better than their distance from the restarts.
func ownRhythm(rounds []round) bool {
	shortestGap, longestGap := extremes(rounds, round.gap)
	shortestLag, longestLag := extremes(rounds, func(r round) time.Duration { return r.lag })
	return 2*(longestGap-shortestGap) < longestLag-shortestLag
}

func extremes(rounds []round, of func(round) time.Duration) (least, most time.Duration) {
	least, most = of(rounds[0]), of(rounds[0])
	for _, r := range rounds[1:] {
		least, most = min(least, of(r)), max(most, of(r))
	}
	return least, most
}
