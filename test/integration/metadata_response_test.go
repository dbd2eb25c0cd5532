//go:build cluster

package integration

import (
	"context"
	"net/http"
	"net/http/httputil"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/apiserver"
)

// lastResponse is a transport that keeps the last response as text.
type lastResponse struct {
	next http.RoundTripper
	text []byte
}

func (l *lastResponse) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.next.RoundTrip(request)
	if err == nil {
		l.text, err = httputil.DumpResponse(response, true)
	}
	return response, err
}

var _ = Describe("A write that asks for a response with only metadata", onEveryVersion, func() {
	var (
		brief  client.Client
		ledger *v1alpha1.KickLedger
		answer *lastResponse
	)
	BeforeEach(func(ctx context.Context) {
		config := bed.RESTConfig()
		connections, err := rest.HTTPClientFor(config)
		Expect(err).NotTo(HaveOccurred())
		answer = &lastResponse{next: connections.Transport}
		brief, err = apiserver.WithMetadataOnlyResponses(k8s, config, &http.Client{Transport: answer})
		Expect(err).NotTo(HaveOccurred())
		ledger = &v1alpha1.KickLedger{Namespace: newNamespace(ctx), Name: "shop", SourceNamespace: "shop"}
		create(ctx, ledger)
	})

	It("stores the object, and gives the caller the version for the next update", func(ctx SpecContext) {
		for _, name := range []string{"db", "queue"} {
			ledger.Records = []v1alpha1.SourceRecord{{Kind: v1alpha1.Secret, Name: name}}
			Expect(brief.Update(ctx, ledger, client.FieldOwner("writer"))).To(Succeed())
		}
		Expect(string(answer.text)).To(And(ContainSubstring("PartialObjectMetadata"), Not(ContainSubstring("queue"))))
		var stored v1alpha1.KickLedger
		Expect(k8s.Get(ctx, client.ObjectKeyFromObject(ledger), &stored)).To(Succeed())
		Expect(stored.ResourceVersion).To(Equal(ledger.ResourceVersion))
		Expect(stored.Records).To(HaveExactElements(HaveField("Name", "queue")))
		Expect(stored.ManagedFields).To(ContainElement(HaveField("Manager", "writer")))
	})

	It("gives the creator of an object the metadata that the API server has added", func(ctx SpecContext) {
		created := &v1alpha1.KickLedger{ObjectMeta: metadata(ledger.Namespace, "new"), SourceNamespace: "warehouse"}
		Expect(brief.Create(ctx, created.DeepCopy(), client.DryRunAll)).To(Succeed())
		Expect(brief.Create(ctx, created)).To(Succeed())
		Expect(string(answer.text)).To(And(ContainSubstring("protobuf"), Not(ContainSubstring("warehouse"))))
		var stored v1alpha1.KickLedger
		Expect(k8s.Get(ctx, client.ObjectKeyFromObject(created), &stored)).To(Succeed())
		stored.ManagedFields = nil
		Expect(created.ObjectMeta).To(BeComparableTo(stored.ObjectMeta))
		Expect(stored.SourceNamespace).To(Equal("warehouse"))
	})

	It("fails with the cause of the API server in a terminating namespace", func(ctx SpecContext) {
		change(ctx, ledger, func(l *v1alpha1.KickLedger) { l.Finalizers = []string{"example.com/keep"} })
		defer change(ctx, ledger, func(l *v1alpha1.KickLedger) { l.Finalizers = nil })
		Expect(k8s.Delete(ctx, &corev1.Namespace{ObjectMeta: metadata("", ledger.Namespace)})).To(Succeed())
		Eventually(func() error {
			return brief.Create(ctx, &v1alpha1.KickLedger{ObjectMeta: metadata(ledger.Namespace, "late"), SourceNamespace: "shop"}, client.DryRunAll)
		}).Should(MatchError(func(err error) bool { return apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) }, "terminating"))
	})

	It("fails with the reason and the message of the API server", func(ctx SpecContext) {
		duplicate := &v1alpha1.KickLedger{ObjectMeta: metadata(ledger.Namespace, ledger.Name), SourceNamespace: "shop"}
		Expect(brief.Create(ctx, duplicate)).To(MatchError(apierrors.IsAlreadyExists, "IsAlreadyExists"))

		outdated := ledger.DeepCopy()
		ledger.SourceNamespace = "other"
		Expect(brief.Update(ctx, ledger)).To(Succeed())
		Expect(brief.Update(ctx, outdated)).To(MatchError(apierrors.IsConflict, "IsConflict"))

		ledger.SourceNamespace = ""
		Expect(brief.Update(ctx, ledger)).To(And(
			MatchError(apierrors.IsInvalid, "IsInvalid"), MatchError(ContainSubstring("sourceNamespace"))))

		absent := &v1alpha1.KickRequest{Namespace: ledger.Namespace, Name: "absent", ResourceVersion: "1"}
		Expect(brief.Status().Update(ctx, absent)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
	})
})
