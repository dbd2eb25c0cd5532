package main

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestALoadFailsIfTheNodeLacksTheImage(t *testing.T) {
	for title, local := range map[string]struct {
		context, lister string
		nodes           []corev1.Node
	}{
		"kind":           {"kind-dev", "docker", []corev1.Node{kindNode}},
		"kind on Podman": {"kind-dev", "podman", []corev1.Node{podmanNode}},
		"k3d":            {"k3d-dev", "docker", []corev1.Node{k3dNode}},
		"minikube":       {"dev", "minikube", []corev1.Node{minikubeNode("dev")}},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCheckout(t, local.context, local.nodes...)
			_, tag := c.installed()
			if !strings.Contains(c.said.String(), "cannot check that the image was loaded") {
				t.Errorf("without a list of images it says\n%s", c.said)
			}
			c.write("bin/"+local.lister, "#!/bin/sh\necho pause:3\necho "+loadedRepository+":"+tag+"\n")
			c.installed()

			c.changeCode()
			wantError(t, c.install(t.Context()), "has not loaded the image")
			if calls := c.calls(); strings.Contains(calls, "helm upgrade") {
				t.Errorf("Helm ran without an image:\n%s", calls)
			}
		})
	}
}

func TestEveryNodeNeedsTheImage(t *testing.T) {
	c := newCheckout(t, "k3d-dev", k3dNode, node("k3d-dev-agent-0", "", "linux/amd64"))
	_, tag := c.installed()
	c.write("bin/docker", "#!/bin/sh\necho pause:3\n[ $2 = k3d-dev-agent-0 ] || echo "+loadedRepository+":"+tag+"\n")
	wantError(t, c.install(t.Context()), "docker exec k3d-dev-agent-0")
}

var podmanNode = node("dev-control-plane", "kind://podman/dev/dev-control-plane", "linux/amd64")

func TestKindLooksInTheEngineThatRunsTheNodes(t *testing.T) {
	c := newCheckout(t, "kind-dev", podmanNode)
	t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "docker")
	c.write("bin/kind", "#!/bin/sh\n[ \"$KIND_EXPERIMENTAL_PROVIDER\" = podman ]\n")
	c.installed()
}

func TestALoadedImageNeedsNoPullSecret(t *testing.T) {
	c := newCheckout(t, "k3d-dev", k3dNode)
	c.write(helm, "#!/bin/sh\nexit 1\n")
	wantError(t, c.install(t.Context()), "k3d has not loaded it")
}
