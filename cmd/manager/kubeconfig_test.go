package main

import (
	"testing"

	"k8s.io/client-go/discovery"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/testing/oidc"
)

func TestTheManagerTakesAKubeconfigWithOIDC(t *testing.T) {
	cluster := oidc.Start(t, `{}`)
	t.Setenv("KUBECONFIG", cluster.Kubeconfig)
	config, err := ctrl.GetConfig()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := discovery.NewDiscoveryClientForConfigOrDie(config).ServerVersion(); err != nil {
		t.Error(err)
	}
	cluster.WantSavedToken(t)
}
