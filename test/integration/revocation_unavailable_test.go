//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

const mistypedPassword = "mistyped/p@ssw0rd"

// singlePodTemplates has the Secret db and its reader web, whose only Pod stops before the next one starts. A checksum replaces the Pod,
// which crashes with the mistyped password. Stopping takes a moment, so that the next Pod has a later timestamp than the Secret.
const singlePodTemplates = `
apiVersion: v1
kind: Secret
metadata: {name: db}
data: {key: "{{ b64enc .Values.password }}"}
---
apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata: {name: web}
spec:
  {{- if eq .Values.kind "Deployment" }}
  strategy: {type: Recreate}
  {{- else }}
  serviceName: none
  {{- end }}
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web, ` + testbed.LabelFails + `: "{{ eq .Values.password "` + mistypedPassword + `" }}"}
      annotations: {checksum: "{{ sha256sum .Values.password }}", ` + testbed.LabelStopDelay + `: 2s}
    spec:
      containers: [{name: app, image: registry.example/app, envFrom: [{secretRef: {name: db}}]}]
`

var _ = Describe("A wrong password from a Helm upgrade", func() {
	const withPolicy, withoutPolicy = true, false

	DescribeTable("allows no revocation until it is corrected", func(ctx SpecContext, web client.Object, managed bool) {
		p := newPipeline(ctx)
		web.SetNamespace(p.namespace)
		folder := writeChart("kind: "+string(kindOf(web)), singlePodTemplates)
		store := func(password string) {
			GinkgoHelper()
			helm(ctx, "upgrade", "--install", "shop", folder, "--namespace", p.namespace, "--set", "password="+password)
		}
		store(oldPassword)
		waitForRollouts(ctx, web)
		if managed {
			create(ctx, policyWithQuietPeriod(p.namespace))
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, web)
		}
		p.scan(ctx, unrelatedConfigMaps, withState).exit(ctx, 0)

		store(mistypedPassword)
		crashing := HaveField("Status.ContainerStatuses", ContainElement(HaveField("RestartCount", Not(BeZero()))))
		Eventually(podsOf).WithArguments(ctx, web).Should(ConsistOf(crashing))
		p.start(ctx, "wait", "secret/db", expecting(mistypedPassword), searchingFor(oldPassword), withState).
			blockOn(ctx, kubectlName(web)+" has no available Pod", "is crashing\n  read the logs")

		store(newPassword)
		if set, ok := web.(*appsv1.StatefulSet); ok { // Its controller does not replace a Pod that is not ready.
			Eventually(func() bool { refresh(ctx, set); return set.Status.ObservedGeneration == set.Generation }).WithContext(ctx).Should(BeTrue())
			deletePods(ctx, set)
		}
		p.wait(ctx, withState).exit(ctx, 0)
	},
		Entry("for a StatefulSet with a policy", statefulSet("", "web"), withPolicy, NodeTimeout(pollTimeout)),
		Entry("for a StatefulSet without a policy", statefulSet("", "web"), withoutPolicy, NodeTimeout(pollTimeout)),
		Entry("for a Recreate Deployment with a policy", deployment("", "web"), withPolicy, NodeTimeout(pollTimeout)),
		Entry("for a Recreate Deployment without a policy", deployment("", "web"), withoutPolicy, NodeTimeout(pollTimeout)),
	)
})
