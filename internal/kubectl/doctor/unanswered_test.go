package doctor_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestASilentWebhookIsNoMissingPermission(t *testing.T) {
	h := healthy(t)
	h.forbiddenKinds["failures"] = true
	in := h.input(t)
	in.Client = interceptor.NewClient(in.Client.(client.WithWatch), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if strings.Contains(key.Name, "failures") {
				return h.forbidden("failures")
			}
			return c.Get(ctx, key, o)
		},
	})
	const cause = "its webhook does not answer"
	in.AskForHealth = func() (string, connection.Health) { return "shop", connection.Health{Unknown: cause} }
	results := doctor.Run(t.Context(), in)
	if !doctor.HasProblem(results) || !slices.ContainsFunc(results, func(r doctor.Result) bool { return strings.Contains(r.Detail, cause) }) {
		t.Errorf("got %+v", results)
	}
}
