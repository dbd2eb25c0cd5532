package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Rotation is what a user asks a wait to verify.
type Rotation struct {
	StartedAt time.Time
	// Each of Copies has to have the value New in Key. ByValue is true if the wait is told that value.
	Copies   []string
	Key, New string
	ByValue  bool
	// The value Old has to be gone from each of Searched. LookedBefore is true if a search began before the change.
	Searched     []string
	Old          string
	LookedBefore bool
}

// Revocation follows a wait for a rotation that has exited with 0. All includes the Jobs.
type Revocation struct {
	Rotation
	At  time.Time
	All []Workload
}

// Delivery is a wait for a workload that has exited with 0.
type Delivery struct {
	StartedAt, At time.Time
	Workload
}

// trueExit: when a wait for a rotation exits with 0, the sources and all containers have the new value, and not the old one. After
// a wait for a workload, its containers have every change from before the command. No lag excuses either.
func (t *Trace) trueExit() (broken []string) {
	check := func(at time.Time, fault string) {
		if fault != "" {
			broken = append(broken, fmt.Sprintf("True exit: a wait exits with 0 at %s, and %s", clock(at), fault))
		}
	}
	for _, r := range t.Revocations {
		check(r.At, cmp.Or(t.unrotatedSource(r.Rotation, r.At), t.unrotatedPod(r)))
	}
	for _, d := range t.Deliveries {
		check(d.At, t.lacking(d.Workload, span{d.StartedAt, d.At}))
	}
	return broken
}

// unrotatedSource names a source that lacks the new value or has the old one, and is empty for none.
func (t *Trace) unrotatedSource(r Rotation, at time.Time) string {
	for _, source := range slices.Concat(r.Copies, r.Searched) {
		if whole := t.wholeSource(source, at); r.lacksNew(whole) || r.hasOld(whole) {
			return source + " is not rotated"
		}
	}
	return ""
}

func (t *Trace) wholeSource(source string, at time.Time) Read {
	return Read{Use{Source: source}, t.lastWrite(source, at).Content}
}

// unrotatedPod names a Pod that the revocation breaks, and is empty for none.
func (t *Trace) unrotatedPod(r Revocation) string {
	for _, w := range r.All {
		for _, pod := range w.Pods {
			for _, read := range pod.Reads {
				if unrotated := r.lacksNew(read) || r.hasOld(read); unrotated && !t.excusesExit(r, read) {
					return fmt.Sprintf("Pod %s has an earlier value of %s", pod.Name, read.Source)
				}
			}
		}
	}
	return ""
}

// excusesExit is stricter than excused. Only a kubelet can deceive a wait that has seen the values itself.
func (t *Trace) excusesExit(r Revocation, read Read) bool {
	compared := r.ByValue && r.lacksNew(read)
	remembered := r.LookedBefore && r.hasOld(read)
	needsHistory := !compared && !remembered
	deceived := needsHistory || slices.ContainsFunc(t.Hazards, func(hazard Hazard) bool {
		return hazard.OfKubelet && hazard.Source == read.Source && span{r.StartedAt, r.At}.has(hazard.At)
	})
	return deceived && t.excused(read.Source, span{r.At, r.At})
}

func (r Rotation) lacksNew(read Read) bool {
	return slices.Contains(r.Copies, read.Source) && read.covers(r.Key) && read.Content[r.Key] != r.New
}

func (r Rotation) hasOld(read Read) bool {
	for key, value := range read.Content {
		if read.covers(key) && strings.Contains(value, r.Old) {
			return slices.Contains(r.Searched, read.Source)
		}
	}
	return false
}

func (u Use) covers(key string) bool { return u.Key == "" || u.Key == key }
