//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

const (
	editorName = "eddie"
	// editorSeed and editorWrites fix the writes of the editor.
	editorSeed, editorWrites = 70, 600
	restoreLabel             = "velero.io/restore-name"
)

// randomEditor makes arbitrary writes with the role edit. None of them is a deploy or deletes a Pod, which no freeze stops.
type randomEditor struct {
	client.Client
	random *rand.Rand
	// frozenBy names the cluster policy.
	frozenBy string
}

func anyOf[T any](e *randomEditor, options ...T) T { return options[e.random.IntN(len(options))] }

func (e *randomEditor) maybe() bool { return e.random.IntN(2) == 0 }

func (e *randomEditor) user() string { return anyOf(e, editorName, editorName, "olga", kickUser) }

func (e *randomEditor) manual() *v1alpha1.ManualRestart {
	manual := &v1alpha1.ManualRestart{
		RequestedAt: metav1.NewMicroTime(time.Now().Add(anyOf(e, 0, 0, time.Minute, time.Hour)).Truncate(time.Microsecond)),
		RequestedBy: e.user(), Reason: anyOf(e, "", v1alpha1.RedirectedReason),
	}
	if e.maybe() {
		manual.Override = anyOf(e, true, true, false)
		manual.ClusterOverride = anyOf(e, true, true, false)
		manual.OverrideSuspend = anyOf(e, []string{e.frozenBy}, []string{e.frozenBy, "KickPolicy/everything"}, nil)
	}
	return manual
}

func (e *randomEditor) metadata(object metav1.Object) {
	forged, _ := restartannotation.NewRedirect("olga", "forged", time.Now()).Sign(nil, object.GetUID())
	object.SetLabels(anyOf(e, nil, map[string]string{restoreLabel: "monday"}, map[string]string{restoreLabel: "x", v1alpha1.CanaryLabel: "true"}))
	object.SetAnnotations(anyOf(e, nil, map[string]string{restartannotation.RedirectKey: forged},
		map[string]string{"reloader.stakater.com/auto": "false"}, map[string]string{restartannotation.DeclaredKey: "{"}))
}

func (e *randomEditor) writeRequest(ctx context.Context, w client.Object) error {
	r := manualRequest(w, editorName)
	if k8s.Get(ctx, client.ObjectKeyFromObject(r), r) == nil && e.maybe() {
		return e.Delete(ctx, r)
	}
	e.metadata(r)
	r.Spec.Manual = anyOf(e, e.manual(), e.manual(), nil)
	r.Spec.Proceed = anyOf(e, nil, nil, nil, &v1alpha1.Proceed{Stamp: "x", RequestedBy: e.user(), Override: e.maybe()})
	if r.ResourceVersion != "" {
		return anyOf(e, e.Update, e.updateStatus)(ctx, r)
	}
	target := &r.Spec.TargetRef
	target.APIVersion = anyOf(e, target.APIVersion, "argoproj.io/v1alpha1")
	target.Kind = anyOf(e, target.Kind, target.Kind, target.Kind, v1alpha1.ArgoRollout)
	target.Name = anyOf(e, target.Name, target.Name, target.Name, "other")
	target.UID = anyOf(e, target.UID, target.UID, target.UID, types.UID("earlier"))
	r.Name = anyOf(e, r.Name, request.Name(target.Kind, target.Name))
	return e.Create(ctx, r)
}

func (e *randomEditor) updateStatus(ctx context.Context, object client.Object, _ ...client.UpdateOption) error {
	object.(*v1alpha1.KickRequest).Status.Phase = v1alpha1.PhaseExecuting
	return e.Status().Update(ctx, object)
}

func (e *randomEditor) writeWorkload(ctx context.Context, w client.Object) error {
	refresh(ctx, w)
	edited := copyOf(w)
	e.metadata(edited)
	if e.maybe() {
		key := anyOf(e, v1alpha1.RestartedAtAnnotation, v1alpha1.RestartedAtAnnotation, "cattle.io/timestamp")
		value := anyOf(e, "", "now", time.Now().Format(time.RFC3339), time.Now().UTC().Format(time.RFC3339Nano), "2020-01-01T00:00:00Z")
		templateOf(edited).Annotations = map[string]string{key: value}
	}
	return e.Patch(ctx, edited, client.MergeFrom(w), client.FieldOwner(anyOf(e, "kubectl-rollout", "helm", "kick", "argocd-controller")))
}

func (e *randomEditor) writePolicy(ctx context.Context, w client.Object) error {
	own := selectAllPolicy(w.GetNamespace())
	if e.maybe() {
		return e.Delete(ctx, own)
	}
	own.Spec.Guard = anyOf(e, v1alpha1.GuardOff, v1alpha1.GuardWarn, v1alpha1.GuardRedirect)
	own.Spec.DryRun = e.maybe()
	own.Spec.Suspend = e.maybe()
	return e.Create(ctx, own)
}

func (e *randomEditor) writeSecret(ctx context.Context, w client.Object) error {
	return e.Update(ctx, secret(w.GetNamespace(), "db", fmt.Sprint(e.random.Int())))
}

var _ = Describe("A user with the role edit under a suspended ClusterKickPolicy", func() {
	DescribeTable("causes no restart, and acts in nobody else's name", func(ctx SpecContext, stage string, guard v1alpha1.GuardMode) {
		namespace := labelStage(ctx, newNamespace(ctx), stage)
		all := []client.Object{
			deployment(namespace, "web", envFromSecret("db")), statefulSet(namespace, "db", envFromSecret("db")), daemonSet(namespace, "agent"),
		}
		create(ctx, append(all, secret(namespace, "db", "1"))...)
		waitForRollouts(ctx, all...)
		freeze := applyClusterPolicy(ctx, clusterPolicy(stage, func(p *v1alpha1.ClusterKickPolicySpec) {
			managing(p)
			p.Suspend = true
			p.OverrideRight = v1alpha1.OverrideInCluster
			p.Guard = guard
		}))
		bindUserRole(ctx, namespace, editorName, "edit")
		config := bed.As(editorName)
		config.WarningHandler = &warnings{}
		e := &randomEditor{clientOf(config), rand.New(rand.NewPCG(editorSeed, 0)), "ClusterKickPolicy/" + stage}
		Eventually(func() error { // Both replicas have to know the policy.
			_, err := bed.Kubectl(ctx, "patch", "deployment/web", "-n", namespace, "--dry-run=server", "--warnings-as-errors",
				"-p", `{"spec": {"template": {"metadata": {"annotations": {"`+v1alpha1.RestartedAtAnnotation+`": "probe"}}}}}`)
			return err
		}).WithContext(ctx).MustPassRepeatedly(4).ShouldNot(Succeed())

		admitted := 0
		for range editorWrites {
			write := anyOf(e, e.writeRequest, anyOf(e, e.writeWorkload, e.writePolicy, e.writeSecret))
			if write(ctx, anyOf(e, all...)) == nil {
				admitted++
			}
		}
		Expect(admitted).To(BeNumerically("~", editorWrites/2, editorWrites/3), "admitted writes")
		barrier(ctx, newNamespace(ctx))
		expectRestarts(ctx, 0, all...)

		By("lifting the freeze, so that the waiting restarts get a history")
		Expect(client.IgnoreNotFound(k8s.Delete(ctx, selectAllPolicy(namespace)))).To(Succeed())
		change(ctx, freeze, func(p *v1alpha1.ClusterKickPolicy) { p.Spec.Suspend = false })
		for _, w := range all[:2] {
			lastRestart(ctx, w)
			Expect(json.Marshal(existingRequest(ctx, w).Status)).NotTo(Or(ContainSubstring("olga"), ContainSubstring(kickUser)))
		}
	},
		Entry("with guard: Enforce", "enforce", v1alpha1.GuardEnforce, NodeTimeout(3*pollTimeout)),
		Entry("with guard: Redirect", "redirect", v1alpha1.GuardRedirect, NodeTimeout(3*pollTimeout)),
	)

	It("gains nothing by the label of a restore, and a real restore is admitted", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, w)
		bindUserRole(ctx, namespace, editorName, "edit")
		restored := manualRequest(w, "olga")
		restored.Labels = map[string]string{restoreLabel: "monday"}
		restored.Spec.Manual.Override = true
		restored.Spec.TargetRef.APIVersion = "argoproj.io/v1alpha1"
		Expect(clientOf(bed.As(editorName)).Create(ctx, restored)).To(MatchError(ContainSubstring("spec.targetRef.apiVersion")))

		restored.Spec.TargetRef.APIVersion = appsv1.SchemeGroupVersion.String()
		restored.Spec.TargetRef.UID = "before-the-restore"
		create(ctx, restored)
		Eventually(func() error { _, err := requestOf(ctx, w); return err }).WithContext(ctx).Should(MatchError(ContainSubstring("not found")))
		expectRestarts(ctx, 0, w)
	}, NodeTimeout(pollTimeout))
})
