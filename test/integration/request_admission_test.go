//go:build cluster

package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
)

// manualRequest is a request by which a user asks for a restart of a workload now.
func manualRequest(w client.Object, user string) *v1alpha1.KickRequest {
	wrapped, _ := workload.Of(w)
	return &v1alpha1.KickRequest{
		Namespace: w.GetNamespace(), Name: request.Name(kindOf(w), w.GetName()),
		Spec: v1alpha1.KickRequestSpec{
			TargetRef: wrapped.TargetRef(),
			Manual:    &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(time.Now().Truncate(time.Microsecond)), RequestedBy: user},
		},
	}
}

// grantRequestVerbs gives a user permissions on the KickRequests of a namespace.
func grantRequestVerbs(ctx context.Context, namespace, user string, verbs ...string) client.Client {
	GinkgoHelper()
	role := &rbacv1.Role{
		Namespace: namespace, Name: user,
		Rules: []rbacv1.PolicyRule{{APIGroups: []string{v1alpha1.GroupVersion.Group}, Resources: []string{"kickrequests"},
			Verbs: verbs}},
	}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: role.ObjectMeta,
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role.Name},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
	}
	create(ctx, role, binding)
	c := clientOf(bed.As(user))
	Eventually(func() error { // The API server authorizes from a cache.
		return client.IgnoreNotFound(c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "none"}, &v1alpha1.KickRequest{}))
	}).WithContext(ctx).Should(Succeed())
	return c
}

var _ = Describe("A request for a manual restart", coreSpec, func() {
	It("needs the writer's own name and the current time", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, w)
		alice := grantRequestVerbs(ctx, namespace, "alice", "get", "create", "update", "patch")
		refused := func(edit func(*v1alpha1.KickRequest), path, text string) {
			GinkgoHelper()
			asked := manualRequest(w, "alice")
			edit(asked)
			Expect(alice.Create(ctx, asked)).To(MatchError(And(ContainSubstring(path), ContainSubstring(text))))
		}
		ago := func(d time.Duration) metav1.MicroTime {
			return metav1.NewMicroTime(time.Now().Add(-d).Truncate(time.Microsecond))
		}
		refused(func(r *v1alpha1.KickRequest) { r.Spec.Manual.RequestedBy = "bob" }, "spec.manual.requestedBy", `write "alice"`)
		refused(func(r *v1alpha1.KickRequest) { r.Spec.Manual.RequestedAt = ago(time.Hour) }, "spec.manual.requestedAt", "within 5 minutes")
		refused(func(r *v1alpha1.KickRequest) { r.Spec.Manual.RequestedAt = ago(-time.Hour) }, "spec.manual.requestedAt",
			"within 5 minutes")
		refused(func(r *v1alpha1.KickRequest) { r.Spec.TargetRef.UID = "another" }, "spec.targetRef.uid", "jsonpath={.metadata.uid}")
		refused(func(r *v1alpha1.KickRequest) {
			r.Spec.TargetRef.Name = "none"
			r.Name = "deployment-none"
		}, "spec.targetRef.uid", "no deployment/none")

		asked := manualRequest(w, "alice")
		Expect(alice.Create(ctx, asked)).To(Succeed())
		back := asked.DeepCopy()
		back.Spec.Manual.RequestedAt = ago(time.Minute)
		Expect(alice.Patch(ctx, back, client.MergeFrom(asked))).To(MatchError(ContainSubstring("must not be earlier than")))
		bob := grantRequestVerbs(ctx, namespace, "bob", "get", "update", "patch")
		change(ctx, asked, func(r *v1alpha1.KickRequest) { r.Labels = map[string]string{"team": "x"} }) // as the administrator
		relabelled := asked.DeepCopy()
		relabelled.Labels = nil
		Expect(bob.Patch(ctx, relabelled, client.MergeFrom(asked))).To(Succeed(), "a user who leaves the manual restart unchanged need not have requested it")
		claimed := asked.DeepCopy()
		claimed.Spec.Manual.Reason = "in the name of alice"
		Expect(bob.Patch(ctx, claimed, client.MergeFrom(asked))).To(MatchError(ContainSubstring("spec.manual.requestedBy")))
	}, NodeTimeout(pollTimeout))

	It("overrides only with the permission to override", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, w)
		alice := grantRequestVerbs(ctx, namespace, "alice", "get", "create", "update", "patch")
		olga := grantRequestVerbs(ctx, namespace, "olga", "get", "create", "update", "patch", "override")
		asked := manualRequest(w, "alice")
		asked.Spec.Manual.Override = true
		Expect(alice.Create(ctx, asked)).To(MatchError(And(ContainSubstring("spec.manual.override"),
			ContainSubstring("no permission to override kickrequests.kick.dev"))))
		asked = manualRequest(w, "olga")
		asked.Spec.Manual.Override = true
		asked.Spec.Manual.Reason = "incident 42"
		Expect(olga.Create(ctx, asked)).To(Succeed())
		again := asked.DeepCopy()
		again.Spec.Manual.RequestedAt = metav1.NewMicroTime(time.Now().Truncate(time.Microsecond))
		again.Spec.Manual.RequestedBy = "alice"
		Expect(alice.Patch(ctx, again, client.MergeFrom(asked))).
			To(MatchError(ContainSubstring("spec.manual.override")), "not even where it stands already")
		again.Spec.Manual.Override = false
		Expect(alice.Patch(ctx, again, client.MergeFrom(asked))).To(Succeed())
	}, NodeTimeout(pollTimeout))
})

// shell runs a command as the administrator does at a prompt.
func shell(ctx context.Context, command string) (string, error) {
	GinkgoHelper()
	tools := filepath.Dir(bed.Binaries().Kubectl)
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Env = append(os.Environ(), "PATH="+tools+":"+os.Getenv("PATH"), "KUBECONFIG="+bed.Kubeconfig())
	output, err := cmd.CombinedOutput()
	return string(output), err
}
