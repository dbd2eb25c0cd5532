package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/hack/internal/dockerhub"
)

// supportedArchitectures are the architectures of Linux for which hack/release builds an image.
var supportedArchitectures = []string{"amd64", "arm64"}

// loadedRepository names an image that a loader delivers. The domain is reserved, so a node that lacks the image cannot pull somebody
// else's.
const loadedRepository = "kick.invalid/kick"

const setImageHint = "name a repository that you can push to and the nodes can pull from: make install IMAGE=registry.example.com/you/kick"

// delivery says how the image gets to the nodes.
type delivery struct {
	repository    string
	architectures []string
	// unsupported are the platforms of the nodes that could get a Pod of KICK, but cannot run it.
	unsupported []string
	// loader is nil if the image is pushed.
	loader *loader
}

func (d delivery) platforms() string { return "linux/" + strings.Join(d.architectures, ",linux/") }

func (d delivery) String() string {
	if d.loader != nil {
		return fmt.Sprintf("for %s, loaded by %s", d.platforms(), d.loader.program)
	}
	return fmt.Sprintf("for %s, pushed to %s", d.platforms(), d.repository)
}

// chooseDelivery pushes if the user has named a repository, and only then.
func chooseDelivery(target cluster, nodes []corev1.Node, image string) (delivery, error) {
	plan := delivery{repository: image}
	plan.architectures, plan.unsupported = architecturesOf(nodes)
	if len(plan.architectures) == 0 {
		return delivery{}, fmt.Errorf("KICK runs on Linux on %s, but the nodes are %s", strings.Join(supportedArchitectures, " and "),
			strings.Join(plan.unsupported, ", "))
	}
	// The chart selects Linux nodes.
	plan.unsupported = slices.DeleteFunc(plan.unsupported, func(platform string) bool { return !strings.HasPrefix(platform, "linux/") })
	if image != "" {
		return plan, checkRepository(image)
	}
	plan.repository = loadedRepository
	plan.loader = loaderOf(target, nodes)
	if plan.loader == nil {
		return delivery{}, fmt.Errorf("context %s does not look like kind, k3d or minikube, so %s", target.context, setImageHint)
	}
	if len(plan.architectures) > 1 {
		return delivery{}, fmt.Errorf("%s loads an image for only one platform, but the nodes are %s, so %s",
			plan.loader.program, plan.platforms(), setImageHint)
	}
	return plan, nil
}

// architecturesOf sorts the nodes' architectures into supported and unsupported. If no node reports one, it returns all supported ones.
func architecturesOf(nodes []corev1.Node) (architectures, unsupported []string) {
	if len(nodes) == 0 {
		return supportedArchitectures, nil
	}
	for _, node := range nodes {
		if info := node.Status.NodeInfo; info.OperatingSystem == "linux" && slices.Contains(supportedArchitectures, info.Architecture) {
			architectures = append(architectures, info.Architecture)
		} else if info.Architecture != "" { // A node that has just joined has not reported it yet.
			unsupported = append(unsupported, info.OperatingSystem+"/"+info.Architecture)
		}
	}
	if len(architectures)+len(unsupported) == 0 {
		return supportedArchitectures, nil
	}
	slices.Sort(architectures)
	slices.Sort(unsupported)
	return slices.Compact(architectures), slices.Compact(unsupported)
}

// checkRepository wants the registry spelt out, because a bare name would mean Docker Hub.
func checkRepository(image string) error {
	repository, err := name.NewRepository(image, name.StrictValidation)
	if err != nil {
		return fmt.Errorf("IMAGE=%q is not valid: write registry/repository in lower case and without a tag, such as "+
			"registry.example.com/you/kick: %w",
			image, err)
	}
	if dockerhub.Nested(repository) {
		return fmt.Errorf("IMAGE=%q has a nested path, which Docker Hub refuses: write docker.io/USER/NAME", image)
	}
	return nil
}

func (d delivery) checkLoader() error {
	if d.loader == nil {
		return nil
	}
	if _, err := exec.LookPath(d.loader.program); err != nil {
		return fmt.Errorf("%s is not on the PATH: put it there, or %s", d.loader.program, setImageHint)
	}
	return nil
}

// pullHint says what to do if a node cannot get the image.
func (d delivery) pullHint() string {
	if d.loader != nil {
		return fmt.Sprintf("If they cannot pull the image, %s has not loaded it: %s", d.loader.program, setImageHint)
	}
	return "A private registry needs a pull secret in that namespace, and HELM_FLAGS='--set imagePullSecrets[0].name=NAME'"
}
