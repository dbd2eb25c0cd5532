package kubectl

import (
	"errors"
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// pastTime is a flag that takes a time, or a duration that counts back from now. It implements pflag.Value.
type pastTime struct {
	text string
	at   time.Time
	ago  durationValue
}

func (p *pastTime) Type() string { return "time" }

func (p *pastTime) String() string { return p.text }

func (p *pastTime) Set(text string) (err error) {
	*p = pastTime{text: text}
	if p.at, err = time.Parse(time.RFC3339, text); err == nil && p.at.Unix() > 0 {
		return nil
	}
	if p.ago.Set(text) != nil || p.ago < 0 {
		return errors.New("write a time with its zone, such as 2026-11-30T04:12:00Z, or how long ago it was, such as 10m")
	}
	return nil
}

// clockTolerance is how far the user's clock may be ahead. The plugin corrects its clock only if it differs from the API server's clock by
// more than that.
const clockTolerance = 2 * time.Second

// resolve returns the time, zero if the flag is not set. now is the API server's time.
func (p *pastTime) resolve(now time.Time) (time.Time, error) {
	switch {
	case p.text == "":
		return time.Time{}, nil
	case p.at.IsZero():
		return now.Add(-time.Duration(p.ago)), nil
	case p.at.After(now.Add(clockTolerance)):
		return time.Time{}, fmt.Errorf("--changed-since %s is in the future: the cluster's time is %s", p.text, text.UTC(now))
	default:
		return p.at, nil
	}
}
