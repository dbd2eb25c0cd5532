//go:build cluster

package integration

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/kick-dev/kick/internal/core/credential"
)

func gzipped(text string) string {
	GinkgoHelper()
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	Expect(writer.Write([]byte(text))).To(Equal(len(text)))
	Expect(writer.Close()).To(Succeed())
	return packed.String()
}

var _ = Describe("The search before a revocation", func() {
	It("stops the pipeline if the value is nowhere, also on a retry, and says what the file looks like", coreSpec, func(ctx SpecContext) {
		p := newPipeline(ctx)
		source := secret(p.namespace, "db", oldPassword)
		source.Data["uri"] = uriWith(oldPassword)
		create(ctx, source)
		encoded := base64.StdEncoding.EncodeToString([]byte(oldPassword))
		for hint, file := range map[string]string{"base64": encoded, "quote": `"` + oldPassword + `"`, "key=value": "password=" + oldPassword} {
			Expect(p.withOldValue(file).scan(ctx, withState).exit(ctx, 1)).To(And(allMention(hint), noneMention(encoded)))
		}

		By("giving no success to a pipeline that ignores the exit code")
		rewrite(ctx, source, newPassword)
		p.withOldValue(encoded).wait(ctx, withState).exit(ctx, 1)

		By("keeping the exit code 0 of a search without a state file")
		p.withOldValue(encoded).scan(ctx).exit(ctx, 0)
	}, NodeTimeout(pollTimeout))

	It("finds the value in gzip, behind %%40 and in a suspended Job", func(ctx SpecContext) {
		p := newPipeline(ctx)
		migrate := job(p.namespace, "migrate")
		migrate.Spec.Suspend = new(true)
		app(&migrate.Spec.Template).Args = []string{"--password=" + oldPassword}
		create(ctx, migrate, secret(p.namespace, "db", newPassword),
			secret(p.namespace, "prometheus", gzipped(strings.Repeat("- job_name: node\n", 50)+"  password: "+oldPassword)),
			configMap(p.namespace, "alembic", strings.ReplaceAll(string(uriWith(oldPassword)), "%", "%%")))
		nextSecond()
		create(ctx, barePod(p.namespace, "client", envFromConfigMap("alembic")))
		podsStarted(ctx, p.namespace, 1)

		places := []string{"secret/prometheus", "configmap/alembic", "job/migrate"}
		Expect(p.scan(ctx).exit(ctx, 0)).To(And(allMention(places...), noneMention("none is older")))
		Expect(p.wait(ctx).blockOn(ctx, places...)).To(noneMention("0 of "))
	}, NodeTimeout(pollTimeout))

	It("names what is too large to unpack", func(ctx SpecContext) {
		p := newPipeline(ctx)
		create(ctx, secret(p.namespace, "db", newPassword),
			secret(p.namespace, "dump", gzipped(strings.Repeat("\x00", credential.MaxUnpackedSize)+oldPassword)))
		Expect(p.scan(ctx, "--exit-code").exit(ctx, 1)).To(allMention("secret/dump"))
		Expect(p.wait(ctx).exit(ctx, 1)).To(allMention("secret/dump"))
	}, NodeTimeout(pollTimeout))

	It("does not download the release records of Helm", func(ctx SpecContext) {
		const recordSize = 900 << 10
		p := newPipeline(ctx)
		source := secret(p.namespace, "db", oldPassword)
		record := secret(p.namespace, "sh.helm.release.v1.shop.v1", "")
		record.Type = "helm.sh/release.v1"
		record.Labels = map[string]string{"owner": "helm", "name": "shop"}
		record.Data = map[string][]byte{"release": bytes.Repeat([]byte("A"), recordSize)}
		create(ctx, source, record)
		proxy := startRecordingProxy()

		p.scan(ctx, withState, "--server", proxy.url).exit(ctx, 0)
		rewrite(ctx, source, newPassword)
		p.wait(ctx, withState, "--server", proxy.url).exit(ctx, 0)
		Expect(proxy.responses().size()).To(And(BeNumerically(">", 0), BeNumerically("<", recordSize)))
	}, NodeTimeout(pollTimeout))
})
