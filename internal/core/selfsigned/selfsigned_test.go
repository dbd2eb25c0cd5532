package selfsigned

import (
	"bytes"
	"crypto/rand"
	"slices"
	"testing"
	"time"
)

const (
	host = "kick-webhook.kick-system.svc"
	day  = 24 * time.Hour
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func issued(t *testing.T, host string, age time.Duration) []byte {
	t.Helper()
	certificate, _, err := Issue(host, noon.Add(-age), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return certificate
}

func TestACertificateNeedsRenewalAfter60DaysOrIfItIsInvalid(t *testing.T) {
	for name, tc := range map[string]struct {
		host string
		age  time.Duration
		want bool
	}{
		"new":                         {host, 0, false},
		"sixty days old":              {host, 60 * day, false},
		"a second older":              {host, 60*day + time.Second, true},
		"expired":                     {host, 91 * day, true},
		"from a clock a minute ahead": {host, -time.Minute, false},
		"from a clock a day ahead":    {host, -day, true},
		"for another namespace":       {"kick-webhook.tools.svc", 0, true},
	} {
		if got := NeedsRenewal(Parse(issued(t, tc.host, tc.age))[0], host, noon); got != tc.want {
			t.Errorf("%s: NeedsRenewal is %t, want %t", name, got, tc.want)
		}
	}
}

func TestABundleKeepsEveryValidCertificateOnce(t *testing.T) {
	current := issued(t, host, 0)
	previous := issued(t, host, 89*day)
	expired := issued(t, host, 91*day)
	for name, tc := range map[string]struct{ bundle, want []byte }{
		"empty":            {nil, current},
		"unreadable":       {[]byte("placeholder"), current},
		"another":          {previous, slices.Concat(previous, current)},
		"an expired one":   {expired, current},
		"complete already": {slices.Concat(current, previous), slices.Concat(current, previous)},
	} {
		if got := AddToBundle(tc.bundle, noon, Parse(current)...); !bytes.Equal(got, tc.want) {
			t.Errorf("%s: the bundle is\n%s\nwant\n%s", name, got, tc.want)
		}
	}
}
