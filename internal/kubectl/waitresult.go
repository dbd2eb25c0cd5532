package kubectl

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// checkResult says whether the wait is over, and if so whether with exceptions. It holds the line to print.
type checkResult struct {
	over, excepted bool
	// assumed are the sources whose change the Pods are assumed to have.
	assumed []deps.Source
	// leftOut are the sources of the workload that do not count. unfollowed are those that only Pods name.
	leftOut, unfollowed []deps.Source
	// warnings name the annotations that have no effect. typos are those among them that were meant to declare a source.
	warnings, typos []string
	// mountsCSI is true if KICK follows a volume of the Secrets Store CSI driver. proof says how --changed-since is met.
	mountsCSI   bool
	proof, line string
}

func delivered(input explain.Input, review assess.Review, readings []facts.Reading) checkResult {
	result := checkResult{
		over: true, excepted: review.Except.Any(), assumed: review.Assumed, leftOut: input.LeftOut(), unfollowed: review.Unfollowed,
		warnings: input.Warnings, mountsCSI: len(input.Facts.Mounts) > 0, line: review.Sentence(),
	}
	for _, reading := range readings {
		if !reading.Unreadable { // KICK may follow the source by a policy that the user may not read.
			result.leftOut = slices.DeleteFunc(result.leftOut, func(source deps.Source) bool { return source == reading.Source })
		}
		otherKeysChanged := reading.LastChange.After(reading.ChangedAt)
		if !result.excepted && otherKeysChanged && review.LacksOtherKeys(reading.Source, reading.LastChange) {
			result.excepted = true
			result.line = "KICK only follows the keys that the Pod template uses, but a Pod from before the last change uses other keys: " +
				"check it with kubectl kick wait " + reading.Source.Entry()
		}
	}
	return result
}

// tell ends a wait that began at some time. It says nothing of a source that KICK has not checked.
func (r checkResult) tell(s *session, name string, began time.Time, strict bool) error {
	doubt := r.doubt()
	if strict && doubt != "" {
		return fmt.Errorf("some Pods of %s may still have old values: %s", name, doubt)
	}
	for _, warning := range r.warnings {
		s.say("%s: warning: %s", name, warning)
	}
	if len(r.assumed) > 0 {
		s.say("%s: %s", name, r.onTrust())
		if !r.excepted {
			r.line = "nothing is left to wait for" // The request's sentence is about its own changes, and would read as a proof.
		}
	}
	claim := "the Pods have every change made before " + utc(began)
	if r.mountsCSI {
		claim = "the Pods have the files that the CSI driver last fetched, and their Secrets and ConfigMaps as of " + utc(began)
	}
	switch {
	case len(r.unfollowed) > 0:
		s.say("%s: KICK does not follow these sources, because they are not in the Pod template: %s", name, someSources(r.unfollowed))
	case doubt != "":
	case len(r.leftOut) > 0:
		s.say("%s: %s, except in the sources that KICK does not follow: %s", name, claim, someSources(r.leftOut))
	case len(r.warnings) > 0:
		s.say("%s: %s, in the sources that KICK follows", name, claim)
	default:
		s.say("%s: %s", name, claim)
	}
	if r.proof != "" {
		s.say("%s: %s", name, r.proof)
	} else if r.mountsCSI {
		s.say("%s: note that KICK cannot see a change that the CSI driver has not fetched yet; to wait for such a change, add "+
			"--changed-since with a time just after you changed the store", name)
	}
	s.say("%s: %s", name, r.line)
	return nil
}

// doubt says why some Pod may lack a change that its owner wants it to have, empty if none may.
func (r checkResult) doubt() string {
	switch {
	case r.excepted:
		return r.line
	case len(r.typos) > 0:
		return strings.Join(r.typos, ". ")
	case len(r.assumed) > 0:
		return r.onTrust()
	default:
		return ""
	}
}

func (r checkResult) onTrust() string {
	return "because of adoption: Trust, KICK assumes without checking that the Pods have the last write of " + someSources(r.assumed)
}

func someSources(sources []deps.Source) string {
	names := make([]string, len(sources))
	for i, source := range sources {
		names[i] = source.String()
	}
	return words.Some(names)
}
