package main

import (
	"bytes"
	"fmt"
	"math"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/fixture"
)

// The contents of every namespace. No workload consumes the releases or the other sources.
const (
	workloadsPerNamespace = 10
	releasesPerNamespace  = 10
	othersPerNamespace    = 20
	otherBytes            = 2 << 10
)

// Shape S, at scale 1.
const (
	namespacesOfS      = 200
	sharedConsumersOfS = 300
	burstOfS           = 500
	touchesOfS         = 200
	missedOfS          = 20
	waitingOfS         = 50
	releaseBytesOfS    = 50 << 10
)

// sharedNamespace holds the workloads that share the ConfigMap sharedName.
const (
	sharedNamespace = "bench-shared"
	sharedName      = "shared"
)

// Shape says how big a cluster is, and how much of it changes at a time.
type Shape struct {
	// Namespaces counts the namespaces. Each has workloadsPerNamespace Deployments with their own Secret and ConfigMap.
	Namespaces int `json:"namespaces"`
	// Sharers are Deployments of one more namespace that consume one and the same ConfigMap.
	Sharers int `json:"sharers"`
	// Burst, Touches, Missed and Waiting are the numbers of sources that the phases of these names change.
	Burst   int `json:"burst"`
	Touches int `json:"touches"`
	Missed  int `json:"missed"`
	Waiting int `json:"waiting"`
	// ReleaseBytes is how large each release record of Helm is.
	ReleaseBytes int `json:"releaseBytes"`
	// Ordinary gives each workload several Pods of an ordinary size, old ReplicaSets and more sources, in place of one tiny Pod.
	Ordinary bool `json:"ordinary,omitempty"`
}

// scaled is shape S times a factor, with at least one of everything. The release records of a larger cluster together take as much as
// those of shape S: KICK does not read them, and four processes of the control plane hold each.
func scaled(factor float64) Shape {
	times := func(n int) int { return max(1, int(math.Round(float64(n)*factor))) }
	shape := Shape{
		Namespaces: times(namespacesOfS), Sharers: times(sharedConsumersOfS), Burst: times(burstOfS), Touches: times(touchesOfS),
		Missed: times(missedOfS), Waiting: times(waitingOfS), ReleaseBytes: int(releaseBytesOfS / max(1, factor)),
	}
	workloads := shape.Namespaces * workloadsPerNamespace
	shape.Burst = min(shape.Burst, workloads)
	shape.Touches = min(shape.Touches, workloads)
	shape.Missed = min(shape.Missed, workloads)
	shape.Waiting = min(shape.Waiting, workloads)
	return shape
}

// Workloads counts all workloads of the shape.
func (s Shape) Workloads() int { return s.Namespaces*workloadsPerNamespace + s.Sharers }

// Sources counts the consumed sources.
func (s Shape) Sources() int {
	if s.Ordinary {
		return ordinarySources*s.Workloads() - s.Sharers + 1
	}
	return 2*s.Namespaces*workloadsPerNamespace + 1
}

// app names the workload of an index, and its own Secret and ConfigMap. Neighbours in the index are in different
// namespaces.
func (s Shape) app(index int) client.ObjectKey {
	return client.ObjectKey{
		Namespace: namespaceOf(index % s.Namespaces),
		Name:      fmt.Sprintf("app-%d", index/s.Namespaces%workloadsPerNamespace),
	}
}

// namespaceOf pads its number, as sharedConsumer does: a copy in etcd needs a name of the same length.
func namespaceOf(index int) string { return fmt.Sprintf("bench-%05d", index) }

// namespaces returns the names of all namespaces of the shape.
func (s Shape) namespaces() []string {
	names := []string{sharedNamespace}
	for i := range s.Namespaces {
		names = append(names, namespaceOf(i))
	}
	return names
}

// sourceObjects returns the Secrets and ConfigMaps. They have to exist before the workloads, or the workloads would be stale.
func (s Shape) sourceObjects() []client.Object {
	objects := []client.Object{configMap(sharedNamespace, sharedName, 1)}
	for n := range s.Namespaces {
		namespace := namespaceOf(n)
		for i := range releasesPerNamespace {
			release := secret(namespace, fmt.Sprintf("sh.helm.release.v1.app-%d.v1", i), s.ReleaseBytes)
			release.Type = "helm.sh/release.v1"
			objects = append(objects, release)
		}
		for i := range othersPerNamespace / 2 {
			objects = append(objects,
				secret(namespace, fmt.Sprintf("other-%d", i), otherBytes), configMap(namespace, fmt.Sprintf("other-%d", i), otherBytes))
		}
	}
	for i := range s.Namespaces * workloadsPerNamespace {
		key := s.app(i)
		objects = append(objects, secret(key.Namespace, key.Name, 1), configMap(key.Namespace, key.Name, 1))
	}
	if s.Ordinary {
		for _, workload := range s.tinyWorkloads() {
			objects = append(objects, makeOrdinary(workload)...)
		}
	}
	return objects
}

// workloads returns the Deployments.
func (s Shape) workloads() (objects []client.Object) {
	for _, workload := range s.tinyWorkloads() {
		if s.Ordinary {
			makeOrdinary(workload)
		}
		objects = append(objects, workload)
	}
	return objects
}

func (s Shape) tinyWorkloads() (objects []*appsv1.Deployment) {
	for i := range s.Namespaces * workloadsPerNamespace {
		key := s.app(i)
		objects = append(objects, deployment(key, fixture.FromSecret(key.Name), fromConfigMap(key.Name)))
	}
	for i := range s.Sharers {
		objects = append(objects, deployment(sharedConsumer(i), fromConfigMap(sharedName)))
	}
	return objects
}

func sharedConsumer(index int) client.ObjectKey {
	return client.ObjectKey{Namespace: sharedNamespace, Name: fmt.Sprintf("sharer-%05d", index)}
}

func fromConfigMap(name string) corev1.EnvFromSource {
	return corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{Name: name}}
}

func secret(namespace, name string, size int) *corev1.Secret {
	return &corev1.Secret{
		Namespace: namespace, Name: name,
		Data: map[string][]byte{"value": bytes.Repeat([]byte{'x'}, size)},
	}
}

func configMap(namespace, name string, size int) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Namespace: namespace, Name: name,
		Data: map[string]string{"value": string(bytes.Repeat([]byte{'x'}, size))},
	}
}

func deployment(key client.ObjectKey, sources ...corev1.EnvFromSource) *appsv1.Deployment {
	return fixture.Deployment(fixture.Named(key.Namespace, key.Name), sources...)
}

// policyName is the name of the policy of every namespace.
const policyName = "everything"

// policy manages every workload of a namespace and acts at once.
func policy(namespace string) *v1alpha1.KickPolicy {
	return &v1alpha1.KickPolicy{
		Namespace: namespace, Name: policyName,
		Spec: v1alpha1.KickPolicySpec{
			Restart: v1alpha1.Restart{
				QuietPeriod: &v1alpha1.Duration{}, MinInterval: &v1alpha1.Duration{}, CanarySoak: &v1alpha1.Duration{},
			},
		},
	}
}

// apps returns n workloads that have sources of their own, starting at an index.
func (s Shape) apps(from, n int) []client.ObjectKey {
	keys := make([]client.ObjectKey, n)
	for i := range keys {
		keys[i] = s.app((from + i) % (s.Namespaces * workloadsPerNamespace))
	}
	return keys
}

// sharedConsumers are the workloads that consume the shared ConfigMap.
func (s Shape) sharedConsumers() []client.ObjectKey {
	keys := make([]client.ObjectKey, s.Sharers)
	for i := range keys {
		keys[i] = sharedConsumer(i)
	}
	return keys
}

// everyWorkload returns all workloads of the shape.
func (s Shape) everyWorkload() []client.ObjectKey { return keysOf(s.workloads()) }

func keysOf(objects []client.Object) []client.ObjectKey {
	keys := make([]client.ObjectKey, len(objects))
	for i, object := range objects {
		keys[i] = client.ObjectKeyFromObject(object)
	}
	return keys
}
