package kubectl

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

func TestAnAdvisedCommandRepeatsTheServerWithoutItsCredentials(t *testing.T) {
	for typed, want := range map[string]string{
		"https://api.example.com:6443":                    "https://api.example.com:6443",
		"https://admin:s3@cret@api.example.com/k8s/c-1":   "https://api.example.com/k8s/c-1",
		"admin:s3cret@api.example.com:6443":               "api.example.com:6443",
		"https://api.example.com?token=s3cret#key=s3cret": "https://api.example.com",
	} {
		p := newPlugin(nil, "test")
		*p.flags.APIServer = typed
		var out strings.Builder
		text.NewWriter(terminal{&out, p}).Lines("kubectl kick doctor\nhelm upgrade kick")
		if got := out.String(); got != "kubectl kick doctor --server="+want+"\nhelm upgrade --kube-apiserver="+want+" kick\n" {
			t.Errorf("--server %s: %s", typed, got)
		}
	}
}
