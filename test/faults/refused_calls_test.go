//go:build cluster

package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/test/testbed"
)

// Each read and write that a change needs is refused for good, in a namespace of its own: with 403 as by a quota or by RBAC, and with 500
// as by a webhook that is down. KICK warns on the workload, shows the cause to the plugin, and catches up afterwards.
func TestEveryRefusedCallIsReported(t *testing.T) {
	m := startSingleManager(t)
	type refusal struct {
		*Injection
		fleet *fleet
	}
	var refusals []refusal
	for _, call := range callsOfAChange(t) {
		for _, fault := range []Fault{Fail403, Fail500} {
			f := newFleet(t, 1)
			call.AboutNamespace = f.namespace
			refusals = append(refusals, refusal{&Injection{At: Nth{call, 1}, Fault: fault, Always: true}, f})
		}
	}
	for _, r := range refusals {
		m.Proxy.Arm(r.Injection)
		changeWithoutRequest(t, r.fleet)
	}
	for _, r := range refusals {
		t.Run(fmt.Sprintf("%s, %s", r.At.Call, r.Fault), func(t *testing.T) {
			defer m.Proxy.Disarm(r.Injection)
			eventually(t, func() error {
				if r.fleet.acted(t.Context()) == nil && !r.Fired() {
					t.Log("KICK did not need this call")
					return nil
				}
				return failureReported(t, r.fleet, "")
			})
		})
	}
	for _, r := range refusals {
		r.fleet.check(t)
	}
}

// The API server itself refuses a read and a write. The report has its words.
func TestACallThatRBACRefusesIsReported(t *testing.T) {
	startSingleManager(t)
	for _, p := range permissionsIn(t, kickUser, &rbacv1.ClusterRole{Name: roleName}) {
		if !slices.Contains([]string{"list pods", "create kickrequests"}, p.verb+" "+p.resource) {
			continue
		}
		f := newFleet(t, 1)
		restore := p.revoke(t)
		changeWithoutRequest(t, f)
		eventually(t, func() error { return failureReported(t, f, fmt.Sprintf("cannot %s resource %q", p.verb, p.resource)) })
		restore()
		f.check(t)
	}
}

// callsOfAChange lists the kinds of calls between a change and the success of its restart, except events.
func callsOfAChange(t *testing.T) (calls []Call) {
	t.Helper()
	f := newFleet(t, 1)
	since := bed.Audit().Mark()
	changeWithoutRequest(t, f)
	f.check(t)
	events, err := bed.Audit().Events(testbed.AuditFilter{User: kickUser, From: since})
	must(t, err)
	for _, event := range events {
		call := callIn(event)
		needed := call.Resource != "events" && call.Verb != "watch"
		if needed && call.AboutNamespace == f.namespace && !slices.Contains(calls, call) {
			calls = append(calls, call)
		}
	}
	if len(calls) < 6 {
		t.Fatalf("a change makes only these calls: %v", calls)
	}
	return calls
}

// changeWithoutRequest changes a source whose consumer has no request, so that KICK has to create one.
func changeWithoutRequest(t *testing.T, f *fleet) {
	t.Helper()
	must(t, k8s.DeleteAllOf(t.Context(), &v1alpha1.KickRequest{}, client.InNamespace(f.namespace)))
	f.change(t, f.names...)
}

// failureReported returns an error unless the only workload of a fleet has a warning with the cause, and the plugin can see the failure.
func failureReported(t *testing.T, f *fleet, cause string) error {
	t.Helper()
	ctx := t.Context()
	c := f.of[f.names[0]]
	var events corev1.EventList
	must(t, k8s.List(ctx, &events, client.InNamespace(f.namespace)))
	if !slices.ContainsFunc(events.Items, func(e corev1.Event) bool {
		return e.Type == corev1.EventTypeWarning && e.InvolvedObject.Name == c.name && strings.Contains(e.Message, cause)
	}) {
		return errors.New("the workload has no warning")
	}
	if found, err := c.request(ctx); err == nil && meta.IsStatusConditionTrue(found.Status.Conditions, v1alpha1.ConditionStalled) {
		return nil
	}
	summary, err := health.ReadFailures(ctx, k8s, ownNamespace, time.Now())
	must(t, err)
	namesCause := func(failure health.Failure) bool {
		return failure.Name == c.name && strings.Contains(failure.Message, cause)
	}
	if !slices.ContainsFunc(summary.In(f.namespace).Failures, namesCause) {
		return errors.New("the plugin cannot see the failure")
	}
	return nil
}
