// Package installation finds the KICK that is installed in a cluster, and reads its settings.
package installation

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/gitopsreader"
	"github.com/kick-dev/kick/internal/core/gate"
)

// defaultNamespace is the namespace that the installation guide uses.
const defaultNamespace = "kick-system"

// chartLabel holds the chart's name and version. Unlike the other labels, it ignores nameOverride.
const chartLabel = "helm.sh/chart"

// chartLabelPattern matches the values of chartLabel for KICK's chart.
var chartLabelPattern = regexp.MustCompile(`^kick-[0-9]`)

// Manager is an installed manager. Nil stands for a manager with the default settings.
type Manager struct {
	Deployment *appsv1.Deployment
	arguments  map[string]string
}

func managerOf(deployment *appsv1.Deployment) *Manager {
	found := &Manager{Deployment: deployment, arguments: map[string]string{}}
	for _, container := range deployment.Spec.Template.Spec.Containers {
		for _, argument := range container.Args {
			if name, value, ok := strings.Cut(strings.TrimLeft(argument, "-"), "="); ok {
				found.arguments[name] = value
			}
		}
	}
	return found
}

func managersIn(ctx context.Context, reader client.Reader, namespace string) (managers []*Manager, err error) {
	var list appsv1.DeploymentList
	err = reader.List(ctx, &list, client.InNamespace(namespace), client.HasLabels{chartLabel})
	for i := range list.Items {
		if chartLabelPattern.MatchString(list.Items[i].Labels[chartLabel]) {
			managers = append(managers, managerOf(&list.Items[i]))
		}
	}
	return managers, err
}

// Find returns the first manager of a namespace, nil if there is none. The empty namespace stands for all.
func Find(ctx context.Context, reader client.Reader, namespace string) (*Manager, error) {
	managers, err := managersIn(ctx, reader, namespace)
	if len(managers) == 0 {
		return nil, err
	}
	return managers[0], err
}

// FindNamespace returns KICK's namespace. It prefers a release that is ready and watches the user's namespace. It ignores errors: the
// command gets the same errors later, and knows whether it can run without KICK's settings.
func FindNamespace(ctx context.Context, reader client.Reader, userNamespace string) string {
	var best *Manager
	// Few users may list the whole cluster, and that list is the most expensive.
	for _, namespace := range []string{defaultNamespace, userNamespace, metav1.NamespaceAll} {
		managers, _ := managersIn(ctx, reader, namespace)
		for _, m := range managers {
			if best == nil || m.rank(userNamespace) < best.rank(userNamespace) {
				best = m
			}
		}
		if best != nil && best.rank(userNamespace) == 0 {
			break
		}
	}
	if best == nil {
		return defaultNamespace
	}
	return best.Deployment.Namespace
}

// rank says how well a manager fits a namespace. Zero is best.
func (m *Manager) rank(namespace string) int {
	switch {
	case !m.Watches(namespace) && m.Deployment.Namespace != namespace:
		return 2
	case !m.Ready():
		return 1
	default:
		return 0
	}
}

// Argument returns the value of a flag of the manager, empty if the flag is not set.
func (m *Manager) Argument(name string) string {
	if m == nil {
		return ""
	}
	return m.arguments[name]
}

// Ready reports whether a replica of KICK is ready.
func (m *Manager) Ready() bool { return m != nil && m.Deployment.Status.ReadyReplicas > 0 }

// SwitchedOff reports whether KICK's Deployment is scaled to zero.
func (m *Manager) SwitchedOff() bool {
	return m != nil && ptr.Deref(m.Deployment.Spec.Replicas, 1) == 0
}

// ElectsLeader reports whether the replicas elect a leader. Otherwise there is one replica, and no Lease.
func (m *Manager) ElectsLeader() bool { return m.Argument("leader-elect") != "false" }

func (m *Manager) list(name string) []string {
	if m.Argument(name) == "" {
		return nil
	}
	return strings.Split(m.arguments[name], ",")
}

// Watched returns the namespaces that KICK watches, nil for all.
func (m *Manager) Watched() []string { return m.list("watch-namespaces") }

// Watches reports whether KICK watches a namespace.
func (m *Manager) Watches(namespace string) bool {
	watched := m.Watched()
	return watched == nil || slices.Contains(watched, namespace)
}

// NotWatched is the error for a namespace that KICK does not watch.
func NotWatched(namespace string) error {
	return fmt.Errorf("KICK does not watch namespace %s: the namespace is not in the chart value watchNamespaces (--watch-namespaces)",
		namespace)
}

// PolicyReaderHint says how a user gets the permission to read ClusterKickPolicies. The chart gives the roles and the Deployment the same
// name prefix.
func (m *Manager) PolicyReaderHint() string {
	role := "kick-cluster-view (the default name, and you do not need the role if KICK is installed with watchNamespaces)"
	if m != nil {
		role = m.Deployment.Name + "-cluster-view"
	}
	return "ask an administrator for a ClusterRoleBinding to the role " + role
}

// MaxConcurrent is how many workloads of the cluster may restart at the same time.
func (m *Manager) MaxConcurrent() int {
	limit, err := strconv.Atoi(m.Argument("max-concurrent-restarts"))
	if err != nil {
		return gate.DefaultClusterLimit
	}
	return limit
}

// WithoutWebhooks reports whether KICK runs without webhooks. Nothing then authorizes an override.
func (m *Manager) WithoutWebhooks() bool { return m.Argument("webhook") == "false" }

// WithoutSecrets reports whether KICK runs without permission on the Secrets of workloads.
func (m *Manager) WithoutSecrets() bool { return m.Argument("follow-secrets") == "false" }

// GitOps says where the objects of Argo CD and Flux are.
func (m *Manager) GitOps() gitopsreader.Options {
	argoCDNamespaces := []string{gitopsreader.DefaultArgoCDNamespace}
	if m != nil {
		if _, set := m.arguments["argocd-namespaces"]; set {
			argoCDNamespaces = m.list("argocd-namespaces") // The chart may set an empty list.
		}
	}
	return gitopsreader.Options{
		Namespaces: m.Watched(), ArgoCDNamespaces: argoCDNamespaces, LocalDestinations: m.list("argocd-local-destinations"),
	}
}
