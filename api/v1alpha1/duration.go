package v1alpha1

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Duration is a length of time, written as numbers with the units w, d, h, m, s and ms, such as 90s, 2h 30m or 1d. You can also spell the
// units out, as in "2 hours". A day is always 24 hours. Values above 100 years are treated as 100 years.
//
// +kubebuilder:validation:Type=string
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?)) *)+)$')",message="write numbers with the units w, d, h, m or s, such as 90s, 2h 30m or 1d"
type Duration struct {
	time.Duration `json:"-"`
}

var (
	// durationSyntax is the expression in the rules of the CRDs. A capital M is refused, because it could mean months.
	durationSyntax = regexp.MustCompile(
		`^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?)) *)+)$`)
	durationTerm = regexp.MustCompile(`([0-9.]+) *(ms|[wdhms])`)

	durationUnits = map[string]time.Duration{
		"w": 7 * 24 * time.Hour, "d": 24 * time.Hour, "h": time.Hour, "m": time.Minute, "s": time.Second, "ms": time.Millisecond,
	}
)

// maxDuration is 100 years.
const maxDuration = 36525 * 24 * time.Hour

// ParseDuration reads the text of a Duration. It accepts every text that the CRDs admit, however large the numbers are: one object
// that fails to decode would break every list of its kind.
func ParseDuration(text string) (time.Duration, error) {
	if !durationSyntax.MatchString(text) {
		return 0, errors.New("write numbers with the units w, d, h, m or s, such as 90s, 2h 30m or 1d")
	}
	var total time.Duration
	// The detour over capitals folds every letter that the syntax takes for an s.
	for _, term := range durationTerm.FindAllStringSubmatch(strings.ToLower(strings.ToUpper(text)), -1) {
		count, _ := strconv.ParseFloat(term[1], 64) // A number that is too large becomes infinity.
		length := min(math.Round(count*float64(durationUnits[term[2]])), float64(maxDuration))
		total = min(total+time.Duration(length), maxDuration)
	}
	return total, nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *Duration) UnmarshalJSON(encoded []byte) error {
	var text string
	err := json.Unmarshal(encoded, &text)
	if err != nil {
		return err
	}
	if d.Duration, err = ParseDuration(text); err != nil {
		return fmt.Errorf("duration %q: %w", text, err)
	}
	return nil
}

// MarshalJSON implements json.Marshaler.
func (d Duration) MarshalJSON() ([]byte, error) {
	if d.Duration < time.Second { // String would use units that the CRDs refuse.
		return json.Marshal(strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + "s")
	}
	return json.Marshal(d.String())
}
