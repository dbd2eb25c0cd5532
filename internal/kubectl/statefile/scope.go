package statefile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// Scope says which namespaces of which cluster were searched.
type Scope struct {
	All      bool   `json:"allNamespaces,omitempty"`
	Selector string `json:"selector,omitempty"`
	// UIDs holds the namespaces by name. For all namespaces it holds kube-system, which lives as long as its cluster.
	UIDs map[string]types.UID `json:"namespaces"`
}

func (s Scope) intact() bool {
	_, err := labels.Parse(s.Selector)
	return err == nil && len(s.UIDs) > 0
}

// Begin returns the state of a new rotation, which is not saved yet.
func Begin(ctx context.Context, cluster *connection.Cluster, path string, in connection.Namespaces) (*File, error) {
	scope := Scope{All: in.All(), UIDs: map[string]types.UID{}}
	if in.Selector != nil {
		scope.Selector = in.Selector.String()
	}
	names, err := cluster.Resolve(ctx, in)
	if err != nil {
		return nil, err
	}
	return &File{header: header{kind, version}, Scope: scope, path: path}, scope.Add(ctx, cluster, names)
}

// Add adds the namespaces that the scope does not have yet, such as those that have got the labels of its selector.
func (s Scope) Add(ctx context.Context, cluster *connection.Cluster, names []string) error {
	for _, name := range names {
		name = cmp.Or(name, metav1.NamespaceSystem)
		if _, known := s.UIDs[name]; known {
			continue
		}
		uid, err := uidOf(ctx, cluster, name)
		if err != nil {
			return err
		}
		s.UIDs[name] = uid
	}
	return nil
}

func uidOf(ctx context.Context, cluster *connection.Cluster, name string) (types.UID, error) {
	var namespace corev1.Namespace
	if err := cluster.Client.Get(ctx, client.ObjectKey{Name: name}, &namespace); err != nil {
		return "", fmt.Errorf("--state needs the UID of namespace %s, so check the name and your permission to get it: %w", name, err)
	}
	return namespace.UID, nil
}

// Namespaces returns the namespaces of the file, and fails if they are not those of this cluster. A deleted namespace has no Pods, so it
// is left out as long as another one identifies the cluster.
func (f *File) Namespaces(ctx context.Context, cluster *connection.Cluster) (connection.Namespaces, error) {
	const advice = "check your kubectl context, or, if you have not changed the value yet, use another file"
	var names []string
	for _, name := range slices.Sorted(maps.Keys(f.Scope.UIDs)) {
		switch uid, err := uidOf(ctx, cluster, name); {
		case apierrors.IsForbidden(err): // The user's permissions are deleted with the namespace.
			return connection.Namespaces{},
				fmt.Errorf("%w. If the namespace was deleted, remove it from scope.namespaces in %s", err, f.path)
		case client.IgnoreNotFound(err) != nil:
			return connection.Namespaces{}, err
		case err != nil:
		case uid != f.Scope.UIDs[name]:
			return connection.Namespaces{}, withLostAdvice(
				fmt.Errorf("--state %s is from another cluster, or namespace %s was created again: %s", f.path, name, advice))
		default:
			names = append(names, name)
		}
	}
	switch {
	case len(names) == 0:
		return connection.Namespaces{}, fmt.Errorf("--state %s is from another cluster, or its namespaces were deleted: %s", f.path, advice)
	case f.Scope.All:
		return connection.Namespaces{}, nil
	case f.Scope.Selector != "":
		selector, err := labels.Parse(f.Scope.Selector)
		return connection.Namespaces{Selector: selector, SelectedEarlier: names}, err
	default:
		return connection.Namespaces{Names: names}, nil
	}
}

// CheckSame fails unless the user has chosen the result of Namespaces, with or without the deleted namespaces.
func (f *File) CheckSame(chosen, current connection.Namespaces) error {
	names := sets.New(chosen.Names...)
	sameNames := len(current.Names) > 0 && names.HasAll(current.Names...) && sets.KeySet(f.Scope.UIDs).IsSuperset(names)
	if sameNames || chosen.Flags() == current.Flags() {
		return nil
	}
	return fmt.Errorf("--state %s is for %s, and not for %s: write %s; for further namespaces, keep this file, "+
		"scan them with a second one, and revoke only when both waits have succeeded",
		f.path, current, chosen, current.Flags())
}

// Includes reports whether the search covers all the namespaces that the user has chosen.
func (s Scope) Includes(ctx context.Context, cluster *connection.Cluster, chosen connection.Namespaces) (bool, error) {
	if s.All || chosen.All() {
		return s.All, nil
	}
	names, err := cluster.Resolve(ctx, chosen)
	return sets.KeySet(s.UIDs).HasAll(names...), err
}
