package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/foreign"
)

// Reloader is an installation of Stakater Reloader.
type Reloader struct {
	// Namespace is where Reloader runs, empty for an assumed installation.
	Namespace string
	// Only are the namespaces that it is confined to, nil for all.
	Only []string
	options
	// namespaces and sources select the objects that Reloader watches.
	namespaces, sources labels.Selector
}

// SelectsNamespaces reports whether Reloader chooses namespaces by their labels.
func (r *Reloader) SelectsNamespaces() bool {
	return r.Only == nil && r.namespaces != nil && !r.namespaces.Empty()
}

// whyIgnored says why Reloader ignores a workload regardless of its annotations, empty if it does not.
func (r *Reloader) whyIgnored(w Workload, namespace labels.Set, known bool) string {
	switch {
	case r.WebhookURL != "":
		return "calls a webhook in the place of restarts (--webhook-url)"
	case r.Only != nil && !slices.Contains(r.Only, w.Namespace):
		return "watches other namespaces only"
	case r.Only == nil && slices.Contains(r.IgnoredNamespaces, w.Namespace):
		return "ignores this namespace (--namespaces-to-ignore)"
	case r.SelectsNamespaces() && known && !r.namespaces.Matches(namespace):
		return "does not select this namespace (--namespace-selector)"
	case w.Kind == "Rollout" && !r.ArgoRollouts:
		return "runs without --is-Argo-Rollouts"
	case slices.Contains(r.IgnoredWorkloads, strings.ToLower(w.Kind)+"s"):
		return "ignores workloads of this kind (--ignored-workload-types)"
	default:
		return ""
	}
}

// watches reports whether Reloader looks at sources of a kind.
func (r *Reloader) watches(kind v1alpha1.SourceKind) bool {
	return !slices.ContainsFunc(r.IgnoredSources, func(ignored string) bool { return strings.EqualFold(ignored, string(kind)+"s") }) &&
		(kind != v1alpha1.SecretProviderClass || r.CSI)
}

// notes returns remarks on the installation as a whole.
func (r *Reloader) notes() []string {
	var notes []string
	note := func(applies bool, text string) {
		if applies {
			notes = append(notes, fmt.Sprintf("Reloader in namespace %s %s", r.Namespace, text))
		}
	}
	note(r.WebhookURL != "", "calls a webhook when a source changes, and restarts nothing (--webhook-url). "+
		"A KickNotification tells others of what KICK restarts.")
	note(r.WebhookURL == "" && r.AutoReloadAll, "restarts every workload that does not say otherwise (--auto-reload-all). "+
		"The policies select what is made later in their namespaces, too; only a ClusterKickPolicy covers new namespaces.")
	note(r.ReloadOnDelete, "also restarts workloads when a source is deleted (--reload-on-delete). "+
		"KICK does not, since new Pods may not start without it.")
	if _, said := labelSelector(r.sources); !said {
		note(true, fmt.Sprintf("watches only the sources that %q selects, which no dependencySelector can say: "+
			"under the policies all count.", r.sources))
	}
	return notes
}

// skips reports whether Reloader ignores a source. After the migration KICK ignores it too.
func (r *Reloader) skips(kind v1alpha1.SourceKind, seen Source, known bool) bool {
	selected := r.sources == nil || r.sources.Matches(labels.Set(seen.Labels))
	return !r.watches(kind) || known && (seen.Annotations[r.Ignore] == "true" || !selected)
}

// sourceSelector is the selector of the sources that Reloader watches, empty for all.
func (r *Reloader) sourceSelector() string {
	if written, _ := labelSelector(r.sources); written == nil {
		return ""
	}
	return r.sources.String()
}

func (r *Reloader) restartsEverything() bool {
	return r.AutoReloadAll && r.Only == nil && r.WebhookURL == "" && len(r.IgnoredSources) == 0
}

// triggers are those of the kinds of sources that Reloader looks at.
func (r *Reloader) triggers(w Workload) foreign.Triggers {
	found := r.Triggers(w.annotated(), r.AutoReloadAll)
	maps.DeleteFunc(found, func(kind v1alpha1.SourceKind, _ foreign.Trigger) bool { return !r.watches(kind) })
	return found
}

// coversFutureSources reports whether Reloader also restarts for sources that the Pod template consumes in the future.
func coversFutureSources(triggers foreign.Triggers) bool {
	for kind, one := range triggers {
		unlisted := one.Auto || one.Unasked
		if kind != v1alpha1.SecretProviderClass && unlisted {
			return true
		}
	}
	return false
}
