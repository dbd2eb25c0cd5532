//go:build cluster

package integration

import (
	"context"
	"os"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
)

func (u pipelineUser) state() string {
	GinkgoHelper()
	content, err := os.ReadFile(u.stateFile)
	Expect(err).NotTo(HaveOccurred())
	return string(content)
}

// rotatedPipeline has scanned a namespace with only the Secret db, and stored the new password. Its wait would succeed.
func rotatedPipeline(ctx context.Context, scanFlags ...string) (rotationPipeline, *corev1.Secret) {
	GinkgoHelper()
	p := newPipeline(ctx)
	source := secret(p.namespace, "db", oldPassword)
	create(ctx, source)
	p.scan(ctx, append(scanFlags, withState)...).exit(ctx, 0)
	rewrite(ctx, source, newPassword)
	return p, source
}

var _ = Describe("The state file of a revocation", func() {
	It("is refused if it is missing, damaged, or from another cluster or other namespaces", func(ctx SpecContext) {
		p, _ := rotatedPipeline(ctx)
		namespace := &corev1.Namespace{ObjectMeta: metadata("", p.namespace)}
		refresh(ctx, namespace)
		good := p.users[1].state()

		missing := valueFile("") + ".json"
		Expect(p.wait(ctx, "--state", missing).exit(ctx, 1)).To(allMention(missing, "scan"))
		for _, c := range []struct{ content, reason string }{
			{good[:len(good)/2], "damaged"},
			{oldPassword, "damaged"},
			{"{}", "damaged"},
			{strings.ReplaceAll(good, string(namespace.UID), "00000000-0000-0000-0000-000000000000"), "another cluster"},
		} {
			file := valueFile(c.content)
			Expect(append(p.scan(ctx, "--state", file), p.wait(ctx, "--state", file)...).exit(ctx, 1)).To(allMention(file, c.reason))
			Expect(os.ReadFile(file)).To(BeEquivalentTo(c.content))
		}

		other := newPipeline(ctx)
		other.users = p.users
		create(ctx, secret(other.namespace, "db", newPassword))
		Expect(other.scan(ctx, withState).exit(ctx, 1)).To(allMention(p.namespace, other.namespace))
		Expect(p.wait(ctx, withState, "-n", other.namespace).exit(ctx, 1)).To(allMention(p.namespace, other.namespace))
		p.wait(ctx, withState).exit(ctx, 0)
	}, NodeTimeout(pollTimeout))

	It("has nothing that depends on a value", func(ctx SpecContext) {
		p := newPipeline(ctx)
		source := secret(p.namespace, "db", "")
		create(ctx, source)
		timesAndVersions := regexp.MustCompile(`"\d{4}-\d\d-\d\dT[^"]+"|["/]\d{1,7}"`)
		statesOfRotation := func(from, to string) (states []string) {
			collect := func() {
				for _, user := range p.users {
					states = append(states, timesAndVersions.ReplaceAllString(user.state(), ""))
				}
			}
			rewrite(ctx, source, from)
			p.withOldValue(from).scan(ctx, withState).exit(ctx, 0)
			collect()
			rewrite(ctx, source, to)
			p.start(ctx, "wait", "secret/db", withState, searchingFor(from), expecting(to)).exit(ctx, 0)
			collect()
			return states
		}
		Expect(statesOfRotation(oldPassword, newPassword)).To(Equal(statesOfRotation("a much longer value", "and the value that follows")))
	}, NodeTimeout(pollTimeout))

	It("can be waited on again once it is finished, and the next scan begins it anew", func(ctx SpecContext) {
		p, source := rotatedPipeline(ctx, "--unrelated=configmap/first-rotation")
		p.wait(ctx, withState).exit(ctx, 0)
		p.wait(ctx, withState).exit(ctx, 0)
		Expect(p.users[0].state()).To(ContainSubstring("first-rotation"))

		By("stopping the next rotation if it still has the old file of the first")
		p.scan(ctx, withState).exit(ctx, 1)
		p.withOldValue(newPassword).scan(ctx, withState).exit(ctx, 0)
		for _, user := range p.users {
			Expect(user.state()).NotTo(ContainSubstring("first-rotation"))
		}
		rewrite(ctx, source, "third")
		wait := []string{"wait", "secret/db", withState, searchingFor(newPassword), expecting("third")}
		p.start(ctx, wait...).exit(ctx, 0)

		By("checking the cluster again in a repeated wait")
		create(ctx, secret(p.namespace, "restored", newPassword))
		p.start(ctx, wait...).blockOn(ctx, "secret/restored")
	}, NodeTimeout(pollTimeout))
})
