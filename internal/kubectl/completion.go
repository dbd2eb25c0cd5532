package kubectl

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/selection"
)

// completionTimeout keeps an unreachable cluster from freezing the shell.
const completionTimeout = "5s"

const completionHelp = `kubectl completes "kubectl kick" if it finds kubectl_complete-kick on the PATH.
Create it as a link to the plugin:

  ln -s kubectl-kick "$(dirname "$(command -v kubectl-kick)")/kubectl_complete-kick"

The commands below print scripts that complete "kubectl-kick", for calls without kubectl.`

// completionInput is the command line at the moment when the user presses Tab.
type completionInput struct {
	*plugin
	// args holds the complete arguments, and toComplete the beginning of the next argument.
	args         []string
	toComplete   string
	multipleArgs bool
	// scanKinds are the kinds besides workloads that the command takes.
	scanKinds []string
}

// completer lists the words that may come next. After an error it lists nothing, because a shell cannot show the error.
type completer func(context.Context, completionInput) []string

// addCompletion completes the arguments and flags of all commands.
func addCompletion(p *plugin, root *cobra.Command) {
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	for flag, list := range map[string]completer{
		"namespace":      completeNamespaces,
		"kick-namespace": completeNamespaces,
		"context":        completeFromKubeconfig(func(c clientcmdapi.Config) map[string]*clientcmdapi.Context { return c.Contexts }),
		"cluster":        completeFromKubeconfig(func(c clientcmdapi.Config) map[string]*clientcmdapi.Cluster { return c.Clusters }),
		"user":           completeFromKubeconfig(func(c clientcmdapi.Config) map[string]*clientcmdapi.AuthInfo { return c.AuthInfos }),
	} {
		utilruntime.Must(root.RegisterFlagCompletionFunc(flag, completionFunc(p, list)))
	}
	files := cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
	for _, flag := range []string{"kubeconfig", "cache-dir", "certificate-authority", "client-certificate", "client-key"} {
		utilruntime.Must(root.RegisterFlagCompletionFunc(flag, files))
	}
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		if argType, found := argumentTypeOf(cmd); found {
			cmd.ValidArgsFunction = completionFunc(p, argType.complete)
		}
		if cmd.Flag("namespaces") != nil {
			utilruntime.Must(cmd.RegisterFlagCompletionFunc("namespaces", completionFunc(p, completeNamespaces)))
		}
		if cmd.Flag("filename") != nil {
			utilruntime.Must(cmd.MarkFlagFilename("filename", "yaml", "yml", "json"))
		}
		if cmd.Name() == "completion" {
			cmd.Short = "Set up completion in the shell"
			cmd.Long = completionHelp
		}
	}
}

func completionFunc(p *plugin, list completer) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, toComplete string) ([]string, cobra.ShellCompDirective) {
		if !cmd.Flags().Changed("request-timeout") {
			*p.flags.Timeout = completionTimeout
		}
		notTaken := func(kind string) bool { return !strings.Contains(cmd.Use, kind) }
		scanKinds := slices.DeleteFunc([]string{"configmap/", "pod/", "secret/"}, notTaken)
		words := list(cmd.Context(), completionInput{
			plugin: p, args: args, toComplete: toComplete, multipleArgs: takesMultipleArgs(cmd), scanKinds: scanKinds,
		})
		words = slices.DeleteFunc(words, func(choice string) bool { return !strings.HasPrefix(choice, toComplete) })
		if len(words) > 0 && strings.HasSuffix(words[0], "/") {
			return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace // The name follows the kind.
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// listNames lists the objects of a kind, with the prefix before each name.
func (p completionInput) listNames(ctx context.Context, kind schema.GroupVersionKind, prefix string) []string {
	cluster, err := connection.Open(p.flags, p.version)
	if err != nil {
		return nil
	}
	var list metav1.PartialObjectMetadataList
	list.SetGroupVersionKind(kind)
	if err := cluster.Client.List(ctx, &list, cluster.In(false)); err != nil {
		return nil
	}
	names := make([]string, len(list.Items))
	for i := range list.Items {
		names[i] = prefix + list.Items[i].Name
	}
	return names
}

// completeWorkloads completes KIND/NAME and KIND NAME.
func completeWorkloads(ctx context.Context, p completionInput) []string {
	kindFirst := len(p.args) > 0 && !strings.Contains(p.args[0], "/")
	onlyKind := kindFirst && len(p.args) == 1
	if len(p.args) > 0 && !onlyKind {
		p.scanKinds = nil // A source or Pod is the only argument.
	}
	switch {
	case len(p.scanKinds) == 0 && selection.NamesSourceOrPod(p.args):
		return nil
	case onlyKind, kindFirst && p.multipleArgs:
		return p.workloadNames(ctx, p.args[0], "")
	case len(p.args) > 0 && !p.multipleArgs:
		return nil
	}
	if kind, _, found := strings.Cut(p.toComplete, "/"); found {
		return p.workloadNames(ctx, kind, kind+"/")
	}
	kinds := p.scanKinds
	for _, kind := range workload.Kinds() {
		kinds = append(kinds, workload.Key{Kind: kind}.ID().String())
	}
	return kinds
}

// workloadNames lists the workloads of a kind that the command line does not name yet.
func (p completionInput) workloadNames(ctx context.Context, typed, prefix string) []string {
	if kind := selection.SourceOrPodKind(typed); slices.Contains(p.scanKinds, strings.ToLower(kind)+"/") {
		return p.listNames(ctx, corev1.SchemeGroupVersion.WithKind(kind), prefix)
	}
	withoutGroup, _, _ := strings.Cut(typed, ".")
	kind, known := workload.ParseKind(withoutGroup)
	if !known {
		return nil
	}
	names := p.listNames(ctx, kind.GroupVersion().WithKind(string(kind)), prefix)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(p.args, name) })
}

var completeNotifications = completeSingleName("KickNotification")

func completePolicies(ctx context.Context, p completionInput) []string {
	return append(completeSingleName(v1alpha1.KindPolicy)(ctx, p), completeSingleName(v1alpha1.KindClusterPolicy)(ctx, p)...)
}

// completeSingleName completes a single name of one of KICK's kinds.
func completeSingleName(kind string) completer {
	return func(ctx context.Context, p completionInput) []string {
		if len(p.args) > 0 {
			return nil
		}
		return p.listNames(ctx, v1alpha1.GroupVersion.WithKind(kind), "")
	}
}

func completeNamespaces(ctx context.Context, p completionInput) []string {
	return p.listNames(ctx, corev1.SchemeGroupVersion.WithKind("Namespace"), "")
}

func completeFromKubeconfig[T any](section func(clientcmdapi.Config) map[string]T) completer {
	return func(_ context.Context, p completionInput) []string {
		config, err := p.flags.ToRawKubeConfigLoader().RawConfig()
		if err != nil {
			return nil
		}
		return slices.Sorted(maps.Keys(section(config)))
	}
}
