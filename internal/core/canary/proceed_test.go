package canary

import (
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestWhichCanariesAProceedOnAFollowerSkips(t *testing.T) {
	peer := func(name string, state State, second int64) Peer {
		return Peer{Name: name, State: state, RestartedAt: time.Unix(second, 0)}
	}
	ofKey := peer("other", Failed, 10)
	ofKey.AwaitedFor.Source.Name = "key"
	ofEarlierChange := peer("other", Failed, 10)
	ofEarlierChange.AwaitedFor.At = time.Unix(5, 0)
	named := peer("named", Failed, 20)
	for name, tc := range map[string]struct {
		waitsFor []Peer
		want     []string
	}{
		"an earlier failure":            {[]Peer{named, peer("other", Failed, 10)}, []string{"other", "named"}},
		"a failure with another source": {[]Peer{named, ofKey}, []string{"named"}},
		"a failure with another key":    {[]Peer{named, ofEarlierChange}, []string{"named"}},
		"a later failure":               {[]Peer{named, peer("other", Failed, 30)}, []string{"named"}},
		"a soak for another source":     {[]Peer{named, peer("other", Restarting, 10)}, []string{"named"}},
		"that soak fails after a skip":  {[]Peer{peer("other", Failed, 10)}, nil},
	} {
		assignment := Assignment{WaitsFor: tc.waitsFor, passed: []Peer{named}}
		var got []string
		for _, skipped := range assignment.SkippedBy(&v1alpha1.Proceed{Stamp: v1alpha1.TrialID(named.RestartedAt)}, Input{}) {
			got = append(got, skipped.Name)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
