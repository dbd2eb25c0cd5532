//go:build cluster

package integration

import (
	"context"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// editorWithoutClusterView returns the flags of an editor who is not in system:authenticated, and so may not read ClusterKickPolicies.
func editorWithoutClusterView(ctx context.Context, namespace string) []string {
	GinkgoHelper()
	user := "editor-of-" + namespace
	for _, role := range []string{"system:discovery", "system:basic-user", "system:public-info-viewer"} {
		create(ctx, &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: user + "-" + role},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
		})
	}
	flags := append(member(ctx, namespace, user, "edit"), "--as-group", "system:unauthenticated", "-n", namespace)
	Eventually(func() error { _, _, err := kick(ctx, append([]string{"status"}, flags...)...); return err }).WithContext(ctx).Should(Succeed())
	return flags
}

var _ = Describe("A user who may not read ClusterKickPolicies", func() {
	It("is told the role by every command, and can restart a workload that only such a policy manages", func(ctx SpecContext) {
		namespace := staged(ctx, newNamespace(ctx), "unreadable")
		source, web := secret(namespace, "db", "1"), deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, web, deployment(namespace, "free", envFromSecret("db")))
		rolledOut(ctx, web)
		imposed(ctx, overAll("unreadable", func(spec *v1alpha1.ClusterKickPolicySpec) {
			spec.Discovery = &labelled(namespace, "web").Spec.Discovery
			frozen(spec)
		}))
		user := editorWithoutClusterView(ctx, namespace)
		says := func(arguments ...string) string {
			out, complaints, _ := kick(ctx, slices.Concat(arguments, user)...)
			return out + complaints
		}
		nextSecond()
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)

		const managed = "the KickRequest shows that KICK manages the workload"
		for want, commands := range map[string][][]string{
			managed:                                  {{"explain", "deploy/web"}, {"wait", "deploy/web"}},
			"may select the workload":                {{"explain", "deploy/free"}, {"wait", "deploy/free"}},
			"KICK may restart it":                    {{"explain", "secret/db"}},
			"asked for a restart":                    {{"restart", "deploy/web"}},
			"cannot check whether KICK manages it":   {{"restart", "deploy/free"}},
			"ClusterKickPolicies: you may not list":  {{"status"}, {"timeline"}, {"scan"}, {"doctor"}, {"preview", "-f", manifest(labelled(namespace, "none"))}},
			`resource "clusterkickpolicies" in API `: {{"calendar", "unreadable"}},
		} {
			for _, command := range commands {
				Expect(says(command...)).To(And(ContainSubstring(want), ContainSubstring("kick-cluster-view"),
					Not(MatchRegexp(`not managed|does not manage|no policy selects|none selects|nothing will restart`))), "%v", command)
			}
		}

		Expect(k8s.Delete(ctx, existingRequest(ctx, web))).To(Succeed())
		Expect(says("restart", "deploy/web")).To(ContainSubstring("asked for a restart"))
	}, NodeTimeout(patience*2))
})
