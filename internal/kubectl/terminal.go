package kubectl

import (
	"io"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// terminal is an output of the plugin. It escapes the control characters of terminals, because other users write much of the output, such
// as the reason of a restart.
type terminal struct {
	out    io.Writer
	plugin *plugin
}

// Write implements io.Writer.
func (t terminal) Write(written []byte) (int, error) {
	if _, err := io.WriteString(t.out, text.Escape(string(written))); err != nil {
		return 0, err
	}
	return len(written), nil
}

// ClusterFlags implements text.Terminal. It repeats only paths and names from the kubeconfig. Even --server can hold a password.
func (t terminal) ClusterFlags() text.ClusterFlags {
	flag := func(name, value string) string {
		if value == "" {
			return ""
		}
		return " --" + name + "=" + text.ShellQuoted(value)
	}
	chosen := t.plugin.flags
	kubeconfig := flag("kubeconfig", *chosen.KubeConfig)
	return text.ClusterFlags{
		Kubectl: kubeconfig + flag("context", *chosen.Context) + flag("cluster", *chosen.ClusterName) + flag("user", *chosen.AuthInfoName),
		Plugin:  flag("kick-namespace", t.plugin.kickNamespace),
		Helm:    kubeconfig + flag("kube-context", *chosen.Context),
	}
}
