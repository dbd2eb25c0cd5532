package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	corev1 "k8s.io/api/core/v1"
)

// loader is the tool of a local cluster, which copies an image to the nodes.
type loader struct {
	program string
	// arguments lack only the path of an archive.
	arguments, env []string
	// listCommands are commands that each print the images of a node, or of the cluster.
	listCommands [][]string
}

// loaderOf detects a local cluster only if the kubeconfig and a node agree. Anybody can choose the name of a context, and Docker Desktop
// has kind nodes too.
func loaderOf(target cluster, nodes []corev1.Node) *loader {
	for _, candidate := range []string{target.context, target.name} {
		kind, isKind := strings.CutPrefix(candidate, "kind-")
		k3d, isK3d := strings.CutPrefix(candidate, "k3d-")
		for _, node := range nodes {
			switch id := node.Spec.ProviderID; {
			case isKind && strings.HasPrefix(id, "kind://") && strings.Contains(id, "/"+kind+"/"):
				return kindLoader(kind, id, nodes)
			case isK3d && strings.HasPrefix(node.Name, candidate+"-"):
				return &loader{
					program: "k3d", arguments: []string{"image", "import", "--cluster", k3d},
					listCommands: listCommandsFor("docker", nodes),
				}
			case candidate != "" && node.Labels["minikube.k8s.io/name"] == candidate:
				return &loader{
					program: "minikube", arguments: []string{"image", "load", "--profile", candidate},
					listCommands: [][]string{{"minikube", "image", "ls", "--profile", candidate}},
				}
			}
		}
	}
	return nil
}

// kindLoader names the engine that runs the nodes, because kind looks only in Docker if Docker is installed.
func kindLoader(cluster, providerID string, nodes []corev1.Node) *loader {
	kind := &loader{program: "kind", arguments: []string{"load", "image-archive", "--name", cluster}}
	for _, engine := range []string{"docker", "podman"} {
		if strings.HasPrefix(providerID, "kind://"+engine+"/") {
			kind.env = []string{"KIND_EXPERIMENTAL_PROVIDER=" + engine}
			kind.listCommands = listCommandsFor(engine, nodes)
		}
	}
	return kind
}

// listCommandsFor asks containerd in the container of each node.
func listCommandsFor(engine string, nodes []corev1.Node) (commands [][]string) {
	for _, node := range nodes {
		commands = append(commands, []string{engine, "exec", node.Name, "ctr", "--namespace=k8s.io", "images", "list", "--quiet"})
	}
	return commands
}

// load writes an archive of its own, because a loader takes the image's name from the archive.
func (in installer) load(ctx context.Context, tool *loader, tag name.Tag, image v1.Image) error {
	in.printf("\nLoading %s", tag)
	archive := filepath.Join(buildDir, "loaded.tar")
	if err := tarball.WriteToFile(archive, tag, image); err != nil {
		return fmt.Errorf("write %s: %w", archive, err)
	}
	in.env = tool.env
	err := in.run(ctx, tool.program, slices.Concat(tool.arguments, []string{archive})...)
	if err == nil {
		err = in.checkLoaded(ctx, tool, tag)
	}
	if err != nil {
		return fmt.Errorf("%w\nTo install without %s, %s", err, tool.program, setImageHint)
	}
	return nil
}

// checkLoaded looks for the image, because k3d and minikube exit with 0 after a failed load.
func (in installer) checkLoaded(ctx context.Context, tool *loader, tag name.Tag) error {
	for _, listCommand := range tool.listCommands {
		listed, err := exec.CommandContext(ctx, listCommand[0], listCommand[1:]...).Output()
		images := strings.Fields(string(listed))
		command := strings.Join(listCommand, " ")
		switch {
		case err != nil || len(images) == 0: // A running node has some image.
			in.printf("Warning: cannot check that the image was loaded, because `%s` lists no images.", command)
		case !slices.Contains(images, tag.String()):
			return fmt.Errorf("%s has not loaded the image: `%s` does not list %s. The output of %[1]s above may say why",
				tool.program, command, tag)
		}
	}
	return nil
}
