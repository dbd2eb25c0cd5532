package kubectl

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// namespaceFlags choose the namespaces of the everyday commands.
type namespaceFlags struct {
	all      bool
	names    namespaceList
	selector labels.Selector
	// single is true if the user has set -n.
	single bool
}

// addTo adds the flags to a command. An empty value is an error, because otherwise an unset variable in a script would select other
// namespaces.
func (f *namespaceFlags) addTo(cmd *cobra.Command, allUsage string) {
	flags := cmd.Flags()
	flags.BoolVarP(&f.all, "all-namespaces", "A", false, allUsage)
	flags.Var(&f.names, "namespaces", "Use the namespaces with these `names`, separated by commas")
	flags.Func("namespace-selector", "Use the namespaces with these `labels`, such as team=shop", f.setSelector)
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error { return f.validate(cmd.Flag("namespace")) }
}

// namespacesOfInterest returns the namespaces whose problems concern a command. The empty string stands for all.
func namespacesOfInterest(cmd *cobra.Command, current string) []string {
	switch flags := cmd.Flags(); {
	case flags.Changed("namespaces"):
		return textutil.SplitList(flags.Lookup("namespaces").Value.String())
	case flags.Changed("all-namespaces"), flags.Changed("namespace-selector"):
		return []string{metav1.NamespaceAll}
	default:
		return []string{current}
	}
}

// namespaceList is the value of --namespaces. It implements pflag.Value.
type namespaceList []string

func (l *namespaceList) String() string { return strings.Join(*l, ",") }

func (*namespaceList) Type() string { return "names" }

func (l *namespaceList) Set(list string) error {
	names := textutil.SplitList(list)
	if len(names) == 0 {
		return errors.New("write the names of namespaces, such as shop,billing")
	}
	for _, name := range names {
		if len(validation.IsDNS1123Label(name)) > 0 {
			return fmt.Errorf("%q is not the name of a namespace: write names with commas, or use --namespace-selector for labels", name)
		}
		if !slices.Contains(*l, name) {
			*l = append(*l, name)
		}
	}
	return nil
}

func (f *namespaceFlags) setSelector(text string) (err error) {
	if f.selector, err = labels.Parse(text); err != nil {
		return fmt.Errorf("write a label selector, such as team=shop: %w", err)
	}
	if f.selector.Empty() {
		return errors.New("write a label selector, such as team=shop, or use -A for all namespaces")
	}
	return nil
}

// validate refuses the combinations in which one flag would silently cancel another.
func (f *namespaceFlags) validate(namespace *pflag.Flag) error {
	f.single = namespace.Changed
	restricted := len(f.names) > 0 || f.selector != nil
	switch {
	case len(f.names) > 0 && f.selector != nil:
		return errors.New("--namespaces cannot be combined with --namespace-selector: remove one of them")
	case len(f.names) > 0 && f.all:
		return errors.New("--namespaces cannot be combined with -A: remove one of them")
	case restricted && namespace.Changed:
		return errors.New("-n cannot be combined with --namespaces or --namespace-selector: remove -n")
	case strings.Contains(namespace.Value.String(), ","):
		return fmt.Errorf("-n takes one namespace: write --namespaces %s", namespace.Value)
	default:
		return nil
	}
}

func (f namespaceFlags) isSet() bool { return f.all || len(f.names) > 0 || f.selector != nil }

// chosen reports whether the namespaces come from a flag, and not from the kubeconfig.
func (f namespaceFlags) chosen() bool { return f.isSet() || f.single }

// selected returns the namespaces that the flags select, or the current namespace if no flag is set.
func (f namespaceFlags) selected(current string) connection.Namespaces {
	if f.isSet() {
		return connection.Namespaces{Names: f.names, Selector: f.selector}
	}
	return connection.SingleNamespace(current)
}

// keysFlag adds --key.
func keysFlag(cmd *cobra.Command, keys *[]string, usage string) {
	cmd.Flags().Func("key", usage, func(list string) error {
		names := textutil.SplitList(list)
		if len(names) == 0 {
			return errors.New("write the name of a key, such as password")
		}
		for _, name := range names {
			if len(validation.IsConfigMapKey(name)) > 0 {
				return errors.New("write only the name of the key, such as password")
			}
		}
		*keys = slices.Compact(slices.Sorted(slices.Values(append(*keys, names...))))
		return nil
	})
}
