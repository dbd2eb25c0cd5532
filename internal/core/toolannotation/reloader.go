package toolannotation

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// ReloaderAnnotations are the names of Reloader's annotations, which its flags can change. The JSON tags are the keys under which Reloader
// publishes its options.
//
// Source: ReloaderOptions in pkg/common/common.go of stakater/Reloader.
type ReloaderAnnotations struct {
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
	// reloaderDomain is part of the name of every annotation of Reloader that no flag has renamed.
	reloaderDomain = "reloader.stakater.com"
	// lastReloaded is the prefix of the annotation that Reloader sets on a Pod template.
	lastReloaded = reloaderDomain + "/last-reloaded-from"
)

var defaultAnnotations = ReloaderAnnotations{
	Auto:             reloaderDomain + "/auto",
	Search:           reloaderDomain + "/search",
	Match:            reloaderDomain + "/match",
	Ignore:           reloaderDomain + "/ignore",
	PausePeriod:      "deployment." + reloaderDomain + "/pause-period",
	PausedAt:         "deployment." + reloaderDomain + "/paused-at",
	RolloutStrategy:  reloaderDomain + "/rollout-strategy",
	SecretAuto:       "secret." + reloaderDomain + "/auto",
	SecretReload:     "secret." + reloaderDomain + "/reload",
	SecretExclude:    "secrets.exclude." + reloaderDomain + "/reload",
	ConfigMapAuto:    "configmap." + reloaderDomain + "/auto",
	ConfigMapReload:  "configmap." + reloaderDomain + "/reload",
	ConfigMapExclude: "configmaps.exclude." + reloaderDomain + "/reload",
	ClassAuto:        "secretproviderclass." + reloaderDomain + "/auto",
	ClassReload:      "secretproviderclass." + reloaderDomain + "/reload",
	ClassExclude:     "secretproviderclasses.exclude." + reloaderDomain + "/reload",
}

// DefaultReloaderAnnotations returns the names that no flag has changed.
func DefaultReloaderAnnotations() ReloaderAnnotations { return defaultAnnotations }

// IsReloaderAnnotation reports whether an annotation is meant for Reloader.
func IsReloaderAnnotation(annotation string) bool {
	return strings.Contains(annotation, reloaderDomain) && !strings.HasPrefix(annotation, lastReloaded)
}

// CanBeMark reports whether an annotation of a source can be its match or ignore annotation, under whatever name.
func CanBeMark(value string) bool { return value == "true" }

// IsOpaque reports whether an annotation is a checksum or has quotes, as JSON does. Its value is then neither a boolean nor a list of
// sources. The name of a source can look like a checksum too, so the name of the annotation has to agree.
func IsOpaque(name, value string) bool {
	isChecksum := checksumName.MatchString(name) && checksumValue.MatchString(value)
	return isChecksum || strings.Contains(value, `"`)
}

var (
	checksumName  = regexp.MustCompile(`(?i)checksum|hash|digest|sha\d|md5`)
	checksumValue = regexp.MustCompile(`^(\w+:)?[[:xdigit:]]{32,}$`)
)

// kindAnnotations are the annotations that concern one kind of source.
type kindAnnotations struct {
	kind                  v1alpha1.SourceKind
	reload, auto, exclude string
}

// Triggers reads Reloader's annotations. all stands for Reloader's flag --auto-reload-all.
//
// Source: ShouldReload in pkg/common/common.go of stakater/Reloader.
func (n *ReloaderAnnotations) Triggers(w WorkloadAnnotations, all bool) (found Triggers) {
	for _, names := range [...]kindAnnotations{
		{v1alpha1.Secret, n.SecretReload, n.SecretAuto, n.SecretExclude},
		{v1alpha1.ConfigMap, n.ConfigMapReload, n.ConfigMapAuto, n.ConfigMapExclude},
		{v1alpha1.SecretProviderClass, n.ClassReload, n.ClassAuto, n.ClassExclude},
	} {
		if trigger := n.trigger(w, names, all); trigger.Enabled() || trigger.AutoReloadAll || trigger.Excluded != nil {
			if found == nil {
				found = Triggers{}
			}
			found[names.kind] = trigger
		}
	}
	return found
}

// OptsOut reports whether a workload or its Pod template switches Reloader off, for all sources or for one kind.
func (n *ReloaderAnnotations) OptsOut(w WorkloadAnnotations) bool {
	return slices.ContainsFunc([]string{n.Auto, n.SecretAuto, n.ConfigMapAuto}, func(name string) bool {
		value := cmp.Or(w.Workload[name], w.PodTemplate[name])
		return value != "" && !isTrue(value)
	})
}

// trigger reads the annotations of the workload. If none of them switches Reloader on or off, it reads the Pod template instead.
func (n *ReloaderAnnotations) trigger(w WorkloadAnnotations, names kindAnnotations, all bool) Trigger {
	from := w.Workload
	if !slices.ContainsFunc([]string{names.reload, names.auto, n.Auto, n.Search}, func(name string) bool { return has(from, name) }) {
		from = w.PodTemplate
	}
	excluded := from[names.exclude]
	if has(w.Workload, names.exclude) {
		excluded = w.Workload[names.exclude]
	}
	trigger := Trigger{
		Auto:          isTrue(from[n.Auto]) || isTrue(from[names.auto]),
		Search:        from[n.Search] == "true",
		AutoReloadAll: all && from[n.Auto] == "" && from[names.auto] == "",
		Excluded:      textutil.SplitList(excluded),
	}
	if list := from[names.reload]; strings.Trim(list, ", \t\r\n") != "" {
		trigger.patterns = sync.OnceValue(func() []Pattern {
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
