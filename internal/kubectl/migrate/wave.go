package migrate

import (
	"maps"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The annotations of Wave.
//
// Source: README and pkg/core/types.go of wave-k8s/wave.
const (
	wave = "wave.pusher.com/"

	waveUpdate     = wave + "update-on-config-change"
	waveConfigMaps = wave + "extra-configmaps"
	waveSecrets    = wave + "extra-secrets"
	waveHash       = wave + "config-hash"
	waveStopped    = wave + "scheduling-disabled"
)

// judgeWave finds out whether Wave restarts the workload.
func judgeWave(w Workload) verdict {
	var v verdict
	if !w.restartable() {
		return v
	}
	v.covered = w.Annotations[waveUpdate] == "true"
	for _, name := range slices.Sorted(maps.Keys(w.Annotations)) {
		value := w.Annotations[name]
		switch name {
		case waveUpdate:
			if complaint := onlyTrue(value); complaint != "" {
				v.gap("%s: %s", name, complaint)
			}
		case waveConfigMaps:
			v.extra(v1alpha1.ConfigMap, value)
		case waveSecrets:
			v.extra(v1alpha1.Secret, value)
		case waveStopped:
			v.gap("Wave keeps its new Pods from being scheduled, since a source is missing: before Wave goes, create that source, or set " +
				"schedulerName in the Pod template back")
		default:
			if strings.HasPrefix(name, wave) {
				v.gap("%s: %s has no equivalent", name, value)
			}
		}
	}
	if has(w.TemplateAnnotations, waveHash) {
		v.gap("%s on the Pod template is Wave's mark; taking it away restarts the Pods once", waveHash)
	}
	return v
}

// extra reports the sources that Wave watches in addition to the consumed sources.
func (v *verdict) extra(kind v1alpha1.SourceKind, value string) {
	for _, name := range split(value) {
		if v.covered {
			v.gap("the %s %s is watched beside what the Pod template refers to: KICK restarts for what containers read", kind, name)
		}
	}
}
