package toolannotation

import (
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// The annotations of Wave. It reads them on the workload alone.
//
// Source: README and pkg/core/types.go of wave-k8s/wave.
const (
	WavePrefix = "wave.pusher.com/"

	WaveUpdate             = WavePrefix + "update-on-config-change"
	WaveConfigMaps         = WavePrefix + "extra-configmaps"
	WaveSecrets            = WavePrefix + "extra-secrets"
	WaveSchedulingDisabled = WavePrefix + "scheduling-disabled"
)

func waveTriggers(w WorkloadAnnotations) Triggers {
	if w.Workload[WaveUpdate] != "true" {
		return nil
	}
	trigger := func(annotation string) Trigger {
		sameNamespace, _ := waveExtras(w, annotation)
		return Trigger{Auto: true, patterns: func() []Pattern { return sameNamespace }}
	}
	return Triggers{v1alpha1.Secret: trigger(WaveSecrets), v1alpha1.ConfigMap: trigger(WaveConfigMaps)}
}

// waveExtras reads a list of names, each with or without a namespace. KICK skips other namespaces: whoever edits a workload would learn
// when any Secret changes.
func waveExtras(w WorkloadAnnotations, annotation string) (sameNamespace []Pattern, skipped []string) {
	for i, entry := range textutil.SplitList(w.Workload[annotation]) {
		if name := strings.TrimPrefix(entry, w.Namespace+"/"); i < sourceref.MaxAnnotationEntries && isName(name) {
			sameNamespace = append(sameNamespace, Pattern{Text: name, literal: true})
		} else {
			skipped = append(skipped, entry)
		}
	}
	return sameNamespace, skipped
}
