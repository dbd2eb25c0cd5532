package kubectl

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
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// selection chooses workloads as kubectl rollout restart does: by name, or else by kinds and labels.
type selection struct {
	named      []workload.Key
	kinds      []v1alpha1.WorkloadKind
	labels     labels.Selector
	namespaces connection.Namespaces
}

// inNamespaces extends the selection to some namespaces. A name stands for a workload in each namespace of a list.
func (c *selection) inNamespaces(namespaces connection.Namespaces) (selection, error) {
	if len(c.named) > 0 && len(namespaces.Names) == 0 {
		return selection{}, errors.New("-A cannot be combined with the name of a workload, and neither can --namespace-selector: " +
			"use -n or --namespaces, or select the workloads with -l")
	}
	var named []workload.Key
	for _, namespace := range namespaces.Names {
		for _, key := range c.named {
			key.Namespace = namespace
			named = append(named, key)
		}
	}
	return selection{named: named, kinds: c.kinds, labels: c.labels, namespaces: namespaces}, nil
}

// displayName formats a workload, with its namespace if the command works in several.
func displayName(namespaces connection.Namespaces, key workload.Key) string {
	if namespaces.Single() == "" {
		return kindAndName(key) + " in namespace " + key.Namespace
	}
	return kindAndName(key)
}

func parseSelector(selector string) (labels.Selector, error) {
	parsed, err := labels.Parse(selector)
	if err != nil {
		return nil, fmt.Errorf("-l %q is not a label selector such as app=web: %w", selector, err)
	}
	return parsed, nil
}

// parseSelection reads KIND/NAME..., or KIND[,KIND] with any number of names, and the flags -l and --all.
func parseSelection(namespace string, arguments []string, selector string, all bool) (selected selection, err error) {
	selected.namespaces = connection.SingleNamespace(namespace)
	if selected.labels, err = parseSelector(selector); err != nil {
		return selected, err
	}
	byFlags := all || !selected.labels.Empty()
	switch {
	case all && selector != "":
		return selected, errors.New("--all cannot be combined with -l: remove one of them")
	case len(arguments) == 0 && !byFlags:
		return selected, errors.New("no workloads were given: write KIND/NAME, such as deployment/web, or use -l or --all")
	case len(arguments) == 0:
		selected.kinds = workload.Kinds()
	case strings.Contains(arguments[0], "/"):
		err = selected.addNames(namespace, "", arguments)
	default:
		err = selected.addKinds(namespace, arguments[0], arguments[1:])
	}
	if err == nil && byFlags && len(selected.named) > 0 {
		err = errors.New("names cannot be combined with -l or --all: remove the names or the flag")
	}
	return selected, err
}

func (c *selection) addKinds(namespace, kinds string, names []string) error {
	for kind := range strings.SplitSeq(kinds, ",") {
		every, err := parseWorkload(namespace, []string{kind, "*"})
		if err != nil {
			return err
		}
		if !slices.Contains(c.kinds, every.Kind) {
			c.kinds = append(c.kinds, every.Kind)
		}
		if err := c.addNames(namespace, kind+"/", names); err != nil {
			return err
		}
	}
	return nil
}

func (c *selection) addNames(namespace, prefix string, names []string) error {
	for _, name := range names {
		key, err := parseWorkload(namespace, []string{prefix + name})
		if err != nil {
			return err
		}
		if !slices.Contains(c.named, key) {
			c.named = append(c.named, key)
		}
	}
	return nil
}

// read reads the chosen workloads. It returns the others even if a named workload is missing.
func (c *selection) read(ctx context.Context, cluster *connection.Cluster) (targets []*workload.Workload, err error) {
	for _, key := range c.named {
		target, failure := cluster.Workload(ctx, key)
		if err = errors.Join(err, failure); failure == nil {
			targets = append(targets, target)
		}
	}
	if len(c.named) > 0 {
		return targets, err
	}
	namespaces, err := cluster.Resolve(ctx, c.namespaces)
	for _, namespace := range namespaces {
		listed, failure := cluster.Workloads().InNamespace(ctx, namespace)
		if failure == nil && len(listed) == 0 {
			failure = cluster.CheckNamespace(ctx, namespace)
		}
		err = errors.Join(err, failure)
		targets = append(targets, slices.DeleteFunc(listed, func(w *workload.Workload) bool {
			return !slices.Contains(c.kinds, w.Key.Kind) || !c.labels.Matches(w.Labels())
		})...)
	}
	if err == nil && len(targets) == 0 {
		return nil, fmt.Errorf("no workload matches in %s", c.namespaces.Any())
	}
	return targets, err
}

// keys returns the named workloads, whether they exist or not, or else those that match.
func (c *selection) keys(ctx context.Context, cluster *connection.Cluster) (keys []workload.Key, err error) {
	if len(c.named) > 0 {
		return c.named, nil
	}
	if err := c.checkArgoRolloutsListable(ctx, cluster); err != nil {
		return nil, err
	}
	targets, err := c.read(ctx, cluster)
	for _, target := range targets {
		keys = append(keys, target.Key)
	}
	return keys, err
}

// checkArgoRolloutsListable fails if Rollouts are chosen that the user may not list. A list of workloads would leave them out.
func (c *selection) checkArgoRolloutsListable(ctx context.Context, cluster *connection.Cluster) error {
	if !slices.Contains(c.kinds, v1alpha1.ArgoRollout) {
		return nil
	}
	namespaces, err := cluster.Resolve(ctx, c.namespaces)
	for _, namespace := range namespaces {
		err := cluster.Client.List(ctx, &workload.RolloutList{}, client.InNamespace(namespace), client.Limit(1))
		if apierrors.IsForbidden(err) {
			return fmt.Errorf("cannot check whether Rollouts match; to leave them out, write deploy,sts,ds before -l: %w", err)
		}
	}
	return err
}

// parseWorkload reads KIND/NAME or KIND NAME.
func parseWorkload(namespace string, arguments []string) (workload.Key, error) {
	text := strings.Join(arguments, "/")
	kind, name, found := strings.Cut(text, "/")
	plain, _, _ := strings.Cut(kind, ".")
	known, ok := workload.ParseKind(plain)
	switch {
	case ok && name == "":
		return workload.Key{}, fmt.Errorf("%q has no workload name: write %s/NAME", text, kind)
	case len(arguments) > 1 && strings.Contains(arguments[0], "/"):
		return workload.Key{}, fmt.Errorf("%q is one argument too many: name a single workload", arguments[1])
	case !found || name == "" || strings.Contains(name, "/"):
		return workload.Key{}, fmt.Errorf("%q is not a workload: write KIND/NAME, such as deployment/web", strings.Join(arguments, " "))
	case !ok:
		return workload.Key{}, fmt.Errorf("%q is not a kind that KICK restarts: write deployment, statefulset, daemonset or rollout", kind)
	}
	return workload.Key{Namespace: namespace, Kind: known, Name: name}, nil
}

// kindAndName formats a workload as kind/name, which the commands also accept.
func kindAndName(key workload.Key) string { return key.ID().String() }

// readablePolicies returns the policies of the user's namespace. If the user may not read some, it says so and reports them as unseen.
func (s *session) readablePolicies(ctx context.Context) (policies []policy.Policy, forbidden bool, err error) {
	installed, _ := s.Manager(ctx) // The defaults stand in for a Deployment that the user may not read.
	resolver := inspect.NewResolver(s.Cluster, installed)
	policies, err = resolver.Policies(ctx, s.Namespace)
	for _, note := range inspect.ForbiddenPolicyReads(resolver) {
		s.printErrLine("Not seen: %s.", note)
	}
	return policies, len(inspect.ForbiddenPolicyReads(resolver)) > 0, err
}

// notManagedMessage says that no policy selects a workload.
func notManagedMessage(key workload.Key) string {
	message := fmt.Sprintf("%s is not managed: no policy selects it in namespace %s", kindAndName(key), key.Namespace)
	if !workload.BuiltIn(key.Kind) {
		message += fmt.Sprintf(" and has %s in discovery.kinds", key.Kind)
	}
	return message
}

func targetName(r *v1alpha1.KickRequest) string { return kindAndName(connection.TargetOf(r)) }
