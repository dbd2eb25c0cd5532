//go:build cluster

package integration

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("A change of content", coreSpec, func() {
	It("restarts its consumer once, by whatever way it is consumed", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		consumers := map[client.Object]client.Object{ // workload → its only source
			deployment(namespace, "env-secret", envOfSecretKey("env-secret")):                               secret(namespace, "env-secret", "1"),
			deployment(namespace, "env-config", envOfConfigMapKey("env-config")):                            configMap(namespace, "env-config", "1"),
			deployment(namespace, "from-secret", envFromSecret("from-secret")):                              secret(namespace, "from-secret", "1"),
			deployment(namespace, "from-config", envFromConfigMap("from-config")):                           configMap(namespace, "from-config", "1"),
			deployment(namespace, "volume-secret", secretVolume("volume-secret")):                           secret(namespace, "volume-secret", "1"),
			deployment(namespace, "volume-config", configMapVolume("volume-config", "")):                    configMap(namespace, "volume-config", "1"),
			deployment(namespace, "sub-path", configMapVolume("sub-path", "key")):                           configMap(namespace, "sub-path", "1"),
			deployment(namespace, "projected", projected(projectedSecret("projected"))):                     secret(namespace, "projected", "1"),
			deployment(namespace, "optional", optionalSecret("optional")):                                   secret(namespace, "optional", "1"),
			deployment(namespace, "twice", envFromSecret("twice"), secretVolume("twice")):                   secret(namespace, "twice", "1"),
			deployment(namespace, "init", initContainer("init", "")):                                        secret(namespace, "init", "1"),
			deployment(namespace, "sidecar", initContainer("sidecar", corev1.ContainerRestartPolicyAlways)): secret(namespace, "sidecar", "1"),
			statefulSet(namespace, "stateful", envFromSecret("stateful")):                                   secret(namespace, "stateful", "1"),
			daemonSet(namespace, "daemon", envFromSecret("daemon")):                                         secret(namespace, "daemon", "1"),
		}
		var objects []client.Object
		for w, source := range consumers {
			objects = append(objects, source, w)
		}
		adopted(ctx, namespace, objects...)
		for w := range consumers {
			expectRestarts(ctx, 0, w)
		}

		for _, source := range consumers {
			rewrite(ctx, source, "2")
		}
		for w, source := range consumers {
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
			expectRestarts(ctx, 1, w)
			found := existingRequest(ctx, w)
			Expect(found.Status.Causes).To(HaveLen(1))
			Expect(found.Status.Causes[0].Name).To(Equal(source.GetName()))
			Expect(found.Status.CurrentRollout.Stamp).To(Equal(templateOf(w).Annotations[v1alpha1.RestartedAtAnnotation]))
		}
	}, NodeTimeout(pollTimeout*4))

	It("of binaryData counts", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := configMap(namespace, "cfg", "text")
		source.BinaryData = map[string][]byte{"blob": {0, 1, 2, 0xff}}
		w := deployment(namespace, "web", configMapVolume("cfg", ""))
		adopted(ctx, namespace, source, w)
		change(ctx, source, func(c *corev1.ConfigMap) { c.BinaryData["blob"] = []byte{0, 1, 3, 0xff} })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))

	It("of a Secret is not taken for one of the ConfigMap of that name, nor for one in another namespace", func(ctx SpecContext) {
		a := newNamespace(ctx)
		b := newNamespace(ctx)
		secretA := secret(a, "db", "1")
		secretB := secret(b, "db", "1")
		configB := configMap(b, "db", "1")
		inA := deployment(a, "web", envFromSecret("db"))
		inB := deployment(b, "web", envFromSecret("db"))
		ofConfig := deployment(b, "config", envFromConfigMap("db"))
		adopted(ctx, a, secretA, inA)
		adopted(ctx, b, secretB, configB, inB, ofConfig)
		rewrite(ctx, secretB, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, inB)
		barrier(ctx, a)
		barrier(ctx, b)
		expectRestarts(ctx, 1, inB)
		expectRestarts(ctx, 0, inA, ofConfig)
		rewrite(ctx, configB, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, ofConfig)
		expectRestarts(ctx, 1, inB, ofConfig)
	}, NodeTimeout(pollTimeout*3))

	It("restarts the right one of three workloads of one name, also if the name is as long as names get", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		sources := []*corev1.Secret{secret(namespace, "d", "1"), secret(namespace, "s", "1"), secret(namespace, "l", "1")}
		d := deployment(namespace, "web", envFromSecret("d"))
		s := statefulSet(namespace, "web", envFromSecret("s"))
		l := daemonSet(namespace, "web", envFromSecret("l"))
		for _, w := range []client.Object{d, s, l} { // one name, so their Pods are told apart by the kind
			templateOf(w).Labels["app"] = string(kindOf(w))
		}
		d.Spec.Selector.MatchLabels["app"] = string(v1alpha1.Deployment)
		s.Spec.Selector.MatchLabels["app"] = string(v1alpha1.StatefulSet)
		l.Spec.Selector.MatchLabels["app"] = string(v1alpha1.DaemonSet)
		// The DaemonSet controller can name revisions for up to 242 characters. No name has more than 253.
		long := daemonSet(namespace, longName(242), envFromSecret("long"))
		longSource := secret(namespace, "long", "1")
		longest := deployment(namespace, longName(253), envFromSecret("long"))
		adopted(ctx, namespace, sources[0], sources[1], sources[2], longSource, d, s, l, long, longest)
		rewrite(ctx, sources[1], "2")
		rewrite(ctx, longSource, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, s, long, longest)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, s, long, longest)
		expectRestarts(ctx, 0, d, l)
	}, NodeTimeout(pollTimeout*2))
})

// longName is a name of that many characters.
func longName(length int) string {
	name := make([]byte, length)
	for i := range name {
		name[i] = 'a' + byte(i%26)
	}
	return string(name)
}

var _ = Describe("A write that changes no content", coreSpec, func() {
	It("leaves everything alone: metadata, equal values, owner references", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "same")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		var before v1alpha1.KickRequestList
		Expect(k8s.List(ctx, &before, client.InNamespace(namespace))).To(Succeed())
		version := settledLedger(ctx, namespace)

		labelAsAnother(ctx, source)
		Eventually(func() string { return ledgerVersion(ctx, namespace) }).WithContext(ctx).ShouldNot(Equal(version), "the plugin waits for it")
		for i := range 8 {
			touch := string(rune('a' + i))
			change(ctx, source, func(s *corev1.Secret) { s.Annotations = map[string]string{"touched": touch} })
			change(ctx, source, func(s *corev1.Secret) { s.Labels["touched"] = touch })
			change(ctx, source, func(s *corev1.Secret) { s.StringData = map[string]string{"key": "same"} })
		}
		change(ctx, source, func(s *corev1.Secret) { s.OwnerReferences = ownedBy(w) })

		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)
		for i := range before.Items {
			after := &v1alpha1.KickRequest{}
			Expect(k8s.Get(ctx, client.ObjectKeyFromObject(&before.Items[i]), after)).To(Succeed())
			Expect(after.ResourceVersion).To(Equal(before.Items[i].ResourceVersion), "request %s was written", after.Name)
		}
	}, NodeTimeout(pollTimeout*2))

	It("restarts nothing if it deletes a source, until the source returns with other content", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)

		Expect(k8s.Delete(ctx, source)).To(Succeed())
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)

		create(ctx, secret(namespace, "db", "2"))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)

		Expect(k8s.Delete(ctx, secret(namespace, "db", ""))).To(Succeed())
		create(ctx, secret(namespace, "db", "2"))
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)

		kubectl(ctx, "replace", "--force", "-f", manifest(secret(namespace, "db", "3")))
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 2, w)
	}, NodeTimeout(pollTimeout*3))
})

// ledgerVersionOrEmpty is the version of a ledger in which nothing is pending, empty before that.
func ledgerVersionOrEmpty(ctx context.Context, namespace string) string {
	ledger := &v1alpha1.KickLedger{}
	if err := k8s.Get(ctx, client.ObjectKey{Namespace: kickNamespace, Name: namespace}, ledger); err != nil {
		return ""
	}
	for _, record := range ledger.Records {
		if record.Pending {
			return ""
		}
	}
	return ledger.ResourceVersion
}

// settledLedger returns the version of a ledger once nothing in it is pending and it is not written any more.
func settledLedger(ctx context.Context, namespace string) string {
	GinkgoHelper()
	version := ""
	Eventually(func(g Gomega) {
		before := version
		version = ledgerVersionOrEmpty(ctx, namespace)
		g.Expect(version).NotTo(BeEmpty(), "changes are pending")
		g.Expect(version).To(Equal(before), "it is still written")
	}).WithContext(ctx).WithPolling(2 * time.Second).Should(Succeed())
	return version
}
