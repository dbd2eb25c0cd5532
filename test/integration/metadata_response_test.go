//go:build cluster

package integration

import (
	"context"
	"net/http"
	"net/http/httputil"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

var _ = Describe("An update that asks for a response with only metadata", onEveryVersion, func() {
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
		brief, err = apiserver.WithMetadataOnlyUpdates(k8s, config, &http.Client{Transport: answer})
		Expect(err).NotTo(HaveOccurred())
		ledger = &v1alpha1.KickLedger{ObjectMeta: metav1.ObjectMeta{Namespace: newNamespace(ctx), Name: "shop"}, SourceNamespace: "shop"}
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

	It("fails with the reason and the message of the API server", func(ctx SpecContext) {
		outdated := ledger.DeepCopy()
		ledger.SourceNamespace = "other"
		Expect(brief.Update(ctx, ledger)).To(Succeed())
		Expect(brief.Update(ctx, outdated)).To(MatchError(apierrors.IsConflict, "IsConflict"))

		ledger.SourceNamespace = ""
		Expect(brief.Update(ctx, ledger)).To(And(
			MatchError(apierrors.IsInvalid, "IsInvalid"), MatchError(ContainSubstring("sourceNamespace"))))

		absent := &v1alpha1.KickRequest{ObjectMeta: metav1.ObjectMeta{Namespace: ledger.Namespace, Name: "absent", ResourceVersion: "1"}}
		Expect(brief.Status().Update(ctx, absent)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
	})
})
