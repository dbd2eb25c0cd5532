//go:build cluster

package rollouts

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/testbed"
)

// argoRestart is the write of kubectl argo rollouts restart.
func argoRestart() client.Patch {
	return merge(`{"spec":{"restartAt":%q}}`, time.Now().UTC().Format(time.RFC3339))
}

func TestArgoRestartCommandIsRefusedAndTheControllerIsNot(t *testing.T) {
	s := newScenario(t)
	r := argo.Like(s.deployment("web", "db"), 4)
	s.running(r)
	// An update by the controller writes this instant again, in UTC and whole seconds.
	s.patch(r, `{"spec":{"restartAt":"2020-01-01T02:00:00.5+02:00"}}`)
	s.status(r, "restartedAt", "2020-01-01T00:00:00Z")
	s.adopt(s.policy())
	s.Eventually(func() error {
		return k8s.Patch(t.Context(), r.DeepCopy(), argoRestart(), client.DryRunAll)
	}).MustPassRepeatedly(4).Should(HaveOccurred())
	s.Expect(k8s.Patch(t.Context(), r.DeepCopy(), argoRestart())).To(MatchError(ContainSubstring("kubectl kick restart rollout/web")))

	guarded := bed.Audit().Mark()
	old := s.pausedRelease(r, "db")
	s.Expect(s.evicted()).To(BeEmpty())
	s.Expect(bed.Audit().Count(testbed.AuditFilter{
		User: testbed.UserArgoRollouts, Namespace: s.namespace, Resource: "rollouts", Subresource: testbed.NoSubresource, From: guarded,
	})).NotTo(BeZero(), "the controller has written the Rollout under the guard")
	s.rewriteAfterRelease("db")
	s.restartsOnce(r, old)
}

func TestArgoRestartsManually(t *testing.T) {
	s := newScenario(t)
	r, old := s.adoptedWeb(2)
	before := s.release(r)
	s.Expect(s.kick("restart", web, "--wait", "--timeout", pollTimeout.String())).To(ContainSubstring("every Pod is up to date"))
	s.replaced(r, old)
	s.restartsOnce(r, old)
	s.Expect(s.release(r)).To(Equal(before))
	s.Expect(s.request(web)).To(HaveField("Status.History", HaveLen(1)))
}

func TestArgoRestartAtIsWrittenAgainAfterALateRemoval(t *testing.T) {
	s := newScenario(t)
	r := argo.Like(holdPods(s.deployment("web", "db")), 2)
	s.create(r)
	old := s.started(r, 2)
	s.status(r, "phase", "Healthy")
	s.adopt(s.policy())
	s.rewrite("db")
	// KICK records the progress once the removal of a Deployment's annotation would count as a rollback.
	s.Eventually(func() (any, error) { return s.request(web) }).Should(HaveField("Status.Progress", Not(BeNil())))
	s.patch(r, `{"spec":{"restartAt":null}}`)
	s.succeedsAsPodsStart(web, r)
	s.replaced(r, old)
	s.Expect(s.writes()).To(ConsistOf(restartWeb, restartWeb))
}

func TestArgoRestartAtForTomorrowIsNamedWhenOverwritten(t *testing.T) {
	s := newScenario(t)
	tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	r := argo.Like(s.deployment("web", "db"), 2)
	argo.Spec(r)["restartAt"] = tomorrow
	s.create(r)
	old := s.serving(r, 2) // The phase stays Progressing until the scheduled restart.
	s.adopt(s.policy())
	s.rewrite("db")
	s.waitForPhase(web, v1alpha1.PhaseSucceeded, "")
	s.replaced(r, old)
	s.Expect(s.request(web)).To(HaveField("Status.History", ConsistOf(HaveField("ReplacedRestartAt", tomorrow))))
	s.Eventually(func() (string, error) {
		return bed.Kubectl(t.Context(), "get", "events", "--namespace", s.namespace, "--field-selector", "involvedObject.kind=Rollout")
	}).Should(ContainSubstring("scheduled for " + tomorrow))
}

func TestArgoIsKnownToThePlugin(t *testing.T) {
	s := newScenario(t)
	r := argo.Like(s.deployment("web", "db"), 1)
	old := s.running(r)
	s.Expect(s.waitFails(web)).To(ContainSubstring(web + " is not managed"))
	file := filepath.Join(t.TempDir(), "policy.yaml")
	s.Expect(os.WriteFile(file, []byte(`{apiVersion: kick.dev/v1alpha1, kind: KickPolicy, metadata: {name: all},
  spec: {discovery: {workloadSelector: {}, kinds: [Rollout]}}}`), 0o600)).To(Succeed())
	s.Expect(s.kick("preview", "-f", file)).To(And(ContainSubstring(web), ContainSubstring("secret/db")))
	s.adopt(s.policy())
	s.waitSucceeds(web)

	s.rewrite("db")
	s.waitForPhase(web, v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime)
	s.Expect(s.kick("status")).To(And(ContainSubstring(web), ContainSubstring("Downtime"), ContainSubstring("secret/db")))
	s.Expect(s.kick("explain", web)).To(And(ContainSubstring("db"), ContainSubstring("downtime")))
	s.keepsWaiting(web, v1alpha1.ReasonDowntime)

	s.patch(s.policy(), `{"spec":{"restart":{"downtime":"Accept"}}}`)
	s.waitSucceeds(web)
	s.replaced(r, old)
	s.restartsOnce(r, old)
}
