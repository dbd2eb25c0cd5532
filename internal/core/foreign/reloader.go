package foreign

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/words"
)

// Names are the names of Reloader's annotations, which its flags can change. The tags are those under which Reloader publishes them.
//
// Source: ReloaderOptions in pkg/common/common.go of stakater/Reloader.
type Names struct {
	Auto             string `json:"reloaderAutoAnnotation"`
	Search           string `json:"autoSearchAnnotation"`
	Match            string `json:"searchMatchAnnotation"`
	Ignore           string `json:"ignoreResourceAnnotation"`
	PausePeriod      string `json:"pauseDeploymentAnnotation"`
	PausedAt         string `json:"pauseDeploymentTimeAnnotation"`
	RolloutStrategy  string `json:"rolloutStrategyAnnotation"`
	SecretAuto       string `json:"secretReloaderAutoAnnotation"`
	SecretReload     string `json:"secretUpdateOnChangeAnnotation"`
	SecretExclude    string `json:"secretExcludeReloaderAnnotation"`
	ConfigMapAuto    string `json:"configmapReloaderAutoAnnotation"`
	ConfigMapReload  string `json:"configmapUpdateOnChangeAnnotation"`
	ConfigMapExclude string `json:"configmapExcludeReloaderAnnotation"`
	ClassAuto        string `json:"secretProviderClassReloaderAutoAnnotation"`
	ClassReload      string `json:"secretProviderClassUpdateOnChangeAnnotation"`
	ClassExclude     string `json:"secretProviderClassExcludeReloaderAnnotation"`
}

const (
	// domain is part of the name of every annotation of Reloader that no flag has renamed.
	domain = "reloader.stakater.com"
	// lastReloaded begins the mark that Reloader leaves on a Pod template.
	lastReloaded = domain + "/last-reloaded-from"
)

var usual = Names{
	Auto:             domain + "/auto",
	Search:           domain + "/search",
	Match:            domain + "/match",
	Ignore:           domain + "/ignore",
	PausePeriod:      "deployment." + domain + "/pause-period",
	PausedAt:         "deployment." + domain + "/paused-at",
	RolloutStrategy:  domain + "/rollout-strategy",
	SecretAuto:       "secret." + domain + "/auto",
	SecretReload:     "secret." + domain + "/reload",
	SecretExclude:    "secrets.exclude." + domain + "/reload",
	ConfigMapAuto:    "configmap." + domain + "/auto",
	ConfigMapReload:  "configmap." + domain + "/reload",
	ConfigMapExclude: "configmaps.exclude." + domain + "/reload",
	ClassAuto:        "secretproviderclass." + domain + "/auto",
	ClassReload:      "secretproviderclass." + domain + "/reload",
	ClassExclude:     "secretproviderclasses.exclude." + domain + "/reload",
}

// Usual returns the names that no flag has changed.
func Usual() Names { return usual }

// Instructs reports whether an annotation is meant for Reloader.
func Instructs(annotation string) bool {
	return strings.Contains(annotation, domain) && !strings.HasPrefix(annotation, lastReloaded)
}

// Mark reports whether an annotation of a source can be its match or ignore annotation, under whatever name.
func Mark(value string) bool { return value == "true" }

// Opaque reports whether the value of an annotation is a checksum or has quotes, as JSON does. It is then no switch or list of sources.
func Opaque(value string) bool { return strings.Contains(value, `"`) || checksum.MatchString(value) }

var checksum = regexp.MustCompile(`^(\w+:)?[[:xdigit:]]{32,}$`)

// kindNames are the annotations that concern one kind of source.
type kindNames struct {
	kind                  v1alpha1.SourceKind
	reload, auto, exclude string
}

// Triggers reads Reloader's annotations. All stands for its flag --auto-reload-all.
//
// Source: ShouldReload in pkg/common/common.go of stakater/Reloader.
func (n *Names) Triggers(w Annotated, all bool) (found Triggers) {
	for _, names := range [...]kindNames{
		{v1alpha1.Secret, n.SecretReload, n.SecretAuto, n.SecretExclude},
		{v1alpha1.ConfigMap, n.ConfigMapReload, n.ConfigMapAuto, n.ConfigMapExclude},
		{v1alpha1.SecretProviderClass, n.ClassReload, n.ClassAuto, n.ClassExclude},
	} {
		if trigger := n.trigger(w, names, all); trigger.Asked() || trigger.Unasked || trigger.Excluded != nil {
			if found == nil {
				found = Triggers{}
			}
			found[names.kind] = trigger
		}
	}
	return found
}

// trigger reads the annotations of the workload. If none of them switches Reloader on or off, it reads the Pod template instead.
func (n *Names) trigger(w Annotated, names kindNames, all bool) Trigger {
	from := w.Own
	if !slices.ContainsFunc([]string{names.reload, names.auto, n.Auto, n.Search}, func(name string) bool { return has(from, name) }) {
		from = w.Pod
	}
	excluded := from[names.exclude]
	if has(w.Own, names.exclude) {
		excluded = w.Own[names.exclude]
	}
	trigger := Trigger{
		Auto:     isTrue(from[n.Auto]) || isTrue(from[names.auto]),
		Search:   from[n.Search] == "true",
		Unasked:  all && from[n.Auto] == "" && from[names.auto] == "",
		Excluded: words.Split(excluded),
	}
	if list := from[names.reload]; strings.Trim(list, ", \t\r\n") != "" {
		trigger.named = sync.OnceValue(func() []Pattern {
			patterns, _ := parsePatterns(list)
			return patterns
		})
	}
	return trigger
}

func has(annotations map[string]string, name string) bool {
	_, ok := annotations[name]
	return ok
}

// isTrue reads a boolean as Reloader does.
func isTrue(value string) bool {
	if value == "" {
		return false // The error of ParseBool would cost memory for every workload.
	}
	parsed, err := strconv.ParseBool(value)
	return err == nil && parsed
}
