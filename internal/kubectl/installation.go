package kubectl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/owner"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

// installation holds the arguments of the installed manager. Nil stands for the manager's defaults.
type installation struct {
	deployment *appsv1.Deployment
	arguments  map[string]string
}

// locate finds KICK's namespace, unless --kick-namespace names it. It prefers the release that runs and works in the session's
// namespace. It ignores errors: the command meets them again, and knows whether it can do without KICK's settings.
func (s *session) locate(ctx context.Context) {
	if s.kickNamespace != "" {
		return
	}
	s.kickNamespace = defaultKickNamespace
	var found []*installation
	// Few users may list the whole cluster, and that list is the most expensive.
	for _, namespace := range []string{defaultKickNamespace, s.namespace, metav1.NamespaceAll} {
		managers, _ := doctor.Managers(ctx, s.client, namespace)
		for i := range managers {
			found = append(found, installationOf(&managers[i]))
		}
		if len(found) == 0 {
			continue
		}
		best := slices.MinFunc(found, func(a, b *installation) int { return cmp.Compare(a.rank(s.namespace), b.rank(s.namespace)) })
		s.kickNamespace = best.deployment.Namespace
		if best.rank(s.namespace) == 0 {
			return
		}
	}
}

// rank says how well an installation fits a namespace. Zero is best.
func (i *installation) rank(namespace string) int {
	switch {
	case !i.watches(namespace) && i.deployment.Namespace != namespace:
		return 2
	case !i.runs():
		return 1
	default:
		return 0
	}
}

// installation reads the Deployment of the manager. Without one it returns nil.
func (s *session) installation(ctx context.Context) (*installation, error) {
	manager, err := doctor.Manager(ctx, s.client, s.kickNamespace)
	switch {
	case err != nil:
		return nil, fmt.Errorf("look for KICK in namespace %s: %w", s.kickNamespace, err)
	case manager == nil:
		return nil, nil //nolint:nilnil // documented: no Deployment, no error
	default:
		return installationOf(manager), nil
	}
}

func installationOf(deployment *appsv1.Deployment) *installation {
	found := &installation{deployment: deployment, arguments: map[string]string{}}
	for _, container := range deployment.Spec.Template.Spec.Containers {
		for _, argument := range container.Args {
			if name, value, ok := strings.Cut(strings.TrimLeft(argument, "-"), "="); ok {
				found.arguments[name] = value
			}
		}
	}
	return found
}

// runs reports whether a replica of KICK is ready.
func (i *installation) runs() bool { return i != nil && i.deployment.Status.ReadyReplicas > 0 }

func (i *installation) list(name string) []string {
	if i == nil || i.arguments[name] == "" {
		return nil
	}
	return strings.Split(i.arguments[name], ",")
}

// watched are the namespaces KICK works in, nil for all.
func (i *installation) watched() []string { return i.list("watch-namespaces") }

// watches reports whether KICK works in a namespace.
func (i *installation) watches(namespace string) bool {
	watched := i.watched()
	return watched == nil || slices.Contains(watched, namespace)
}

func notWatched(namespace string) error {
	return fmt.Errorf("KICK does not work in namespace %s: it is not among its --watch-namespaces", namespace)
}

// maxConcurrent is how many workloads of the cluster may restart at the same time.
func (i *installation) maxConcurrent() int {
	if i == nil {
		return gate.DefaultClusterLimit
	}
	limit, err := strconv.Atoi(i.arguments["max-concurrent-restarts"])
	if err != nil {
		return gate.DefaultClusterLimit
	}
	return limit
}

// unchecked reports whether KICK runs without the webhook that authorizes overrides.
func (i *installation) unchecked() bool { return i != nil && i.arguments["webhook"] == "false" }

// gitOps says where the objects of Argo CD and Flux are.
func (i *installation) gitOps() owner.Options {
	planes := []string{owner.DefaultArgoCDNamespace}
	if i != nil {
		if _, said := i.arguments["argocd-namespaces"]; said {
			planes = i.list("argocd-namespaces") // The chart may say that there are none.
		}
	}
	return owner.Options{
		Namespaces: i.watched(), ArgoCDNamespaces: planes, LocalDestinations: i.list("argocd-local-destinations"),
	}
}
