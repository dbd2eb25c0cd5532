package migrate

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/foreign"
)

// options are the flags of Reloader, under the names by which it publishes them.
//
// Source: ReloaderOptions in pkg/common/common.go and ConfigureReloaderFlags in internal/pkg/util/util.go of stakater/Reloader.
type options struct {
	AutoReloadAll      bool     `json:"autoReloadAll"`
	ArgoRollouts       bool     `json:"isArgoRollouts"`
	CSI                bool     `json:"enableCSIIntegration"`
	ReloadOnDelete     bool     `json:"reloadOnDelete"`
	WebhookURL         string   `json:"webhookUrl"`
	IgnoredSources     []string `json:"resourcesToIgnore"`
	IgnoredWorkloads   []string `json:"workloadTypesToIgnore"`
	IgnoredNamespaces  []string `json:"namespacesToIgnore"`
	NamespaceSelectors []string `json:"namespaceSelectors"`
	SourceSelectors    []string `json:"resourceSelectors"`

	foreign.Names
}

// Assumed stands in for a Reloader that was not found. It has the default annotation names and every integration enabled.
func Assumed() Reloader {
	return Reloader{options: options{Names: foreign.Usual(), ArgoRollouts: true, CSI: true}}
}

// Published reads the options that a Reloader has published, as JSON.
func Published(namespace, published string) (Reloader, error) {
	r := Reloader{Namespace: namespace, options: options{Names: foreign.Usual()}}
	if err := json.Unmarshal([]byte(published), &r.options); err != nil {
		return Reloader{}, fmt.Errorf("read the options: %w", err)
	}
	err := r.parseSelectors()
	return r, err
}

// IsReloader reports whether a Deployment runs Reloader, by the name of its image.
func IsReloader(deployment *appsv1.Deployment) bool {
	return runsImage(deployment, "reloader", "stakater-reloader")
}

// IsWave reports whether a Deployment runs Wave. Its image has a common name, so the maker's has to be there too.
func IsWave(deployment *appsv1.Deployment) bool {
	return runsImage(deployment, "wave-k8s/wave", "pusher/wave")
}

// runsImage reports whether the repository of some image ends with one of the paths.
func runsImage(deployment *appsv1.Deployment, paths ...string) bool {
	return slices.ContainsFunc(deployment.Spec.Template.Spec.Containers, func(c corev1.Container) bool {
		directory, image := path.Split(c.Image)
		image, _, _ = strings.Cut(image, ":")
		image, _, _ = strings.Cut(image, "@")
		return slices.ContainsFunc(paths, func(end string) bool { return strings.HasSuffix("/"+directory+image, "/"+end) })
	})
}

// Running reads the options that the Deployment of a Reloader starts it with.
func Running(deployment *appsv1.Deployment) (Reloader, error) {
	var arguments []string
	r := Reloader{Namespace: deployment.Namespace, options: options{Names: foreign.Usual()}}
	for _, container := range deployment.Spec.Template.Spec.Containers {
		arguments = append(append(arguments, container.Command...), container.Args...)
		for _, variable := range container.Env {
			switch {
			case variable.Name != "KUBERNETES_NAMESPACE":
			case variable.ValueFrom != nil: // Reloader's chart sets it to the namespace of the Pod.
				r.Only = []string{deployment.Namespace}
			case variable.Value != "":
				r.Only = []string{variable.Value}
			}
		}
	}
	err := r.parse(arguments)
	return r, err
}

func (r *Reloader) parse(arguments []string) error {
	flags := pflag.NewFlagSet("reloader", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	for name, into := range map[string]*bool{
		"auto-reload-all": &r.AutoReloadAll, "is-Argo-Rollouts": &r.ArgoRollouts,
		"enable-csi-integration": &r.CSI, "reload-on-delete": &r.ReloadOnDelete,
	} {
		flags.BoolVar(into, name, *into, "")
	}
	for name, into := range map[string]*[]string{
		"resources-to-ignore": &r.IgnoredSources, "ignored-workload-types": &r.IgnoredWorkloads, "namespaces": &r.Only,
		"namespaces-to-ignore": &r.IgnoredNamespaces, "namespace-selector": &r.NamespaceSelectors,
		"resource-label-selector": &r.SourceSelectors,
	} {
		flags.StringSliceVar(into, name, *into, "")
	}
	for name, into := range map[string]*string{
		"webhook-url": &r.WebhookURL, "auto-annotation": &r.Auto, "auto-search-annotation": &r.Search, "search-match-annotation": &r.Match,
		"ignore-annotation": &r.Ignore, "pause-deployment-annotation": &r.PausePeriod, "pause-deployment-time-annotation": &r.PausedAt,
		"secret-auto-annotation": &r.SecretAuto, "secret-annotation": &r.SecretReload,
		"configmap-auto-annotation": &r.ConfigMapAuto, "configmap-annotation": &r.ConfigMapReload,
	} {
		flags.StringVar(into, name, *into, "")
	}
	if err := flags.Parse(arguments); err != nil {
		return fmt.Errorf("read the arguments: %w", err)
	}
	return r.parseSelectors()
}

func (r *Reloader) parseSelectors() (err error) {
	if r.namespaces, err = selectorOf(r.NamespaceSelectors); err != nil {
		return fmt.Errorf("read the selector of namespaces: %w", err)
	}
	if r.sources, err = selectorOf(r.SourceSelectors); err != nil {
		return fmt.Errorf("read the selector of Secrets and ConfigMaps: %w", err)
	}
	return nil
}

// selectorOf parses requirements as Reloader does: key:value stands for key=value, and the value * for any.
func selectorOf(requirements []string) (labels.Selector, error) {
	terms := slices.Clone(requirements)
	for i, term := range terms {
		key, value, old := strings.Cut(term, ":")
		if !old {
			key, value, _ = strings.Cut(term, "=")
		}
		switch {
		case value == "*":
			terms[i] = key
		case old:
			terms[i] = key + "=" + value
		}
	}
	return labels.Parse(strings.Join(terms, ","))
}
