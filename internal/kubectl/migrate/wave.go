package migrate

import (
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

var (
	waveImage = regexp.MustCompile(`(^|/)(wave-k8s|pusher)/wave([:@][^/]*)?$`)
	// waveNamespacesFlag finds the value of the flag in a command line. Go's flags take one or two dashes.
	waveNamespacesFlag = regexp.MustCompile(`(?:^| )--?namespaces[= ]["']?([^ "']*)`)
)

// Wave is an installation of Wave.
type Wave struct {
	Deployment *appsv1.Deployment
	// namespaces are the namespaces that Wave is restricted to, nil for all.
	namespaces []string
}

// FindWaves returns the installations of Wave among some Deployments.
func FindWaves(deployments []*appsv1.Deployment) (found []Wave) {
	for _, deployment := range deployments {
		index := containerOf(deployment, waveImage)
		if index < 0 {
			continue
		}
		container := &deployment.Spec.Template.Spec.Containers[index]
		env := map[string]string{}
		for _, variable := range container.Env {
			if from := variable.ValueFrom; from == nil {
				env[variable.Name] = variable.Value
			} else if from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace" {
				env[variable.Name] = deployment.Namespace
			}
		}
		wave := Wave{Deployment: deployment}
		commandLine := expand(strings.Join(slices.Concat(container.Command, container.Args), " "), env)
		for _, match := range waveNamespacesFlag.FindAllStringSubmatch(commandLine, -1) {
			wave.namespaces = textutil.SplitList(match[1])
		}
		if slices.Contains(wave.namespaces, redacted) { // An extra restart is better than a missed change.
			wave.namespaces = nil
		}
		found = append(found, wave)
	}
	return found
}

// Restarts reports whether Wave restarts a workload.
func (wave Wave) Restarts(w Workload) bool {
	watched := len(wave.namespaces) == 0 || slices.Contains(wave.namespaces, w.Namespace)
	return watched && w.annotatedForWave()
}

func (w Workload) annotatedForWave() bool {
	return w.restartable() && w.Annotations[toolannotation.WaveUpdate] == "true"
}

// restartedByWave reports whether one of the installations of Wave restarts a workload.
func (m *Migration) restartedByWave(w Workload) bool {
	return slices.ContainsFunc(m.Waves, func(wave Wave) bool { return wave.Restarts(w) })
}

// waveNamespaces selects the namespaces that the installations of Wave watch.
func (m *Migration) waveNamespaces() metav1.LabelSelector {
	var names []string
	for _, wave := range m.Waves {
		if len(wave.namespaces) == 0 {
			return metav1.LabelSelector{}
		}
		names = append(names, wave.namespaces...)
	}
	slices.Sort(names)
	return requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpIn, slices.Compact(names))
}
