//go:build cluster

package integration

import (
	"context"
	"errors"
	"os/exec"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// diff runs kubectl diff on an object. It returns an error if the API server refuses the object.
func diff(ctx context.Context, object client.Object) (string, error) {
	GinkgoHelper()
	output, err := bed.Kubectl(ctx, "diff", "-f", manifest(object))
	var exit *exec.ExitError
	if errors.As(err, &exit) && exit.ExitCode() == 1 && output != "" { // There are differences.
		return output, nil
	}
	return output, err
}

var _ = Describe("kubectl diff", func() {
	It("shows an edit of a managed workload, and refuses a restart", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		create(ctx, selectAllPolicy(namespace))
		w := deployment(namespace, "web")
		kubectl(ctx, "apply", "-f", manifest(copyOf(w)))
		applyGuardPolicy(ctx, w)

		other := deployment(namespace, "web")
		app(&other.Spec.Template).Image = "app:2"
		Expect(diff(ctx, other)).To(ContainSubstring("+      - image: app:2"))
		other.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: "2026-08-06T08:20:00Z"}
		_, err := diff(ctx, other)
		Expect(err).To(MatchError(And(ContainSubstring(`admission webhook "guard.kick.dev" denied the request`),
			ContainSubstring("KickPolicy everything"))))
		expectRestarts(ctx, 0, w)
		Expect(app(templateOf(w)).Image).To(Equal("app"))
	}, NodeTimeout(pollTimeout))

	It("shows a valid policy, and refuses an invalid policy", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		policy := selectAllPolicy(namespace)
		Expect(diff(ctx, policy.DeepCopy())).To(ContainSubstring("+kind: KickPolicy"))
		Expect(apierrors.IsNotFound(k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy))).To(BeTrue())
		_, err := diff(ctx, invalidPolicy(namespace))
		Expect(err).To(MatchError(ContainSubstring("spec.schedule.windows[0].cron")))

		create(ctx, policy)
		changed := selectAllPolicy(namespace)
		changed.Spec.Suspend = true
		Expect(diff(ctx, changed.DeepCopy())).To(ContainSubstring("+  suspend: true"))
		changed.Spec.Schedule = windows(allowing("0 0 * * 8", "1h", ""))
		_, err = diff(ctx, changed)
		Expect(err).To(MatchError(ContainSubstring("spec.schedule.windows[0].cron")))
		refresh(ctx, policy)
		Expect(policy.Generation).To(BeEquivalentTo(1))
	}, NodeTimeout(pollTimeout))

	It("shows a request, and refuses a request in another user's name", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, w)
		Expect(diff(ctx, manualRequest(w, "admin"))).To(ContainSubstring("+kind: KickRequest"))
		_, err := diff(ctx, manualRequest(w, "alice"))
		Expect(err).To(MatchError(ContainSubstring("spec.manual.requestedBy")))
		_, err = requestOf(ctx, w)
		Expect(apierrors.IsNotFound(err)).To(BeTrue())
	}, NodeTimeout(pollTimeout))
})
