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
)

// completionTimeout keeps an unreachable cluster from freezing the shell.
const completionTimeout = "5s"

const completionHelp = `kubectl completes "kubectl kick" if it finds kubectl_complete-kick on the PATH. Create it as a link to the plugin:

  ln -s kubectl-kick "$(dirname "$(command -v kubectl-kick)")/kubectl_complete-kick"

The commands below print scripts that complete "kubectl-kick", for calls without kubectl.`

// prompt is a command line at the moment of a Tab.
type prompt struct {
	*plugin
	// before holds the finished arguments, and word the beginning of the next.
	before  []string
	word    string
	several bool
	// scanned are the kinds besides workloads that the command takes.
	scanned []string
}

// choices lists the words that may come next. It lists none after an error, because a shell has no place to show one.
type choices func(context.Context, prompt) []string

// addCompletion completes the arguments and flags of all commands.
func addCompletion(p *plugin, root *cobra.Command) {
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	for flag, list := range map[string]choices{
		"namespace":      namespaceChoices,
		"kick-namespace": namespaceChoices,
		"context":        kubeconfigChoices(func(c clientcmdapi.Config) map[string]*clientcmdapi.Context { return c.Contexts }),
		"cluster":        kubeconfigChoices(func(c clientcmdapi.Config) map[string]*clientcmdapi.Cluster { return c.Clusters }),
		"user":           kubeconfigChoices(func(c clientcmdapi.Config) map[string]*clientcmdapi.AuthInfo { return c.AuthInfos }),
	} {
		utilruntime.Must(root.RegisterFlagCompletionFunc(flag, completing(p, list)))
	}
	files := cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
	for _, flag := range []string{"kubeconfig", "cache-dir", "certificate-authority", "client-certificate", "client-key"} {
		utilruntime.Must(root.RegisterFlagCompletionFunc(flag, files))
	}
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		if takes, found := operandOf(cmd); found {
			cmd.ValidArgsFunction = completing(p, takes.choices)
		}
		if cmd.Flag("namespaces") != nil {
			utilruntime.Must(cmd.RegisterFlagCompletionFunc("namespaces", completing(p, namespaceChoices)))
		}
		if cmd.Flag("filename") != nil {
			utilruntime.Must(cmd.MarkFlagFilename("filename", "yaml", "yml", "json"))
		}
		if cmd.Name() == "completion" {
			cmd.Short, cmd.Long = "Set up completion in the shell", completionHelp
		}
	}
}

func completing(p *plugin, list choices) cobra.CompletionFunc {
	return func(cmd *cobra.Command, before []string, word string) ([]string, cobra.ShellCompDirective) {
		if !cmd.Flags().Changed("request-timeout") {
			*p.flags.Timeout = completionTimeout
		}
		notTaken := func(kind string) bool { return !strings.Contains(cmd.Use, kind) }
		scanned := slices.DeleteFunc([]string{"configmap/", "pod/", "secret/"}, notTaken)
		words := list(cmd.Context(), prompt{plugin: p, before: before, word: word, several: takesSeveral(cmd), scanned: scanned})
		words = slices.DeleteFunc(words, func(choice string) bool { return !strings.HasPrefix(choice, word) })
		if len(words) > 0 && strings.HasSuffix(words[0], "/") {
			return words, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace // The name follows the kind.
		}
		return words, cobra.ShellCompDirectiveNoFileComp
	}
}

// names lists the objects of a kind, each after the prefix.
func (p prompt) names(ctx context.Context, kind schema.GroupVersionKind, prefix string) []string {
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

// workloadChoices completes KIND/NAME and KIND NAME.
func workloadChoices(ctx context.Context, p prompt) []string {
	kindFirst := len(p.before) > 0 && !strings.Contains(p.before[0], "/")
	if onlyKind := kindFirst && len(p.before) == 1; len(p.before) > 0 && !onlyKind {
		p.scanned = nil // A source or Pod is the only argument.
	}
	switch {
	case len(p.scanned) == 0 && asksForScan(p.before):
		return nil
	case kindFirst && (p.several || len(p.before) == 1):
		return p.workloadNames(ctx, p.before[0], "")
	case len(p.before) > 0 && !p.several:
		return nil
	}
	if kind, _, found := strings.Cut(p.word, "/"); found {
		return p.workloadNames(ctx, kind, kind+"/")
	}
	kinds := p.scanned
	for _, kind := range workload.Kinds() {
		kinds = append(kinds, shown(workload.Key{Kind: kind}))
	}
	return kinds
}

// workloadNames lists the workloads of a kind that the command line does not name yet.
func (p prompt) workloadNames(ctx context.Context, typed, prefix string) []string {
	if kind := scannedKind(typed); slices.Contains(p.scanned, strings.ToLower(kind)+"/") {
		return p.names(ctx, corev1.SchemeGroupVersion.WithKind(kind), prefix)
	}
	bare, _, _ := strings.Cut(typed, ".")
	kind, known := workload.KindNamed(bare)
	if !known {
		return nil
	}
	names := p.names(ctx, kind.GroupVersion().WithKind(string(kind)), prefix)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(p.before, name) })
}

var notificationChoices = oneOfKind("KickNotification")

func policyChoices(ctx context.Context, p prompt) []string {
	return append(oneOfKind(v1alpha1.KindPolicy)(ctx, p), oneOfKind(v1alpha1.KindClusterPolicy)(ctx, p)...)
}

// oneOfKind completes a single name of one of KICK's kinds.
func oneOfKind(kind string) choices {
	return func(ctx context.Context, p prompt) []string {
		if len(p.before) > 0 {
			return nil
		}
		return p.names(ctx, v1alpha1.GroupVersion.WithKind(kind), "")
	}
}

func namespaceChoices(ctx context.Context, p prompt) []string {
	return p.names(ctx, corev1.SchemeGroupVersion.WithKind("Namespace"), "")
}

func kubeconfigChoices[T any](section func(clientcmdapi.Config) map[string]T) choices {
	return func(_ context.Context, p prompt) []string {
		config, err := p.flags.ToRawKubeConfigLoader().RawConfig()
		if err != nil {
			return nil
		}
		return slices.Sorted(maps.Keys(section(config)))
	}
}
