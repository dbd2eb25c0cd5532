package connection

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// Namespaces are the namespaces that a command works in, selected by name or by label. The zero value selects all namespaces.
type Namespaces struct {
	Names    []string
	Selector labels.Selector
	// SelectedEarlier stay selected, although they may have lost the labels.
	SelectedEarlier []string
}

// SingleNamespace selects one namespace.
func SingleNamespace(name string) Namespaces { return Namespaces{Names: []string{name}} }

// Single returns the name of the only namespace, and is empty if there may be several.
func (n Namespaces) Single() string {
	if len(n.Names) == 1 {
		return n.Names[0]
	}
	return ""
}

// All reports whether all namespaces are selected.
func (n Namespaces) All() bool { return len(n.Names) == 0 && n.Selector == nil }

// String describes the namespaces, to follow the word "in".
func (n Namespaces) String() string {
	switch {
	case n.All():
		return "all namespaces"
	case n.Selector != nil:
		return "the namespaces with the labels " + n.Selector.String()
	case n.Single() != "":
		return "namespace " + n.Single()
	default:
		return "namespaces " + textutil.JoinFirst(5, n.Names, 0)
	}
}

// Any is like String, for a negative sentence such as "no Pod in any namespace".
func (n Namespaces) Any() string {
	if n.All() {
		return "any namespace"
	}
	return n.String()
}

// Flags are the flags that choose the same namespaces in another command.
func (n Namespaces) Flags() string {
	switch {
	case n.All():
		return "-A"
	case n.Selector != nil:
		return "--namespace-selector '" + n.Selector.String() + "'"
	case n.Single() != "":
		return "-n " + n.Single()
	default:
		return "--namespaces " + strings.Join(n.Names, ",")
	}
}

// Resolve returns the namespaces to list objects in. One empty name stands for all namespaces.
func (c *Cluster) Resolve(ctx context.Context, selected Namespaces) (names []string, err error) {
	switch {
	case selected.All():
		return []string{metav1.NamespaceAll}, nil
	case selected.Selector == nil:
		return selected.Names, nil
	}
	var list metav1.PartialObjectMetadataList
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NamespaceList"))
	err = c.Client.List(ctx, &list, client.MatchingLabelsSelector{Selector: selected.Selector})
	switch {
	case apierrors.IsForbidden(err):
		return nil, fmt.Errorf("--namespace-selector needs the permission to list namespaces; name them with --namespaces instead: %w", err)
	case err != nil:
		return nil, fmt.Errorf("list the namespaces: %w", err)
	case len(list.Items)+len(selected.SelectedEarlier) == 0:
		return nil, fmt.Errorf("--namespace-selector %s selects no namespace: check the labels", selected.Selector)
	}
	for _, namespace := range list.Items {
		names = append(names, namespace.Name)
	}
	names = append(names, selected.SelectedEarlier...)
	slices.Sort(names)
	return slices.Compact(names), nil
}

// ResolveAtOneMoment is Resolve for a caller that makes the same lists in each namespace.
func (c *Cluster) ResolveAtOneMoment(ctx context.Context, selected Namespaces) (_ *Cluster, names []string, err error) {
	if names, err = c.Resolve(ctx, selected); len(names) > 1 {
		c, _ = c.AtOneMoment(names)
	}
	return c, names, err
}

// CheckNamespace fails for a namespace that does not exist, if the user may get the namespace.
func (c *Cluster) CheckNamespace(ctx context.Context, name string) error {
	if name == metav1.NamespaceAll {
		return nil
	}
	if err := c.Client.Get(ctx, client.ObjectKey{Name: name}, &corev1.Namespace{}); apierrors.IsNotFound(err) {
		return fmt.Errorf("namespace %s was not found: check the name", name)
	}
	return nil
}
