package main

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// ordinaryPodSpec has an init container, an application and a sidecar, which all read the sources.
func ordinaryPodSpec(sources ...corev1.EnvFromSource) corev1.PodSpec {
	app := ordinaryContainer("app", 20, 8, sources)
	health := corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/healthz", Port: intstr.FromInt32(8080)}}
	app.ReadinessProbe = &corev1.Probe{ProbeHandler: health}
	app.LivenessProbe = &corev1.Probe{ProbeHandler: health}
	spec := corev1.PodSpec{
		InitContainers: []corev1.Container{ordinaryContainer("setup", 4, 2, sources)},
		Containers:     []corev1.Container{app, ordinaryContainer("proxy", 10, 3, sources)},
	}
	for _, mount := range app.VolumeMounts {
		folder := corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: mount.MountPath}}
		spec.Volumes = append(spec.Volumes, corev1.Volume{Name: mount.Name, VolumeSource: folder})
	}
	return spec
}

func ordinaryContainer(name string, variables, mounts int, sources []corev1.EnvFromSource) corev1.Container {
	container := corev1.Container{
		Name: name, Image: "registry.example.com/platform/" + name + ":1.2.3", EnvFrom: sources,
		Args: []string{"--log-format=json", "--log-level=warning", "--config=/etc/app/config.yaml", "--shutdown-timeout=30s"},
		Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("32Mi")},
			Limits:   corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("512Mi")},
		},
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
			Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
	for i := range variables {
		container.Env = append(container.Env, corev1.EnvVar{Name: fmt.Sprintf("APP_SETTING_%d", i), Value: "a-typical-value"})
	}
	for i := range mounts {
		volume := fmt.Sprintf("volume-%d", i)
		container.VolumeMounts = append(container.VolumeMounts, corev1.VolumeMount{Name: volume, MountPath: "/var/lib/" + volume})
	}
	return container
}
