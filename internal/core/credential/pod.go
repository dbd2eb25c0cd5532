package credential

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// LiteralsIn names the parts of a Pod, or of a Pod template, in which the value is written out.
func (s *Search) LiteralsIn(spec *corev1.PodSpec) (parts []string) {
	for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, variable := range container.Env {
			if s.FoundIn([]byte(variable.Value)) {
				parts = append(parts, "the variable "+variable.Name+" of container "+container.Name)
			}
		}
		if s.foundInWords(slices.Concat(container.Command, container.Args)) {
			parts = append(parts, "the arguments of container "+container.Name)
		}
		if s.foundInWords(handlerWords(&container)) {
			parts = append(parts, "a probe or hook of container "+container.Name)
		}
	}
	return parts
}

func (s *Search) foundInWords(words []string) bool {
	return s.FoundIn([]byte(strings.Join(words, " ")))
}

// handlerWords returns the commands, paths and headers of the probes and lifecycle hooks.
func handlerWords(container *corev1.Container) (words []string) {
	add := func(exec *corev1.ExecAction, get *corev1.HTTPGetAction) {
		if exec != nil {
			words = append(words, exec.Command...)
		}
		if get != nil {
			words = append(words, get.Path)
			for _, header := range get.HTTPHeaders {
				words = append(words, header.Value)
			}
		}
	}
	for _, probe := range []*corev1.Probe{container.StartupProbe, container.ReadinessProbe, container.LivenessProbe} {
		if probe != nil {
			add(probe.Exec, probe.HTTPGet)
		}
	}
	if hooks := container.Lifecycle; hooks != nil {
		for _, hook := range []*corev1.LifecycleHandler{hooks.PostStart, hooks.PreStop} {
			if hook != nil {
				add(hook.Exec, hook.HTTPGet)
			}
		}
	}
	return words
}
