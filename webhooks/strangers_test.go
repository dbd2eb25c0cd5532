package webhooks

import (
	"context"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// claimedUIDs says for each UID whether it is that of the Deployment shop/web.
var claimedUIDs = map[types.UID]bool{"u-1": true, "guessed": false, "": false}

func TestOnlyTheUpdateOfAStoredWorkloadIsLookedAt(t *testing.T) {
	g := newGuard(t, interceptor.Funcs{}, deploymentWithStamp(nil))
	deny := admission.HandlerFunc(func(context.Context, admission.Request) admission.Response { return admission.Denied("") })
	for uid, stored := range claimedUIDs {
		old := deploymentWithStamp(nil)
		old.UID = uid
		response := ofStoredWorkload(g.resolver.Workloads, deny)(t.Context(), admission.Request{
			Operation: admissionv1.Update, Kind: metav1.GroupVersionKind{Kind: "Deployment"}, Namespace: "shop", Name: "web",
			OldObject: encode(t, old)})
		if response.Allowed == stored {
			t.Errorf("with the UID %q: %+v", uid, response)
		}
	}
}

func TestAStrangerLearnsNeitherSourcesNorFailures(t *testing.T) {
	g := newGuard(t, interceptor.Funcs{}, deploymentWithStamp(nil), managingPolicy())
	failures := health.Summary{Failures: []health.Failure{{Namespace: "shop", Message: "cannot read secret/db"}}}
	handler := &sourceStateHandler{resolver: g.resolver, ledger: g.ledger}
	handler.health = func(_ context.Context, _ string, stranger bool) (string, error) {
		if stranger {
			return health.Answer{Summary: failures.OnlyCounted()}.Message()
		}
		return health.Answer{Summary: failures}.Message()
	}
	for uid, stored := range claimedUIDs {
		target := v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: "web", UID: uid}
		if states, err := handler.readStates(t.Context(), "shop", target, ""); err != nil || (states != nil) != stored {
			t.Errorf("with the UID %q, the sources are %s, %v", uid, states, err)
		}
		question := &v1alpha1.KickRequest{Kind: "KickRequest"}
		question.Annotations = map[string]string{
			registration.SourcesAnnotation: health.Question, registration.WitnessAnnotation: string(encode(t, target).Raw),
		}
		response := handler.Handle(t.Context(), admission.Request{
			Namespace: "shop", Object: encode(t, question)})
		if strings.Contains(response.Result.Message, "secret/db") != stored {
			t.Errorf("with the UID %q, the answer is %s", uid, response.Result.Message)
		}
	}
}

func TestTheWarningsOfAPolicyNameNoWorkloadToAStranger(t *testing.T) {
	stored := managingPolicy()
	stored.UID = "p-1"
	validator := &policyValidator[*v1alpha1.KickPolicy]{resolver: newGuard(t, interceptor.Funcs{}, stored).resolver}
	forged := managingPolicy()
	ctx := admission.NewContextWithRequest(t.Context(), admission.Request{})
	// The validator has no client for access reviews, so it would panic if it asked for one.
	if validator.canRead(ctx, forged)(workload.Key{Namespace: "shop", Kind: v1alpha1.Deployment, Name: "web"}) {
		t.Error("a policy without the stored UID gets the names of workloads")
	}
}
