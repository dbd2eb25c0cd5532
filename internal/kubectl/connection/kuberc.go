package connection

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/homedir"

	"github.com/kick-dev/kick/internal/kubectl/userfile"
)

// kuberc is the part of kubectl's preferences that says which programs a kubeconfig may run.
//
// Source: k8s.io/kubectl, pkg/config/v1beta1 and pkg/kuberc.
type kuberc struct {
	Policy    api.PolicyType `json:"credentialPluginPolicy"`
	Allowlist []struct {
		Command string `json:"command"`
		// Name is what kubectl 1.35 calls Command.
		Name string `json:"name"`
	} `json:"credentialPluginAllowlist"`
}

// credentialPluginPolicy reads the policy from the user's kuberc. A file that cannot be read is an error, because it may forbid a program.
func credentialPluginPolicy() (policy api.PluginPolicy, err error) {
	named := os.Getenv("KUBERC")
	if named == "off" || strings.EqualFold(os.Getenv("KUBECTL_KUBERC"), "false") {
		return policy, nil
	}
	path := cmp.Or(named, filepath.Join(homedir.HomeDir(), clientcmd.RecommendedHomeDir, "kuberc"))
	content, err := userfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) && named == "" {
		return policy, nil
	}
	var preferences kuberc
	documents := yaml.NewYAMLToJSONDecoder(strings.NewReader(string(content)))
	for err == nil && preferences.Policy == "" {
		err = documents.Decode(&preferences)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return policy, fmt.Errorf("read credentialPluginPolicy from %s: %w; correct the file, or set KUBERC=off", path, err)
	}
	policy.PolicyType = preferences.Policy
	for _, entry := range preferences.Allowlist {
		policy.Allowlist = append(policy.Allowlist, api.AllowlistEntry{Command: cmp.Or(entry.Command, entry.Name)})
	}
	return policy, nil
}
