package restarts

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAnIssuedStampIsForgottenWhenAnotherProcessOrRequestTakesOver(t *testing.T) {
	for name, tc := range map[string]struct {
		request        types.UID
		onRecord, want string
	}{
		"the stamp is on record":                      {"1", "first", "first"},
		"the next stamp of this process is on record": {"1", "second", "first"},
		"a stamp of another process is on record":     {"1", "foreign", ""},
		"no stamp is on record":                       {"1", "", "first"},
		"the request was recreated":                   {"2", "", ""},
	} {
		kickRequest := &v1alpha1.KickRequest{}
		kickRequest.UID = tc.request
		kickRequest.Status.CurrentRollout = &v1alpha1.Rollout{Stamp: tc.onRecord}
		if got := (attempts{request: "1", issued: "first", decided: "second"}).of(kickRequest).issued; got != tc.want {
			t.Errorf("%s: issued %q, want %q", name, got, tc.want)
		}
	}
}
