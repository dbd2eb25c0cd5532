//go:build cluster

package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/poll"
	"github.com/kick-dev/kick/test/testbed"
)

// permission is one verb on one resource in one rule of a role.
type permission struct {
	role client.Object // *rbacv1.ClusterRole or *rbacv1.Role
	// user holds the role.
	user                  string
	rule                  int
	names                 []string
	group, resource, verb string
}

// String names the permission, and the kind of the role it is in.
func (p permission) String() string {
	kind := "Role"
	if _, ok := p.role.(*rbacv1.ClusterRole); ok {
		kind = "ClusterRole"
	}
	return strings.TrimSuffix(fmt.Sprintf("%s %s %s.%s", kind, p.verb, p.resource, p.group), ".")
}

// within reports whether another permission includes this one.
func (p permission) within(other permission) bool {
	return len(other.names) == 0 && p.group == other.group && p.resource == other.resource && p.verb == other.verb
}

// rulesOf are the rules of a role.
func rulesOf(role client.Object) *[]rbacv1.PolicyRule {
	if role, ok := role.(*rbacv1.ClusterRole); ok {
		return &role.Rules
	}
	return &role.(*rbacv1.Role).Rules
}

// permissionsIn are all that a role gives, as the API server has it.
func permissionsIn(t *testing.T, user string, role client.Object) []permission {
	t.Helper()
	must(t, k8s.Get(t.Context(), client.ObjectKeyFromObject(role), role))
	var all []permission
	for i, rule := range *rulesOf(role) {
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				for _, verb := range rule.Verbs {
					all = append(all, permission{role, user, i, rule.ResourceNames, group, resource, verb})
				}
			}
		}
	}
	return all
}

// sampled reports whether this run revokes the i-th permission.
func sampled(i, stride int) bool { return full() || i%stride == 0 }

// without returns the rules without the permission.
func (p permission) without(rules []rbacv1.PolicyRule) []rbacv1.PolicyRule {
	return rulesWithout(rules, func(rule int, group, resource, verb string) bool {
		return rule == p.rule && group == p.group && resource == p.resource && verb == p.verb
	})
}

// rulesWithout returns the rules without the permissions that drop selects.
func rulesWithout(rules []rbacv1.PolicyRule, drop func(rule int, group, resource, verb string) bool) []rbacv1.PolicyRule {
	var rest []rbacv1.PolicyRule
	for i, rule := range rules {
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				left := rule
				left.APIGroups = []string{group}
				left.Resources = []string{resource}
				left.Verbs = slices.DeleteFunc(slices.Clone(rule.Verbs), func(verb string) bool { return drop(i, group, resource, verb) })
				if len(left.Verbs) > 0 {
					rest = append(rest, left)
				}
			}
		}
	}
	return rest
}

// revoke removes a permission and waits until the API server enforces that. The returned function restores the permission.
func (p permission) revoke(t *testing.T) (restore func()) {
	t.Helper()
	var whole []rbacv1.PolicyRule
	write := func(change func(*[]rbacv1.PolicyRule), allowed bool) error {
		ctx := context.WithoutCancel(t.Context())
		return errors.Join(poll.Until(ctx, pollTimeout, func() error {
			if err := k8s.Get(ctx, client.ObjectKeyFromObject(p.role), p.role); err != nil {
				return err
			}
			change(rulesOf(p.role))
			return k8s.Update(ctx, p.role)
		}), poll.Until(ctx, pollTimeout, func() error { return p.checkAllowed(ctx, allowed) }))
	}
	must(t, write(func(rules *[]rbacv1.PolicyRule) {
		whole = *rules
		*rules = p.without(*rules)
	}, false))
	given := false
	restore = func() {
		if given {
			return
		}
		given = true
		if err := write(func(rules *[]rbacv1.PolicyRule) { *rules = whole }, true); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(restore)
	return restore
}

// checkAllowed returns an error until the API server allows or refuses the permission as expected.
func (p permission) checkAllowed(ctx context.Context, allowed bool) error {
	resource, subresource, _ := strings.Cut(p.resource, "/")
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: p.user,
		ResourceAttributes: &authorizationv1.ResourceAttributes{
			Namespace: p.role.GetNamespace(), Verb: p.verb, Group: p.group, Resource: resource, Subresource: subresource,
		},
	}}
	if len(p.names) > 0 {
		review.Spec.ResourceAttributes.Name = p.names[0]
	}
	if err := k8s.Create(ctx, review); err != nil {
		return err
	}
	if review.Status.Allowed != allowed {
		return fmt.Errorf("%s: the API server still says %t", p, !allowed)
	}
	return nil
}

// namedIn reports whether a text says that just this permission is missing.
func (p permission) namedIn(text string) bool {
	pattern := regexp.MustCompile(fmt.Sprintf(`cannot %s resource \\*"%s\\*" in API group \\*"%s\\*"`,
		regexp.QuoteMeta(p.verb), regexp.QuoteMeta(p.resource), regexp.QuoteMeta(p.group)))
	return pattern.MatchString(text)
}

// isReported reports whether the log, or a condition of a request, names the missing permission.
func (p permission) isReported(ctx context.Context, log string, fleets []*fleet) bool {
	if p.namedIn(log) {
		return true
	}
	for _, f := range fleets {
		for _, name := range f.names {
			found, err := f.of[name].request(ctx)
			if err != nil {
				continue
			}
			for _, condition := range found.Status.Conditions {
				if p.namedIn(condition.Message) {
					return true
				}
			}
		}
	}
	return false
}

// forbiddenCount counts the requests that the API server answered with Forbidden because the permission was missing.
func (p permission) forbiddenCount(since testbed.AuditMark) (int, error) {
	resource, subresource, _ := strings.Cut(p.resource, "/")
	return bed.Audit().Count(testbed.AuditFilter{User: p.user, From: since, Verb: p.verb, Resource: resource,
		Match: func(e testbed.AuditEvent) bool {
			sameResource := e.Group == p.group && e.Subresource == subresource
			inScope := p.role.GetNamespace() == "" || e.Namespace == p.role.GetNamespace()
			return e.Code == http.StatusForbidden && sameResource && inScope
		}})
}

// waitUntilDoneOrReported waits until KICK has done its work or has reported a refusal. An unreported refusal fails the test. The result is
// true after a refusal.
func (p permission) waitUntilDoneOrReported(t *testing.T, m *Manager, since testbed.AuditMark, log int64, fleets ...*fleet) bool {
	t.Helper()
	eventually(t, func() error {
		_ = m.Start() // as a kubelet does
		if p.isReported(t.Context(), m.Logged(log), fleets) {
			return nil
		}
		if err := acted(t.Context(), fleets); err != nil {
			return fmt.Errorf("the manager neither acts nor tells: %w", err)
		}
		return nil
	})
	refusals, err := p.forbiddenCount(since)
	must(t, err)
	if refusals > 0 {
		eventually(t, func() error {
			if !p.isReported(t.Context(), m.Logged(log), fleets) {
				return fmt.Errorf("KICK did not report %d refusals", refusals)
			}
			return nil
		})
	}
	return refusals > 0
}
