package doctor_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

// asAccount responds to the writes of KICK's account, which must all be dry runs.
func (h *fakeCluster) asAccount(t *testing.T, c client.WithWatch) client.Client {
	response := func(dryRun []string) error {
		if len(dryRun) == 0 {
			t.Error("a write is not a dry run")
		}
		return h.serviceAccountErr
	}
	return interceptor.NewClient(c, interceptor.Funcs{
		Create: func(_ context.Context, _ client.WithWatch, _ client.Object, options ...client.CreateOption) error {
			return response(new(client.CreateOptions).ApplyOptions(options).DryRun)
		},
		Update: func(_ context.Context, _ client.WithWatch, _ client.Object, options ...client.UpdateOption) error {
			return response(new(client.UpdateOptions).ApplyOptions(options).DryRun)
		},
		Patch: func(_ context.Context, _ client.WithWatch, _ client.Object, _ client.Patch, options ...client.PatchOption) error {
			return response(new(client.PatchOptions).ApplyOptions(options).DryRun)
		},
	})
}

func TestDoctorReportsServiceAccountWrites(t *testing.T) {
	refusal := healthy(t).serviceAccountErr
	for name, tc := range map[string]struct {
		response        error
		flag            string
		noImpersonation bool
		status          doctor.Status
		says            string
	}{
		"restricted":            {response: refusal, status: doctor.OK, says: "cannot change a workload's Pod spec, or create arbitrary Secrets"},
		"own certificate":       {response: refusal, flag: "--webhook-cert-secret=tls", status: doctor.OK, says: "or rewrite KICK's webhook configuration"},
		"not restricted":        {status: doctor.Warning, says: "is missing or only warns"},
		"some namespaces":       {flag: "--watch-namespaces=shop", status: doctor.Warning, says: "with watchNamespaces, the chart does not install"},
		"refused by another":    {response: errors.New("'calm' denied request: not today"), status: doctor.Skipped, says: "not today"},
		"without impersonation": {noImpersonation: true, status: doctor.Skipped, says: "not impersonate system:serviceaccount:kick-system:kick"},
	} {
		t.Run(name, func(t *testing.T) {
			h := healthy(t)
			h.serviceAccountErr = tc.response
			h.noImpersonation = tc.noImpersonation
			manager := &get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0]
			manager.Args = append(manager.Args, tc.flag)
			results := slices.DeleteFunc(doctor.Run(t.Context(), h.input(t)), func(f doctor.Result) bool { return f.Check != "Account" })
			if len(results) == 0 {
				t.Fatal("the account is not checked")
			}
			for _, found := range results {
				if found.Status != tc.status || !strings.Contains(found.Detail, tc.says) {
					t.Errorf("got %+v, want %s with %q", found, tc.status, tc.says)
				}
			}
		})
	}
}
