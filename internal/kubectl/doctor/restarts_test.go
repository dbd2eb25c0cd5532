package doctor_test

import (
	"errors"
	"fmt"
	"regexp"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestDoctorReportsFailedDryRunsOfRestarts(t *testing.T) {
	denial := healthy(t).serviceAccountErr
	conflict := apierrors.NewConflict(appsv1.Resource("deployments"), "web-0", errors.New("modified"))
	for name, tc := range map[string]struct {
		response        error
		more            int
		scope           string
		noImpersonation bool
		want            string
	}{
		"KICK's own policy":     {response: denial, want: `warning KICK cannot restart deployment/web-0 .* kubectl patch deployment/web-0 .*\n`},
		"another policy":        {response: errors.New("denied request: not today"), want: `warning .*web-0.* not today fix the cause.*\n`},
		"a busy workload":       {response: conflict, want: `not seen .* changed during the dry run.*\n`},
		"many workloads":        {response: denial, more: 14, want: `(warning KICK cannot .*\n){10}warning .* and 2 more .*\n`},
		"no managed workload":   {response: denial, scope: "unmanaged"},
		"without impersonation": {noImpersonation: true, want: `not seen .* you may not impersonate .*\n`},
	} {
		t.Run(name, func(t *testing.T) {
			h := healthy(t)
			h.serviceAccountErr = tc.response
			h.noImpersonation = tc.noImpersonation
			h.objects = append(h.objects, named(&appsv1.Deployment{}, "unmanaged", "web"))
			for i := range 1 + tc.more {
				h.objects = append(h.objects, named(&appsv1.Deployment{}, "shop", fmt.Sprint("web-", i)))
			}
			in := h.input(t)
			in.Scope = tc.scope
			got := ""
			for _, result := range doctor.Run(t.Context(), in) {
				if result.Check == "Restarts" {
					got += fmt.Sprintln(result.Status, result.Detail, result.Fix)
				}
			}
			if !regexp.MustCompile("^" + tc.want + "$").MatchString(got) {
				t.Errorf("got %q, want %s", got, tc.want)
			}
		})
	}
}
