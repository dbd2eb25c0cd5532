package webhooks

import (
	"context"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
)

// Readable reports whether the reader of a warning may read a workload.
type Readable func(workload.Key) bool

// mostUnprobed is how many canaries a warning names. Each costs an access review.
const mostUnprobed = 8

// unprobedCanaries warns of the workloads that would go first under a policy, and have no readiness probe.
func unprobedCanaries(ctx context.Context, scopes *facts.Scopes, judged policy.Policy, namespaces []string, may Readable) []string {
	if judged.Canaries == 0 {
		return nil
	}
	forecast, unprobed := &canary.Forecast{Policy: judged}, map[canary.ID]bool{}
	for _, namespace := range namespaces {
		workloads, err := scopes.Workloads.InNamespace(ctx, namespace)
		if err != nil || scopes.Foresee(ctx, forecast, workloads, likelySources) != nil {
			return nil // A forecast of some namespaces would name the wrong canaries.
		}
		for _, w := range workloads {
			unprobed[w.Key.ID()] = !w.Probed()
		}
	}
	var names []string
	count := 0
	local, shared := forecast.Orders()
	for _, order := range slices.Concat(shared, local) {
		for _, first := range order.First {
			if !unprobed[first.ID] {
				continue
			}
			delete(unprobed, first.ID)
			if count++; count <= mostUnprobed && may(workload.Key(first.ID)) {
				names = append(names, first.Qualified())
			}
		}
	}
	if count == 0 {
		return nil
	}
	warning := fmt.Sprintf("spec.restart.canary: %s would restart first as a canary without a readiness probe, so KICK would notice a "+
		"bad change only if a container crashes; add a probe", words.Count(count, "workload", "workloads"))
	if len(names) > 0 {
		warning += " to " + words.First(mostUnprobed, names, count-len(names))
	}
	return []string{warning}
}

// likelySources lists the sources that may count for a workload. The webhook reads no sources, so it assumes that their labels match.
func likelySources(c facts.Consumer) (sources []deps.Source) {
	for _, reference := range c.Workload.References() {
		omission := c.Scope.Omission(source.Described(reference, &metav1.ObjectMeta{}))
		if omission == policy.Admitted || omission == policy.Unselected {
			sources = append(sources, reference.Source)
		}
	}
	for _, class := range c.Workload.Classes() {
		if c.Scope.FollowsClass(class.Name) {
			sources = append(sources, class.Source)
		}
	}
	return sources
}

// readableByWriter asks the API server about the writer of the admitted object. A failed review counts as a refusal.
func readableByWriter(ctx context.Context, reviews client.Writer) Readable {
	request, err := admission.RequestFromContext(ctx)
	return func(key workload.Key) bool {
		review := &authorizationv1.LocalSubjectAccessReview{
			ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace},
			Spec: reviewOf(request.UserInfo, key.Kind.GroupVersion(), authorizationv1.ResourceAttributes{
				Resource: strings.ToLower(string(key.Kind)) + "s", Verb: "get", Namespace: key.Namespace, Name: key.Name,
			}),
		}
		return err == nil && reviews.Create(ctx, review) == nil && review.Status.Allowed
	}
}
