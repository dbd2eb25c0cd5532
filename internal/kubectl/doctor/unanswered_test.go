package doctor_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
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

func TestAUserWhoCannotReadKICKsSettingsAsksWhetherItNeedsALeader(t *testing.T) {
	for _, tc := range []struct {
		answer connection.Health
		status doctor.Status
		detail string
	}{
		{connection.Health{}, doctor.OK, "leader election is disabled"},
		{connection.Health{Unknown: "its webhook does not answer"}, doctor.Problem, "there is no leader"},
		{connection.Health{Unknown: "the request timed out"}, doctor.Problem, "cannot tell whether KICK works"},
		{connection.Health{NotPermitted: true}, doctor.Problem, "KICK seems not to be running"},
	} {
		h := healthy(t)
		in := h.input(t)
		in.Client = interceptor.NewClient(in.Client.(client.WithWatch), interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
				return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
			},
		})
		later := in.Now().Add(time.Hour)
		in.Now = func() time.Time { return later }
		in.AskForHealth = func() (string, connection.Health) { return "shop", tc.answer }
		results := doctor.Run(t.Context(), in)
		got := results[slices.IndexFunc(results, func(r doctor.Result) bool { return r.Check == "Leader" })]
		if got.Status != tc.status || !strings.HasPrefix(got.Detail, tc.detail) {
			t.Errorf("with the answer %+v: %+v", tc.answer, got)
		}
	}
}

func TestAUserWhoCannotReadKICKsSettingsIsNotToldToProvideACertificate(t *testing.T) {
	h := healthy(t)
	h.noCertManager = true
	h.forbiddenKinds["deployments"] = true
	for _, result := range doctor.Run(t.Context(), h.input(t)) {
		if strings.Contains(result.Detail, "you provide the webhook certificate") {
			t.Errorf("got %+v", result)
		}
	}
}
