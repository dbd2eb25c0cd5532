//go:build cluster

package node

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/manual"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

// printed returns the block of a page that has some text.
func printed(page, text string) string {
	GinkgoHelper()
	content, err := os.ReadFile(filepath.Join("..", "..", "docs", page))
	Expect(err).NotTo(HaveOccurred())
	script, err := manual.Script(string(content), text)
	Expect(err).NotTo(HaveOccurred(), page)
	return script
}

// pipelineFixture is two namespaces with a copy of the Secret db, and a folder with the scripts that the manual leaves to its reader.
type pipelineFixture struct {
	scenarios []*scenario
	webs      []*appsv1.Deployment
	folder    string
}

const oldPassword, newPassword = "old-password", "new-password"

func readsKey(key string) podOption {
	return func(pod *corev1.PodSpec) {
		secretKeyRef(pod)
		app(pod).Env[len(app(pod).Env)-1].ValueFrom.SecretKeyRef.Key = key
	}
}

// newPipelineFixture has the password in two keys. The second namespace reads only the key that the pipeline does not name.
func newPipelineFixture(ctx SpecContext, traits ...podOption) *pipelineFixture {
	GinkgoHelper()
	c := &pipelineFixture{folder: GinkgoT().TempDir()}
	for _, key := range []string{"password", "uri"} {
		s := newScenario(ctx)
		source := secret("")
		web := s.deployment(append([]podOption{readsKey(key)}, traits...)...)
		source.Data = map[string][]byte{"password": []byte(oldPassword), "uri": []byte(oldPassword), "user": []byte("shop")}
		s.deploy(source, web)
		c.scenarios = append(c.scenarios, s)
		c.webs = append(c.webs, web)
	}
	for i, s := range c.scenarios {
		s.awaitRunning(oldPassword, c.webs[i])
	}
	plugin, err := filepath.Abs(released("kubectl-kick_linux_*[0-9]"))
	Expect(err).NotTo(HaveOccurred())
	Expect(os.Symlink(plugin, filepath.Join(c.folder, "kubectl-kick"))).To(Succeed())
	Expect(os.Symlink(node.Binaries().Kubectl, filepath.Join(c.folder, "kubectl"))).To(Succeed())
	c.script("store-new-password.sh", `for namespace in `+c.scenarios[0].namespace+` `+c.scenarios[1].namespace+`; do
  kubectl patch secret db -n "$namespace" --type merge -p '{"stringData":{"password":"'"$password"'","uri":"'"$password"'"}}' || exit 1
done`)
	Expect(os.WriteFile(filepath.Join(c.folder, "old.txt"), []byte(oldPassword), 0o600)).To(Succeed())
	c.script("revoke-old-password.sh", "touch revoked")
	DeferCleanup(func() { GinkgoWriter.Print(c.output()) })
	nextSecond()
	return c
}

func (f *pipelineFixture) script(name, text string) {
	GinkgoHelper()
	Expect(os.WriteFile(filepath.Join(f.folder, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700)).To(Succeed())
}

// start runs commands that store the given password in the Secret db.
func (f *pipelineFixture) start(commands, password string) <-chan error {
	for _, s := range f.scenarios {
		s.verifier.expect(password)
	}
	return f.run(commands, password)
}

// run runs commands of the manual in a shell, with the fixture's namespaces in place of the manual's.
func (f *pipelineFixture) run(commands, password string) <-chan error {
	commands = strings.ReplaceAll(commands, "shop,billing", f.scenarios[0].namespace+","+f.scenarios[1].namespace)
	script := fmt.Sprintf("cd %q; export PATH=$PWD:$PATH password=%q; exec >>output 2>&1\n", f.folder, password) +
		`printf %s "$password" >new.txt` + "\n" + commands
	ended := make(chan error, 1)
	go func() {
		_, err := node.Client(f.scenarios[0].ctx, "/bin/sh", "-c", script)
		ended <- err
	}()
	return ended
}

func (f *pipelineFixture) output() string {
	text, _ := os.ReadFile(filepath.Join(f.folder, "output")) // The shell may not have begun.
	return string(text)
}

// ends waits for the end of some commands, and returns their error.
func (f *pipelineFixture) ends(commands <-chan error) (err error) {
	GinkgoHelper()
	Eventually(commands).WithContext(f.scenarios[0].ctx).Should(Receive(&err), f.output)
	return err
}

func (f *pipelineFixture) prints(text string) {
	GinkgoHelper()
	Eventually(f.output).WithContext(f.scenarios[0].ctx).Should(ContainSubstring(text))
}

func (f *pipelineFixture) revocation() string { return filepath.Join(f.folder, "revoked") }

// inUse returns what the running containers have read.
func (f *pipelineFixture) inUse() (values []string) {
	GinkgoHelper()
	for _, s := range f.scenarios {
		runs, err := s.truth.Runs()
		Expect(err).NotTo(HaveOccurred())
		for _, run := range runs {
			if run.Running {
				values = append(values, run.Value)
			}
		}
	}
	return values
}

// expectRevocationAfterManualRestart restarts the workloads of some namespaces, which KICK does not, while the pipeline waits for them.
func (f *pipelineFixture) expectRevocationAfterManualRestart(rotation <-chan error, namespaces ...int) {
	GinkgoHelper()
	f.prints("nothing will restart it")
	nextSecond()
	for _, i := range namespaces {
		Expect(f.revocation()).NotTo(BeAnExistingFile())
		Expect(f.ends(f.start("kubectl rollout restart deployment/web -n "+f.scenarios[i].namespace, newPassword))).To(Succeed(), f.output)
	}
	f.expectRevocation(rotation)
}

func (f *pipelineFixture) expectRevocation(rotation <-chan error) {
	GinkgoHelper()
	Expect(f.ends(rotation)).To(Succeed(), f.output)
	Expect(f.inUse()).NotTo(ContainElement(oldPassword))
	Expect(f.revocation()).To(BeAnExistingFile())
}

var _ = Describe("The pipeline of the manual", func() {
	pipeline := func() string { return printed("rotation.md", "revoke-old-password.sh") }
	leakPipeline := func() string { return printed("leak.md", "revoke-old-password.sh") }

	It("revokes the old password after a good rotation", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		c.expectRevocation(c.start(pipeline(), newPassword))
	})

	It("revokes it when a copy without a policy has been restarted too", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		c.scenarios[1].remove(c.scenarios[1].policy)
		c.expectRevocationAfterManualRestart(c.start(pipeline(), newPassword), 1)
	})

	It("revokes it while KICK is off, when the workloads have been restarted", Serial, func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		kick := &appsv1.Deployment{}
		Expect(k8s.Get(ctx, client.ObjectKey{Namespace: "kick-system", Name: "kick"}, kick)).To(Succeed())
		scale := func(ctx context.Context, replicas int32) {
			patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
			Expect(k8s.Patch(ctx, kick, patch)).To(Succeed())
			Eventually(func(g Gomega) {
				var pods corev1.PodList
				g.Expect(k8s.List(ctx, &pods, client.InNamespace(kick.Namespace), client.MatchingLabels(kick.Spec.Selector.MatchLabels))).To(Succeed())
				g.Expect(pods.Items).To(HaveLen(int(replicas)))
				for i := range pods.Items {
					g.Expect(&pods.Items[i]).To(beReady())
				}
			}).WithContext(ctx).Should(Succeed())
		}
		DeferCleanup(scale, *kick.Spec.Replicas)
		for i, s := range c.scenarios {
			s.awaitRequest(c.webs[i], haveEnded())
		}
		scale(ctx, 0)
		c.expectRevocationAfterManualRestart(c.start(pipeline(), newPassword), 0, 1)
	})

	It("does not revoke the old password after a retry and a rollback", startsFirst, func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		rotation := c.start(pipeline(), truth.Typo)
		c.prints(" is crashing")
		Expect(os.Remove(filepath.Join(c.folder, "output"))).To(Succeed())
		retry := c.start(pipeline(), truth.Typo)
		c.prints(" is crashing")
		Expect(c.ends(c.start("./store-new-password.sh", oldPassword))).To(Succeed(), c.output)
		Expect(c.ends(rotation)).NotTo(Succeed(), c.output)
		Expect(c.ends(retry)).NotTo(Succeed(), c.output)
		Expect(c.output()).To(ContainSubstring("do not revoke"))
		Eventually(c.inUse).WithContext(ctx).Should(ContainElement(oldPassword)) // Every container may still be in its back-off.
		Expect(c.revocation()).NotTo(BeAnExistingFile())
	})

	It("changes nothing if the old password is still in base64", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		encoded := base64.StdEncoding.AppendEncode(nil, []byte(oldPassword))
		Expect(os.WriteFile(filepath.Join(c.folder, "old.txt"), encoded, 0o600)).To(Succeed())
		Expect(c.ends(c.start(pipeline(), newPassword))).NotTo(Succeed(), c.output)
		Expect(c.output()).To(And(ContainSubstring("base64"), Not(ContainSubstring("secret/db patched"))))
		Expect(c.revocation()).NotTo(BeAnExistingFile())
	})

	It("revokes the password of a Secret with a generated name when that Secret is pruned, and its Pods have ended", func(ctx SpecContext) {
		const generated, anHour = "db-7h2k9fm4bt", 60 * 60
		c := newPipelineFixture(ctx, preStopHook, gracePeriod(anHour))
		c.script("store-new-password.sh", `set -e
for namespace in `+c.scenarios[0].namespace+` `+c.scenarios[1].namespace+`; do
  kubectl create secret generic `+generated+` -n "$namespace" --from-file password=new.txt --from-file uri=new.txt
  kubectl patch deployment web -n "$namespace" -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","env":[
    {"name":"`+truth.ValueVariable+`","valueFrom":{"secretKeyRef":{"name":"`+generated+`"}}}]}]}}}}'
done`)
		// The old Pods read db, which does not change. So they are up to date for the request, and only the pipeline waits for them.
		rotation := c.run(strings.ReplaceAll(pipeline(), "secret/db", "secret/"+generated), newPassword)
		c.prints("secret/db in namespace " + c.scenarios[0].namespace + " has the old value")
		for i, s := range c.scenarios {
			s.eventually(func(g Gomega) {
				g.Expect(s.pods(g, c.webs[i])).To(ContainElement(HaveField("DeletionTimestamp", Not(BeNil()))))
			})
			s.remove(secret(""))
		}
		Consistently(c.revocation).WithTimeout(longHook / 3).ShouldNot(BeAnExistingFile())
		Expect(c.inUse()).To(ConsistOf(oldPassword, newPassword, oldPassword, newPassword))
		for _, s := range c.scenarios {
			s.send(truth.EndHook)
		}
		c.expectRevocation(rotation)
	})

	It("waits during a freeze, and names the override", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		frozen := c.scenarios[0]
		frozen.closeWindow()
		rotation := c.start(pipeline(), newPassword)
		frozen.awaitRequest(c.webs[0], haveReason(v1alpha1.ReasonNeverOpens))
		c.prints(" --override")
		Expect(c.inUse()).To(ContainElement(oldPassword))
		Expect(c.revocation()).NotTo(BeAnExistingFile())
		frozen.openWindow()
		c.expectRevocation(rotation)
	})

	It("revokes a leaked password during a freeze", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		for _, s := range c.scenarios {
			s.closeWindow()
		}
		Expect(c.ends(c.start(printed("leak.md", "scan -A"), oldPassword))).To(Succeed(), c.output)
		Expect(c.output()).To(And(ContainSubstring(c.scenarios[0].namespace), ContainSubstring(c.scenarios[1].namespace)))
		c.expectRevocation(c.start(leakPipeline(), newPassword))
		for i, s := range c.scenarios {
			s.awaitOneRestart(c.webs[i], oldPassword, newPassword)
		}
	})

	It("stops after a leak at a Pod that KICK does not restart, and repeats no restart in the retry", func(ctx SpecContext) {
		c := newPipelineFixture(ctx)
		first := c.scenarios[0]
		template := first.template("debug", []podOption{readsKey("password")})
		debug := &corev1.Pod{Name: "debug", Labels: template.Labels, Spec: template.Spec}
		first.create(debug)
		first.awaitRunning(oldPassword, debug)
		Expect(c.ends(c.start(leakPipeline(), newPassword))).NotTo(Succeed(), c.output)
		Expect(c.output()).To(MatchRegexp(`may keep the old value:\n.*pod/debug`))
		Expect(c.revocation()).NotTo(BeAnExistingFile())

		first.remove(debug)
		c.expectRevocation(c.start(leakPipeline(), newPassword))
		for i, s := range c.scenarios {
			Expect(s.revisions(c.webs[i])).To(Equal(2))
		}
	})
})
