package connection

import (
	"context"
	"errors"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func askForHealthWith(t *testing.T, refusal error) Health {
	refuse := func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return refusal }
	c := &Cluster{Client: fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{Create: refuse}).Build()}
	return c.AskForHealth(t.Context(), "shop")
}

func TestAnUnansweredQuestionShowsNeitherHealthNorAnOutage(t *testing.T) {
	for want, refusal := range map[string]error{
		"its webhook does not answer": apierrors.NewInternalError(errors.New(`failed calling webhook "sources.kick.dev": refused`)),
		"slow down":                   apierrors.NewTooManyRequests("slow down", 1),
		"deadline exceeded":           context.DeadlineExceeded,
	} {
		if got := askForHealthWith(t, refusal); got.NotPermitted || got.NotRunning != "" || !strings.Contains(got.Unknown, want) {
			t.Errorf("%s: got %+v", want, got)
		}
	}
	if got := askForHealthWith(t, apierrors.NewForbidden(schema.GroupResource{}, "health", errors.New("no role"))); !got.NotPermitted {
		t.Errorf("without the permission: got %+v", got)
	}
}

func TestALeaseWithoutALeaderIsAnOutageOnlyIfKICKDoesNotSayOtherwise(t *testing.T) {
	for name, tc := range map[string]struct {
		answer              Health
		notRunning, unknown bool
	}{
		"KICK needs no leader":   {answer: Health{}},
		"KICK has no leader":     {answer: Health{NotRunning: noLeader}, notRunning: true},
		"the webhook is down":    {answer: Health{Unknown: webhookSilent}, notRunning: true},
		"the user may not ask":   {answer: Health{NotPermitted: true}, notRunning: true},
		"there is no webhook":    {answer: Health{NotPermitted: true, withoutWebhook: true}, unknown: true},
		"the API server is busy": {answer: Health{Unknown: "slow down"}, unknown: true},
	} {
		if got := tc.answer.WithoutLeader(); (got.NotRunning != "") != tc.notRunning || (got.Unknown != "") != tc.unknown {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
