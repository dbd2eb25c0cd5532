//go:build cluster

package integration

import (
	"context"
	"os"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The Secrets Store CSI driver needs a kubelet that mounts. The functions of this file write what it would write.

var podStatusKind = schema.GroupVersionKind{Group: "secrets-store.csi.x-k8s.io", Version: "v1", Kind: "SecretProviderClassPodStatus"}

func driverCRD() *unstructured.Unstructured {
	GinkgoHelper()
	text, err := os.ReadFile("testdata/secretproviderclasspodstatuses.yaml")
	Expect(err).NotTo(HaveOccurred())
	definition := &unstructured.Unstructured{}
	Expect(yaml.Unmarshal(text, definition)).To(Succeed())
	return definition
}

func installDriver(ctx context.Context) {
	GinkgoHelper()
	Expect(client.IgnoreAlreadyExists(k8s.Create(ctx, driverCRD()))).To(Succeed())
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(podStatusKind)
	Eventually(func() error { return k8s.List(ctx, list) }).WithContext(ctx).Should(Succeed())
}

func removeDriver(ctx context.Context) {
	GinkgoHelper()
	definition := driverCRD()
	Expect(client.IgnoreNotFound(k8s.Delete(ctx, definition))).To(Succeed())
	Eventually(func() bool {
		return errors.IsNotFound(k8s.Get(ctx, client.ObjectKeyFromObject(definition), definition))
	}).WithContext(ctx).Should(BeTrue())
}

// vaultVolume mounts the SecretProviderClass vault.
func vaultVolume(name string) templateOption {
	return func(t *corev1.PodTemplateSpec) {
		source := &corev1.CSIVolumeSource{Driver: "secrets-store.csi.k8s.io", VolumeAttributes: map[string]string{"secretProviderClass": "vault"}}
		t.Spec.Volumes = append(t.Spec.Volumes, corev1.Volume{Name: name, CSI: source})
		app(t).VolumeMounts = append(app(t).VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/" + name})
	}
}

// csiPolicy is selectAllPolicy with secretsStoreCSI: Follow.
func csiPolicy(namespace string) *v1alpha1.KickPolicy {
	policy := selectAllPolicy(namespace)
	policy.Spec.Discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
	return policy
}

// writeCSIPodStatus writes the status of a Pod after a fetch for one volume.
func writeCSIPodStatus(ctx context.Context, pod corev1.Pod, volume, version string) {
	GinkgoHelper()
	status := newObject(podStatusKind, pod.Namespace, pod.Name+"-"+pod.Namespace+"-vault", object{})
	write := func(o *unstructured.Unstructured) {
		o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}})
		o.Object["status"] = object{
			"mounted": true, "podName": pod.Name, "secretProviderClassName": "vault", "targetPath": "/pods/" + string(pod.UID) + "/" + volume,
			"objects": []any{object{"id": "db", "version": version}},
		}
	}
	write(status)
	if err := k8s.Create(ctx, status); errors.IsAlreadyExists(err) {
		change(ctx, status, write)
	} else {
		Expect(err).NotTo(HaveOccurred())
	}
}

// writeCSIPodStatuses writes the status of each Pod of the workloads that is not terminating.
func writeCSIPodStatuses(ctx context.Context, version string, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		for _, pod := range podsOf(ctx, w) {
			writeCSIPodStatus(ctx, pod, "secrets", version)
		}
	}
}

// createCSIConsumers creates workloads whose Pods have fetched a version.
func createCSIConsumers(ctx context.Context, version string, workloads ...client.Object) {
	GinkgoHelper()
	create(ctx, workloads...)
	waitForRollouts(ctx, workloads...)
	writeCSIPodStatuses(ctx, version, workloads...)
}

// rotate gives the Pods of the workloads another version, after the second in which their containers started.
func rotate(ctx context.Context, version string, workloads ...client.Object) {
	GinkgoHelper()
	nextSecond()
	writeCSIPodStatuses(ctx, version, workloads...)
}
