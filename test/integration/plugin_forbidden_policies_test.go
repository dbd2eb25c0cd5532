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

// editorWithoutClusterPolicies returns the flags of an editor who is not in system:authenticated, and so may not read ClusterKickPolicies.
func editorWithoutClusterPolicies(ctx context.Context, namespace string) []string {
	GinkgoHelper()
	user := "editor-of-" + namespace
	for _, role := range []string{"system:discovery", "system:basic-user", "system:public-info-viewer"} {
		create(ctx, &rbacv1.ClusterRoleBinding{
			Name:     user + "-" + role,
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
		})
	}
	flags := append(bindUserRole(ctx, namespace, user, "edit"), "--as-group", "system:unauthenticated", "-n", namespace)
	Eventually(func() error { _, _, err := kick(ctx, append([]string{"status"}, flags...)...); return err }).WithContext(ctx).Should(Succeed())
	return flags
}

var _ = Describe("A user who may not read ClusterKickPolicies", func() {
	It("is told the role by every command, and can restart a workload that only such a policy manages", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "unreadable")
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source)
		nextSecond() // A workload that is younger than its source gets no request.
		create(ctx, web, deployment(namespace, "free", envFromSecret("db")))
		waitForRollouts(ctx, web)
		applyClusterPolicy(ctx, clusterPolicy("unreadable", func(spec *v1alpha1.ClusterKickPolicySpec) {
			spec.Discovery = &policyForLabel(namespace, "web").Spec.Discovery
			frozen(spec)
		}))
		user := editorWithoutClusterPolicies(ctx, namespace)
		expect := func(want string, commands ...[]string) {
			GinkgoHelper()
			for _, command := range commands {
				out, stderr, _ := kick(ctx, slices.Concat(command, user)...)
				Expect(out+stderr).To(And(ContainSubstring(want), ContainSubstring("kick-cluster-view"),
					Not(MatchRegexp(`not managed|does not manage|no policy selects|selects this workload|nothing will restart`))), "%v", command)
			}
		}
		expect("may select the workload", []string{"explain", "deploy/free"}, []string{"wait", "deploy/free"})
		expect("cannot check whether KICK manages it", []string{"restart", "deploy/free"})
		expect("restart requested", []string{"restart", "deploy/web"})

		nextSecond()
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		expect("the KickRequest shows that KICK manages the workload", []string{"explain", "deploy/web"}, []string{"wait", "deploy/web"})
		expect("its KickRequest shows", []string{"explain", "secret/db"})
		expect("is forbidden", []string{"calendar", "unreadable"})
		expect("ClusterKickPolicies: you may not list", []string{"status"}, []string{"timeline"}, []string{"scan"}, []string{"doctor"},
			[]string{"preview", "-f", manifest(policyForLabel(namespace, "other"))})
	}, NodeTimeout(pollTimeout*2))

	It("is not told that a workload is fresh while such a policy follows more sources than the user's own", func(ctx SpecContext) {
		namespace := labelStage(ctx, newNamespace(ctx), "wider")
		source := secret(namespace, "db", "1")
		own := secret(namespace, "own", "1")
		own.Labels = map[string]string{"followed": "true"}
		web := deployment(namespace, "web", envFromSecret("db"), envFromSecret("own"))
		create(ctx, source)
		adoptConsumers(ctx, func(spec *v1alpha1.KickPolicySpec) {
			spec.Discovery.DependencySelector = &metav1.LabelSelector{MatchLabels: own.Labels}
		}, own, web)
		wider := clusterPolicy("wider", func(spec *v1alpha1.ClusterKickPolicySpec) {
			spec.Discovery = &selectAllPolicy(namespace).Spec.Discovery
			frozen(spec)
		})
		applyClusterPolicy(ctx, wider)
		user := editorWithoutClusterPolicies(ctx, namespace)
		nextSecond()
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)

		out, _, _ := kick(ctx, append([]string{"explain", "deploy/web"}, user...)...)
		Expect(out).To(And(ContainSubstring("is waiting (OutsideSchedule)"), Not(ContainSubstring("To do:  nothing"))))

		By("a user who may read the ledger and KICK's Deployment")
		reader := metav1.ObjectMeta{Namespace: kickNamespace, Name: "reader-of-" + namespace}
		create(ctx, &rbacv1.Role{ObjectMeta: reader, Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{"apps", "kick.dev"}, Resources: []string{"deployments", "kickledgers"}, Verbs: []string{"get", "list"}},
		}}, &rbacv1.RoleBinding{
			ObjectMeta: reader, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: reader.Name},
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: "editor-of-" + namespace}},
		})
		Eventually(func() string {
			out, _, _ := kick(ctx, append([]string{"explain", "deploy/web"}, user...)...)
			return out
		}).WithContext(ctx).Should(And(ContainSubstring("a policy that you cannot read may follow other changes"), Not(ContainSubstring("without the ledger"))))
		keepsWaiting(ctx, append([]string{"wait", "deploy/web"}, user...), v1alpha1.ReasonOutsideSchedule)

		change(ctx, wider, func(p *v1alpha1.ClusterKickPolicy) { p.Spec.Schedule = windows() })
		Expect(pluginOutput(ctx, append([]string{"wait", "deploy/web", "--timeout", pollTimeout.String()}, user...)...)).To(
			And(ContainSubstring("have every change"), Not(ContainSubstring("does not follow"))))
	}, NodeTimeout(pollTimeout*2))
})
