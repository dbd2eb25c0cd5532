// Package selection parses the arguments that name workloads, a Secret or ConfigMap, or a Pod, and checks that they exist.
package selection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// Workloads selects workloads as kubectl rollout restart does: by name, or else by kinds and labels.
type Workloads struct {
	Named      []workload.Key
	Kinds      []v1alpha1.WorkloadKind
	Labels     labels.Selector
	Namespaces connection.Namespaces
}

// InNamespaces returns the selection for other namespaces. A name selects the workload of that name in each listed namespace.
func (s *Workloads) InNamespaces(namespaces connection.Namespaces) (Workloads, error) {
	if len(s.Named) > 0 && len(namespaces.Names) == 0 {
		return Workloads{}, errors.New("-A cannot be combined with the name of a workload, and neither can --namespace-selector: " +
			"use -n or --namespaces, or select the workloads with -l")
	}
	var named []workload.Key
	for _, namespace := range namespaces.Names {
		for _, key := range s.Named {
			key.Namespace = namespace
			named = append(named, key)
		}
	}
	return Workloads{Named: named, Kinds: s.Kinds, Labels: s.Labels, Namespaces: namespaces}, nil
}

// DisplayName formats a workload, with its namespace if the command works in several namespaces.
func DisplayName(namespaces connection.Namespaces, key workload.Key) string {
	if namespaces.Single() == "" {
		return key.ID().String() + " in namespace " + key.Namespace
	}
	return key.ID().String()
}

// ParseSelector parses the value of -l.
func ParseSelector(selector string) (labels.Selector, error) {
	parsed, err := labels.Parse(selector)
	if err != nil {
		return nil, fmt.Errorf("-l %q is not a label selector such as app=web: %w", selector, err)
	}
	return parsed, nil
}

// Parse reads KIND/NAME..., or KIND[,KIND] with any number of names, and the flags -l and --all.
func Parse(namespace string, arguments []string, selector string, all bool) (selected Workloads, err error) {
	selected.Namespaces = connection.SingleNamespace(namespace)
	if selected.Labels, err = ParseSelector(selector); err != nil {
		return selected, err
	}
	arguments = withoutRequestNames(arguments)
	byFlags := all || !selected.Labels.Empty()
	switch {
	case all && selector != "":
		return selected, errors.New("--all cannot be combined with -l: remove one of them")
	case len(arguments) == 0 && !byFlags:
		return selected, errors.New("no workloads were given: write KIND/NAME, such as deployment/web, or use -l or --all")
	case len(arguments) == 0:
		selected.Kinds = workload.Kinds()
	case strings.Contains(arguments[0], "/"):
		err = selected.addNames(namespace, "", arguments)
	default:
		err = selected.addKinds(namespace, arguments[0], arguments[1:])
	}
	if err == nil && byFlags && len(selected.Named) > 0 {
		err = errors.New("names cannot be combined with -l or --all: remove the names or the flag")
	}
	return selected, err
}

// anyName stands in for a name where only the kind is checked.
const anyName = "*"

func (s *Workloads) addKinds(namespace, kinds string, names []string) error {
	for kind := range strings.SplitSeq(kinds, ",") {
		key, err := ParseWorkload(namespace, []string{kind, anyName})
		if err != nil {
			return err
		}
		if !slices.Contains(s.Kinds, key.Kind) {
			s.Kinds = append(s.Kinds, key.Kind)
		}
		if err := s.addNames(namespace, kind+"/", names); err != nil {
			return err
		}
	}
	return nil
}

func (s *Workloads) addNames(namespace, prefix string, names []string) error {
	for _, name := range names {
		key, err := ParseWorkload(namespace, []string{prefix + name})
		if err != nil {
			return err
		}
		if !slices.Contains(s.Named, key) {
			s.Named = append(s.Named, key)
		}
	}
	return nil
}

// Read reads the selected workloads. If a named workload is missing, it returns the other workloads with the error.
func (s *Workloads) Read(ctx context.Context, cluster *connection.Cluster) (targets []*workload.Workload, err error) {
	for _, key := range s.Named {
		target, failure := cluster.Workload(ctx, key)
		if err = errors.Join(err, failure); failure == nil {
			targets = append(targets, target)
		}
	}
	if len(s.Named) > 0 {
		return targets, err
	}
	cluster, namespaces, err := cluster.ResolveAtOneMoment(ctx, s.Namespaces)
	for _, namespace := range namespaces {
		listed, failure := cluster.Workloads().InNamespace(ctx, namespace)
		if failure == nil && len(listed) == 0 {
			failure = cluster.CheckNamespace(ctx, namespace)
		}
		err = errors.Join(err, failure)
		targets = append(targets, slices.DeleteFunc(listed, func(w *workload.Workload) bool {
			return !slices.Contains(s.Kinds, w.Key.Kind) || !s.Labels.Matches(w.Labels())
		})...)
	}
	if err == nil && len(targets) == 0 {
		return nil, fmt.Errorf("no workload matches in %s", s.Namespaces.Any())
	}
	return targets, err
}

// Keys returns the named workloads, whether they exist or not. Without names it returns the workloads that match.
func (s *Workloads) Keys(ctx context.Context, cluster *connection.Cluster) (keys []workload.Key, err error) {
	if len(s.Named) > 0 {
		return s.Named, nil
	}
	if err := s.checkArgoRolloutsListable(ctx, cluster); err != nil {
		return nil, err
	}
	targets, err := s.Read(ctx, cluster)
	for _, target := range targets {
		keys = append(keys, target.Key)
	}
	return keys, err
}

// checkArgoRolloutsListable fails if the selection includes Argo Rollouts and the user may not list them. A list of workloads would
// silently omit them.
func (s *Workloads) checkArgoRolloutsListable(ctx context.Context, cluster *connection.Cluster) error {
	if !slices.Contains(s.Kinds, v1alpha1.ArgoRollout) {
		return nil
	}
	cluster, namespaces, err := cluster.ResolveAtOneMoment(ctx, s.Namespaces)
	for _, namespace := range namespaces {
		err := cluster.Client.List(ctx, &workload.RolloutList{}, client.InNamespace(namespace), client.Limit(1))
		if apierrors.IsForbidden(err) {
			return fmt.Errorf("cannot check whether Rollouts match; to leave them out, write deploy,sts,ds before -l: %w", err)
		}
	}
	return err
}

// ParseWorkload reads KIND/NAME, KIND NAME, or the name of a KickRequest.
func ParseWorkload(namespace string, arguments []string) (workload.Key, error) {
	arguments = withoutRequestNames(arguments)
	text := strings.Join(arguments, "/")
	kind, name, found := strings.Cut(text, "/")
	withoutGroup, _, _ := strings.Cut(kind, ".")
	known, ok := workload.ParseKind(withoutGroup)
	switch {
	case ok && name == "":
		return workload.Key{}, fmt.Errorf("%q has no workload name: write %s/NAME", text, kind)
	case len(arguments) > 1 && strings.Contains(arguments[0], "/"):
		return workload.Key{}, fmt.Errorf("%q is one argument too many: name a single workload", arguments[1])
	case isRequestKind(kind) && name != "" && name != anyName:
		return workload.Key{}, fmt.Errorf("%q is not the name of a KickRequest: write one such as deployment-web", name)
	case !found || name == "" || strings.Contains(name, "/"):
		return workload.Key{}, fmt.Errorf("%q is not a workload: write KIND/NAME, such as deployment/web", strings.Join(arguments, " "))
	case !ok:
		return workload.Key{}, fmt.Errorf("%q is not a kind that KICK restarts: write deployment, statefulset, daemonset or rollout", kind)
	}
	return workload.Key{Namespace: namespace, Kind: known, Name: name}, nil
}

// NotManagedMessage says that no policy selects a workload.
func NotManagedMessage(key workload.Key) string {
	message := fmt.Sprintf("%s is not managed: no policy selects it in namespace %s", key.ID().String(), key.Namespace)
	if !workload.BuiltIn(key.Kind) {
		message += fmt.Sprintf(" and has %s in discovery.kinds", key.Kind)
	}
	return message
}
