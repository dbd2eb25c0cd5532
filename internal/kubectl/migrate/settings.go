package migrate

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// setting is a flag of Reloader, with the keys under which versions 1 and 2 publish it.
type setting struct {
	flag, metaInfoKeys string
	// name is the annotation that the setting renames, if any.
	name *string
}

// settingsOf lists the settings that change what Reloader restarts.
//
// Source for version 1: pkg/common/common.go and internal/pkg/util/util.go of stakater/Reloader.
func settingsOf(n *toolannotation.ReloaderAnnotations) []setting {
	return []setting{
		{"auto-reload-all", "autoReloadAll", nil},
		{"is-Argo-Rollouts", "isArgoRollouts argoRolloutsEnabled", nil},
		{"enable-csi-integration", "enableCSIIntegration csiIntegrationEnabled", nil},
		{"reload-on-create", "reloadOnCreate", nil},
		{"reload-on-delete", "reloadOnDelete", nil},
		{"webhook-url", "webhookUrl", nil},
		{"alert-on-reload", "alerting.enabled", nil},
		{"resources-to-ignore", "resourcesToIgnore ignoredResources", nil},
		{"ignored-workload-types", "workloadTypesToIgnore ignoredWorkloads", nil},
		{"namespaces", "watchedNamespaces", nil},
		{"watch-namespace", "watchedNamespace", nil},
		{"namespaces-to-ignore", "namespacesToIgnore ignoredNamespaces", nil},
		{"namespace-selector", "namespaceSelectors", nil},
		{"resource-label-selector", "resourceSelectors", nil},
		{"auto-annotation", "reloaderAutoAnnotation annotations.auto", &n.Auto},
		{"auto-search-annotation", "autoSearchAnnotation annotations.search", &n.Search},
		{"search-match-annotation", "searchMatchAnnotation annotations.match", &n.Match},
		{"ignore-annotation", "ignoreResourceAnnotation annotations.ignore", &n.Ignore},
		{"pause-deployment-annotation", "pauseDeploymentAnnotation annotations.pausePeriod", &n.PausePeriod},
		{"pause-deployment-time-annotation", "pauseDeploymentTimeAnnotation annotations.pausedAt", &n.PausedAt},
		{"rollout-strategy-annotation", "rolloutStrategyAnnotation annotations.rolloutStrategy", &n.RolloutStrategy},
		{"secret-auto-annotation", "secretReloaderAutoAnnotation annotations.secretAuto", &n.SecretAuto},
		{"secret-annotation", "secretUpdateOnChangeAnnotation annotations.secretReload", &n.SecretReload},
		{"secret-exclude-annotation", "secretExcludeReloaderAnnotation annotations.secretExclude", &n.SecretExclude},
		{"configmap-auto-annotation", "configmapReloaderAutoAnnotation annotations.configmapAuto", &n.ConfigMapAuto},
		{"configmap-annotation", "configmapUpdateOnChangeAnnotation annotations.configmapReload", &n.ConfigMapReload},
		{"configmap-exclude-annotation", "configmapExcludeReloaderAnnotation annotations.configmapExclude", &n.ConfigMapExclude},
		{"secretproviderclass-auto-annotation", "secretProviderClassReloaderAutoAnnotation annotations.secretProviderClassAuto",
			&n.ClassAuto},
		{"secretproviderclass-annotation", "secretProviderClassUpdateOnChangeAnnotation annotations.secretProviderClassReload",
			&n.ClassReload},
		{"secretproviderclass-exclude-annotation", "secretProviderClassExcludeReloaderAnnotation annotations.secretProviderClassExclude",
			&n.ClassExclude},
	}
}

// ignoredSettingsPattern matches the flags and published keys that need no counterpart, or whose difference is always reported.
var ignoredSettingsPattern = regexp.MustCompile(`(?i)^(log-?(format|level)|enable-?(ha|pprof)|(pprof|metrics|health)-?addr|` +
	`leader-?election.*|` +
	`sync-?(after-?restart|period)|(reload|argoRollout)-?strategy|alert(-|ing\.).*|is-openshift|deploymentConfigEnabled|` +
	`annotations\.(prefix|lastReloadedFrom))$`)

// readMetaInfo reads the data of MetaInfoConfigMap, in the layout of either version.
func (r *Reloader) readMetaInfo(data map[string]string) {
	published, isV1 := data["reloaderOptions"]
	if config, isV2 := data["config"]; isV2 {
		published = config
		isV1 = false
	}
	var tree map[string]any
	if json.Unmarshal([]byte(published), &tree) != nil {
		r.addNote("the settings in its ConfigMap %s cannot be read.", MetaInfoConfigMap)
		return
	}
	r.isV1 = isV1
	r.readTree("", tree)
}

func (r *Reloader) readTree(prefix string, tree map[string]any) {
	settings := settingsOf(&r.ReloaderAnnotations)
	for _, key := range slices.Sorted(maps.Keys(tree)) {
		value := ""
		switch typed := tree[key].(type) {
		case map[string]any:
			r.readTree(prefix+key+".", typed)
		case []any:
			for _, entry := range typed {
				value += fmt.Sprint(entry, ",")
			}
		case string, bool, float64:
			value = fmt.Sprint(typed)
		}
		named := func(s setting) bool {
			return slices.Contains(strings.Fields(strings.ToLower(s.metaInfoKeys)), strings.ToLower(prefix+key))
		}
		if i := slices.IndexFunc(settings, named); i >= 0 {
			r.flags[settings[i].flag] = value
		} else if !slices.Contains([]string{"", "false", "0"}, value) && !ignoredSettingsPattern.MatchString(prefix+key) {
			r.unknown = append(r.unknown, prefix+key)
		}
	}
}

// readContainer reads the settings of a container. The environment overrides the published settings, and the arguments override both.
func (r *Reloader) readContainer(container *corev1.Container, env map[string]string) {
	flags := r.readArguments(slices.Concat(container.Command, container.Args), env)
	for _, s := range settingsOf(&r.ReloaderAnnotations) {
		value, set := flags[s.flag]
		if fromEnvironment := !r.isV1 || s.flag == "alert-on-reload"; !set && fromEnvironment {
			value, set = env[strings.ToUpper(strings.ReplaceAll(s.flag, "-", "_"))]
		}
		delete(flags, s.flag)
		if s.flag == "watch-namespace" { // Reloader has no flag or variable of that name.
			value, set = env["KUBERNETES_NAMESPACE"]
		}
		if s.flag == "alert-on-reload" && !r.isV1 && env["ALERT_WEBHOOK_URL"] != "" {
			value = "true"
			set = true
		}
		switch _, published := r.flags[s.flag]; {
		case !set:
		case !strings.Contains(value, redacted):
			r.flags[s.flag] = value
		case published:
		case s.flag == "webhook-url", s.flag == "alert-on-reload":
			r.flags[s.flag] = "true"
		default:
			r.addNote("takes --%s from a Secret or from a variable that cannot be read. "+
				"Add the equivalent setting to the policies yourself.",
				s.flag)
		}
	}
	for _, flag := range slices.Sorted(maps.Keys(flags)) {
		if !ignoredSettingsPattern.MatchString(flag) {
			r.unknown = append(r.unknown, "--"+flag)
		}
	}
}

// readArguments returns the value of each flag, known or not. The values of a repeated list add up, except that version 2 keeps only the
// last list of things to ignore.
func (r *Reloader) readArguments(arguments []string, env map[string]string) map[string]string {
	var all []string
	for _, argument := range arguments {
		switch argument = expand(argument, env); {
		case strings.Contains(argument, " --"): // The command line of a shell.
			all = append(all, strings.Fields(argument)...)
		case argument == redacted:
			r.addNote("takes an argument from a Secret or from a variable that cannot be read. Check that the policies have that setting.")
			fallthrough
		default:
			all = append(all, argument)
		}
	}
	flags := map[string]string{}
	for i, argument := range all {
		if !strings.HasPrefix(argument, "--") || argument == "--" {
			continue
		}
		flag, value, hasValue := strings.Cut(argument[2:], "=")
		if !hasValue {
			value = "true"
			isBoolean := flag == "auto-reload-all" || flag == "enable-csi-integration"
			if !isBoolean && i+1 < len(all) && !strings.HasPrefix(all[i+1], "-") {
				value = all[i+1]
			}
		}
		value = strings.Trim(value, `"'`)
		lastWins := !r.isV1 && strings.Contains(flag, "ignore")
		if listFlagPattern.MatchString(flag) && !lastWins {
			value = flags[flag] + "," + value
		}
		flags[flag] = value
	}
	return flags
}

var listFlagPattern = regexp.MustCompile(`(-ignore|-selector|-types|^namespaces)$`)

// textSwitches are the switches that Reloader compares as text.
var textSwitches = []string{"is-Argo-Rollouts", "reload-on-create", "reload-on-delete", "alert-on-reload"}

func (r *Reloader) enabled(flag string) bool {
	value := r.flags[flag]
	switch {
	case !slices.Contains(textSwitches, flag):
		on, _ := strconv.ParseBool(value)
		return on
	case r.isV1:
		return value == "true"
	default:
		return slices.Contains([]string{"true", "1", "yes"}, strings.ToLower(value))
	}
}

func (r *Reloader) list(flag string) []string { return textutil.SplitList(r.flags[flag]) }

// complete interprets the flags once all are read.
func (r *Reloader) complete() Reloader {
	for _, s := range settingsOf(&r.ReloaderAnnotations) {
		switch name := r.flags[s.flag]; {
		case s.name == nil, name == "":
		case len(validation.IsQualifiedName(strings.ToLower(name))) > 0:
			r.addNote("its --%s is not a valid annotation name, so the policies use the default name.", s.flag)
			delete(r.flags, s.flag)
		default:
			*s.name = name
		}
	}
	r.dropUnmatchedNamespaces()
	r.watchedNamespaces = r.list("namespaces")
	if r.watchedNamespaces == nil {
		r.watchedNamespaces = r.list("watch-namespace")
	}
	r.namespaces = r.selector("namespace-selector")
	r.sources = r.selector("resource-label-selector")
	if len(r.unknown) > 0 {
		r.addNote("has settings that migrate does not know, so the policies do not include them: %s.", strings.Join(r.unknown,
			", "))
	}
	return *r
}

// dropUnmatchedNamespaces removes the entries of --namespaces-to-ignore that have no effect. Version 1 keeps the blanks around a name.
func (r *Reloader) dropUnmatchedNamespaces() {
	const flag = "namespaces-to-ignore"
	var kept, dropped []string
	for entry := range strings.SplitSeq(r.flags[flag], ",") {
		switch name := strings.TrimSpace(entry); {
		case name == "":
		case len(validation.IsDNS1123Label(name)) > 0, r.isV1 && name != entry:
			dropped = append(dropped, strconv.Quote(entry))
		default:
			kept = append(kept, name)
		}
	}
	if len(dropped) > 0 {
		r.flags[flag] = strings.Join(kept, ",")
		r.addNote("finds no namespace for %s in --%s, which takes only exact names without blanks. So it restarts workloads there, "+
			"and so do the policies. To prevent that, add the names to their namespaceSelector.", strings.Join(dropped, ", "), flag)
	}
}

// selector parses requirements as Reloader does: key:value stands for key=value, and the value * for any.
func (r *Reloader) selector(flag string) labels.Selector {
	terms := r.list(flag)
	for i, term := range terms {
		terms[i] = strings.TrimSuffix(strings.Replace(term, ":", "=", 1), "=*")
	}
	selector, err := labels.Parse(strings.Join(terms, ","))
	if _, convertible := labelSelector(selector); err != nil || !convertible {
		r.addNote("its --%s cannot be converted, so the policies select everything. Add a selector to the policies.", flag)
		return labels.Everything()
	}
	return selector
}
