//go:build cluster

package node

import (
	"path"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/node/internal/truth"
)

// Each spec changes one source, which has this name, in this key.
const (
	sourceName = "db"
	sourceKey  = truth.ValueVariable
)

var theSource = corev1.LocalObjectReference{Name: sourceName}

func secret(value string) *corev1.Secret {
	return &corev1.Secret{Name: sourceName, Data: map[string][]byte{sourceKey: []byte(value)}}
}

func configMap(value string) *corev1.ConfigMap {
	return &corev1.ConfigMap{Name: sourceName, Data: map[string]string{sourceKey: value}}
}

// podOption changes a Pod whose one container runs the application.
type podOption func(*corev1.PodSpec)

func app(pod *corev1.PodSpec) *corev1.Container { return &pod.Containers[0] }

func secretKeyRef(pod *corev1.PodSpec) {
	app(pod).Env = append(app(pod).Env, corev1.EnvVar{Name: truth.ValueVariable, ValueFrom: &corev1.EnvVarSource{
		SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: theSource, Key: sourceKey},
	}})
}

func envFromConfigMap(pod *corev1.PodSpec) {
	app(pod).EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: theSource}}}
}

func secretVolume(pod *corev1.PodSpec) {
	mountFolder(pod, corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: sourceName}})
}

func secretItem(pod *corev1.PodSpec) {
	items := []corev1.KeyToPath{{Key: sourceKey, Path: sourceKey}}
	mountFolder(pod, corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: sourceName, Items: items}})
}

func projectedSecrets(names ...string) podOption {
	return func(pod *corev1.PodSpec) {
		volume := &corev1.ProjectedVolumeSource{}
		for _, name := range names {
			projection := &corev1.SecretProjection{Name: name}
			volume.Sources = append(volume.Sources, corev1.VolumeProjection{Secret: projection})
		}
		mountFolder(pod, corev1.VolumeSource{Projected: volume})
	}
}

func configMapSubPath(pod *corev1.PodSpec) {
	mountFile(pod, corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: theSource}})
}

func optionalSecretSubPath(pod *corev1.PodSpec) {
	mountFile(pod, corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: sourceName, Optional: new(true)}})
}

func mountFolder(pod *corev1.PodSpec, source corev1.VolumeSource) {
	mount(pod, source, corev1.VolumeMount{Name: "in", MountPath: path.Dir(truth.ValueFile)})
}

func mountFile(pod *corev1.PodSpec, source corev1.VolumeSource) {
	mount(pod, source, corev1.VolumeMount{Name: "in", MountPath: truth.ValueFile, SubPath: sourceKey})
}

// nodeFolder keeps a Pod in ContainerCreating while the folder does not exist.
func nodeFolder(name, folder string) podOption {
	return func(pod *corev1.PodSpec) {
		source := corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: folder, Type: new(corev1.HostPathDirectory)}}
		mount(pod, source, corev1.VolumeMount{Name: name, MountPath: "/" + name})
	}
}

func mount(pod *corev1.PodSpec, source corev1.VolumeSource, at corev1.VolumeMount) {
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: at.Name, VolumeSource: source})
	app(pod).VolumeMounts = append(app(pod).VolumeMounts, at)
}

// waitingHook ends at the signal EndHook.
func waitingHook() *corev1.LifecycleHandler {
	return &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"/bin/node-app", "hook"}}}
}

func postStartHook(pod *corev1.PodSpec) {
	app(pod).Lifecycle = &corev1.Lifecycle{PostStart: waitingHook()}
}

func preStopHook(pod *corev1.PodSpec) { app(pod).Lifecycle = &corev1.Lifecycle{PreStop: waitingHook()} }

func livenessProbe(pod *corev1.PodSpec) {
	app(pod).LivenessProbe = &corev1.Probe{
		TCPSocket:     &corev1.TCPSocketAction{Port: intstr.FromInt32(truth.LivenessPort)},
		PeriodSeconds: 1,
	}
	// A busy machine must not fail the liveness probe before the application listens.
	app(pod).StartupProbe = &corev1.Probe{ProbeHandler: app(pod).LivenessProbe.ProbeHandler, PeriodSeconds: 1, FailureThreshold: 600}
}

func gracePeriod(seconds int64) podOption {
	return func(pod *corev1.PodSpec) { pod.TerminationGracePeriodSeconds = &seconds }
}

func (s *scenario) template(name string, traits []podOption) corev1.PodTemplateSpec {
	pod := corev1.PodSpec{
		AutomountServiceAccountToken: new(false),
		Containers: []corev1.Container{{Name: "app", Image: appImage, Env: []corev1.EnvVar{
			{Name: truth.WorkloadVariable, Value: name},
			{Name: truth.PodVariable, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}},
		}}},
	}
	nodeFolder(path.Base(string(truth.Mounted)), string(s.truth))(&pod)
	for _, apply := range traits {
		apply(&pod)
	}
	return corev1.PodTemplateSpec{Labels: labelsOf(name), Spec: pod}
}

func labelsOf(workload string) client.MatchingLabels { return client.MatchingLabels{"app": workload} }

func selecting(workload string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: labelsOf(workload)}
}

func (s *scenario) deployment(traits ...podOption) *appsv1.Deployment {
	return s.namedDeployment("web", traits...)
}

func (s *scenario) namedDeployment(name string, traits ...podOption) *appsv1.Deployment {
	return &appsv1.Deployment{
		Name: name,
		Spec: appsv1.DeploymentSpec{Selector: selecting(name), Template: s.template(name, traits)},
	}
}

func (s *scenario) statefulSet(traits ...podOption) *appsv1.StatefulSet {
	const name = "store"
	return &appsv1.StatefulSet{
		Name: name,
		Spec: appsv1.StatefulSetSpec{Selector: selecting(name), Template: s.template(name, traits), ServiceName: "none"},
	}
}

func (s *scenario) daemonSet(traits ...podOption) *appsv1.DaemonSet {
	const name = "agent"
	return &appsv1.DaemonSet{
		Name: name,
		Spec: appsv1.DaemonSetSpec{Selector: selecting(name), Template: s.template(name, traits)},
	}
}
