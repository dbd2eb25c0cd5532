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

func askForHealthWith(t *testing.T, refusal error) (Health, bool) {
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
		if got, asked := askForHealthWith(t, refusal); !asked || got.NotRunning != "" || !strings.Contains(got.Unknown, want) {
			t.Errorf("%s: got %+v, asked: %t", want, got, asked)
		}
	}
	if got, asked := askForHealthWith(t, apierrors.NewForbidden(schema.GroupResource{}, "health", errors.New("no role"))); asked {
		t.Errorf("without the permission: got %+v", got)
	}
}
