package main

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func node(name, providerID, platform string) corev1.Node {
	var n corev1.Node
	n.Name = name
	n.Spec.ProviderID = providerID
	n.Status.NodeInfo.OperatingSystem, n.Status.NodeInfo.Architecture, _ = strings.Cut(platform, "/")
	return n
}

func minikubeNode(profile string) corev1.Node {
	n := node(profile, "", "linux/amd64")
	n.Labels = map[string]string{"minikube.k8s.io/name": profile}
	return n
}

var (
	kindNode  = node("dev-control-plane", "kind://docker/dev/dev-control-plane", "linux/amd64")
	k3dNode   = node("k3d-dev-server-0", "k3s://k3d-dev-server-0", "linux/amd64")
	cloudNode = node("a", "aws:///eu-west-1a/i-1", "linux/amd64")
	armNode   = node("b", "", "linux/arm64")
)

func TestChooseDelivery(t *testing.T) {
	const mine = "registry.example.com/you/kick"
	type nodes = []corev1.Node
	for title, c := range map[string]struct {
		context, cluster, image       string
		nodes                         nodes
		want, unsupported, wantsError string
	}{
		"kind":                        {context: "kind-dev", nodes: nodes{kindNode}, want: "for linux/amd64, loaded by kind"},
		"a renamed context":           {context: "dev", cluster: "kind-dev", nodes: nodes{kindNode}, want: "for linux/amd64, loaded by kind"},
		"IMAGE wins over a loader":    {context: "kind-dev", nodes: nodes{kindNode}, image: mine, want: "for linux/amd64, pushed to " + mine},
		"only the name of kind":       {context: "kind-dev", nodes: nodes{cloudNode}, wantsError: "IMAGE="},
		"only the name of k3d":        {context: "k3d-dev", nodes: nodes{cloudNode}, wantsError: "IMAGE="},
		"only the name of minikube":   {context: "minikube", nodes: nodes{cloudNode}, wantsError: "IMAGE="},
		"only the nodes of kind":      {context: "docker-desktop", nodes: nodes{kindNode}, wantsError: "IMAGE="},
		"another cluster of kind":     {context: "kind-other", nodes: nodes{kindNode}, wantsError: "IMAGE="},
		"a loader, two architectures": {context: "kind-dev", nodes: nodes{kindNode, armNode}, wantsError: "kind loads an image for only one platform"},
		"two architectures":           {nodes: nodes{armNode, cloudNode, armNode}, image: mine, want: "for linux/amd64,linux/arm64, pushed to " + mine},
		"no nodes":                    {image: mine, want: "for linux/amd64,linux/arm64, pushed to " + mine},
		"a node that has just joined": {nodes: nodes{armNode, node("new", "", "")}, image: mine, want: "for linux/arm64, pushed to " + mine},
		"some nodes with Windows":     {nodes: nodes{armNode, node("w", "", "windows/amd64")}, image: mine, want: "for linux/arm64, pushed to " + mine},
		"some nodes with s390x":       {nodes: nodes{armNode, node("z", "", "linux/s390x")}, image: mine, want: "for linux/arm64, pushed to " + mine, unsupported: "linux/s390x"},
		"no node that can run KICK":   {nodes: nodes{node("z", "", "linux/s390x")}, image: mine, wantsError: "the nodes are linux/s390x"},
		"no registry":                 {image: "you/kick", wantsError: "write registry/repository"},
		"Docker Hub":                  {image: "docker.io/you/kick", want: "for linux/amd64,linux/arm64, pushed to docker.io/you/kick"},
		"a nested path on Docker Hub": {image: "docker.io/you/tools/kick", wantsError: "write docker.io/USER/NAME"},
		"a tag":                       {image: mine + ":v1", wantsError: "without a tag"},
		"a second value for Helm":     {image: mine + ",replicas=0", wantsError: "write registry/repository"},
	} {
		t.Run(title, func(t *testing.T) {
			plan, err := chooseDelivery(cluster{context: c.context, name: c.cluster}, c.nodes, c.image)
			if c.wantsError != "" {
				wantError(t, err, c.wantsError)
			} else if err != nil || plan.String() != c.want || strings.Join(plan.unsupported, ",") != c.unsupported {
				t.Errorf("got %q without %v, and error %v; want %q without %q", plan, plan.unsupported, err, c.want, c.unsupported)
			}
		})
	}
}

func TestHelmFlagsCannotChangeTheClusterOrNamespace(t *testing.T) {
	for flag, advice := range map[string]string{
		"--kube-context=prod": "use-context", "--kubeconfig": "KUBECONFIG", "-n": "KICK_NAMESPACE", "--namespace=x": "KICK_NAMESPACE",
	} {
		wantError(t, checkHelmFlags([]string{"--set", "a=b", flag}), advice)
	}
	if err := checkHelmFlags([]string{"--set", "kubeAPI.qps=5", "-f", "values.yaml", "--no-hooks"}); err != nil {
		t.Error(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want one with %q", err, text)
	}
}
