//go:build cluster

package integration

import (
	"context"
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/testbed"
)

// scrape reads the metrics of one replica, as the administrator.
func scrape(ctx context.Context, process testbed.PodProcess) string {
	GinkgoHelper()
	status, page := askForMetrics(ctx, process, "Bearer "+bed.RESTConfig().BearerToken)
	Expect(status).To(Equal(http.StatusOK), page)
	return page
}

// askForMetrics requests one replica's metrics with an Authorization header.
func askForMetrics(ctx context.Context, process testbed.PodProcess, authorization string) (status int, page string) {
	GinkgoHelper()
	url := "https://" + loopback.Address(process.Ports[8443]) + "/metrics"
	status, page, err := loopback.Get(ctx, url, http.Header{"Authorization": {authorization}})
	Expect(err).NotTo(HaveOccurred())
	return status, page
}

var _ = Describe("A reader of the metrics", func() {
	It("must be authenticated and authorized", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		account := &corev1.ServiceAccount{Namespace: namespace, Name: "prometheus"}
		create(ctx, account)
		ticket := &authenticationv1.TokenRequest{}
		Expect(k8s.SubResource("token").Create(ctx, account, ticket)).To(Succeed())
		running := kickPods(kickNamespace)
		process := running[0]

		for header, want := range map[string]int{
			"":                                    http.StatusUnauthorized,
			"Bearer":                              http.StatusUnauthorized,
			"Basic " + ticket.Status.Token:        http.StatusUnauthorized,
			ticket.Status.Token:                   http.StatusUnauthorized,
			"Bearer " + ticket.Status.Token:       http.StatusForbidden,
			"Bearer " + ticket.Status.Token + "x": http.StatusUnauthorized,
		} {
			status, page := askForMetrics(ctx, process, header)
			Expect(status).To(Equal(want), header)
			Expect(page).NotTo(ContainSubstring("kick_"))
		}

		reader := &rbacv1.ClusterRole{
			Name:  namespace + "-metrics",
			Rules: []rbacv1.PolicyRule{{NonResourceURLs: []string{"/metrics"}, Verbs: []string{"get"}}},
		}
		binding := &rbacv1.ClusterRoleBinding{
			ObjectMeta: reader.ObjectMeta,
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: reader.Name},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account.Name}},
		}
		create(ctx, reader, binding)
		DeferCleanup(func(ctx SpecContext) {
			Expect(k8s.Delete(ctx, binding)).To(Succeed())
			Expect(k8s.Delete(ctx, reader)).To(Succeed())
		})
		Eventually(func(g Gomega) {
			// The filter caches a token's refusal for 30 seconds, so each attempt uses a new token.
			ticket := &authenticationv1.TokenRequest{}
			g.Expect(k8s.SubResource("token").Create(ctx, account, ticket)).To(Succeed())
			status, page := askForMetrics(ctx, process, "Bearer "+ticket.Status.Token)
			g.Expect(status).To(Equal(http.StatusOK), page)
			g.Expect(page).To(ContainSubstring("kick_build_info"))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))
})
