package connection

import (
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/discovery"

	"github.com/kick-dev/kick/internal/testing/oidc"
)

func TestAnOIDCTokenIsRefreshedAndSaved(t *testing.T) {
	cluster := oidc.Start(t, `{}`)
	flags := genericclioptions.NewConfigFlags(true)
	flags.KubeConfig = &cluster.Kubeconfig
	opened, err := Open(flags, "test")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := discovery.NewDiscoveryClientForConfigOrDie(opened.Config).ServerVersion(); err != nil {
		t.Error(err)
	}
	cluster.WantSavedToken(t)
}
