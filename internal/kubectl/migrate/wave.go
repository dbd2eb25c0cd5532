package migrate

import (
	"maps"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/words"
)

const waveHasStopped = "Wave keeps its new Pods from being scheduled, since a source is missing: before Wave goes, create that source, " +
	"or set schedulerName in the Pod template back"

// judgeWave finds out whether Wave restarts the workload.
func judgeWave(w Workload) verdict {
	var v verdict
	if !w.restartable() {
		return v
	}
	v.covered = w.Annotations[foreign.WaveUpdate] == "true"
	for _, name := range slices.Sorted(maps.Keys(w.Annotations)) {
		value := w.Annotations[name]
		switch name {
		case foreign.WaveUpdate:
			if complaint := foreign.OnlyTrue(value); complaint != "" {
				v.gap("%s: %s", name, complaint)
			}
		case foreign.WaveConfigMaps:
			v.extra(w.Namespace, v1alpha1.ConfigMap, value)
		case foreign.WaveSecrets:
			v.extra(w.Namespace, v1alpha1.Secret, value)
		case foreign.WaveStopped:
			v.gap(waveHasStopped)
		default:
			if strings.HasPrefix(name, foreign.WavePrefix) {
				v.gap("%s: %s has no equivalent", name, value)
			}
		}
	}
	if has(w.TemplateAnnotations, foreign.WaveHash) {
		v.gap("%s on the Pod template is Wave's mark; taking it away restarts the Pods once", foreign.WaveHash)
	}
	return v
}

// extra reports the sources that Wave watches in addition to the consumed sources.
func (v *verdict) extra(namespace string, kind v1alpha1.SourceKind, value string) {
	for _, name := range words.Split(value) {
		switch name = strings.TrimPrefix(name, namespace+"/"); {
		case !v.covered:
		case strings.Contains(name, "/"):
			v.gap("the %s %s is watched beside what the Pod template refers to: KICK follows no source of another namespace", kind, name)
		default:
			v.gap("the %s %s is watched beside what the Pod template refers to: declare it in the annotation %s, or use --honor",
				kind, name, deps.ExtraSources)
		}
	}
}
