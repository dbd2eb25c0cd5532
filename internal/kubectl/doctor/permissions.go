package doctor

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/kick-dev/kick/config"
	"github.com/kick-dev/kick/internal/core/policy"
)

// permission is an RBAC permission that KICK needs. Without a namespace, KICK needs it in every namespace that it watches.
type permission authorizationv1.ResourceAttributes

func (p permission) String() string {
	return p.Verb + " " + schema.GroupResource{Group: p.Group, Resource: path.Join(p.Resource, p.Subresource)}.String()
}

// optionalAPIGroups are the API groups that KICK only needs together with other tools, and for metrics and webhooks.
var optionalAPIGroups = []string{
	"argoproj.io", "kustomize.toolkit.fluxcd.io", "helm.toolkit.fluxcd.io", "authentication.k8s.io", "authorization.k8s.io",
}

// requiredPermissions returns the permissions of the generated roles that this installation needs.
func (c *checker) requiredPermissions() (all []permission) {
	decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(config.Roles), 4096)
	for {
		var role rbacv1.ClusterRole // A Role has the same fields.
		if err := decoder.Decode(&role); err != nil {
			break // All roles are read.
		}
		namespace := metav1.NamespaceAll
		if role.Kind == "Role" {
			namespace = c.Namespace
		}
		all = append(all, permissionsOf(namespace, role.Rules...)...)
	}
	if c.manager.WithoutSecrets() {
		all = slices.DeleteFunc(all, func(p permission) bool { return p.Resource == "secrets" && p.Namespace != c.Namespace })
	}
	if c.manager.Watched() != nil {
		clusterWide := []string{"clusterkickpolicies", "namespaces", "nodes"} // No Role can grant them.
		all = slices.DeleteFunc(all, func(p permission) bool { return slices.Contains(clusterWide, p.Resource) })
	}
	return slices.DeleteFunc(all, func(p permission) bool { return slices.Contains(optionalAPIGroups, p.Group) })
}

func permissionsOf(namespace string, rules ...rbacv1.PolicyRule) (all []permission) {
	for _, rule := range rules {
		if len(rule.ResourceNames) > 0 {
			continue // Such a rule is only for the readiness check of a cluster-wide installation.
		}
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				for _, verb := range rule.Verbs {
					name, sub, _ := strings.Cut(resource, "/")
					all = append(all, permission{Namespace: namespace, Group: group, Resource: name, Subresource: sub, Verb: verb})
				}
			}
		}
	}
	return all
}

const rolesFix = "run helm upgrade with your current chart and values to restore KICK's RBAC roles and bindings"

// checkPermissions asks the API server whether KICK's service account has the needed permissions.
func checkPermissions(ctx context.Context, c *checker) {
	if c.manager == nil {
		c.skipForbidden("", "cannot check the permissions of KICK's service account: the check needs KICK's Deployment")
		return
	}
	if c.manager.WithoutSecrets() {
		c.report(OK, "after you change a Secret, run kubectl kick restart for each workload that uses it",
			"%s: changes to Secrets restart nothing, and KICK cannot send notifications or see Helm releases that are stored in Secrets",
			policy.SecretsNotFollowed)
	}
	c.reportDeletedNamespaces(ctx)
	if needed := c.requiredPermissions(); c.checkGranted(ctx, needed, "", rolesFix) {
		c.ok("%s has the %d RBAC permissions it needs", c.serviceAccountUser(), len(needed))
	}
}

// namespaces lists the namespaces that KICK watches. The empty name stands for all namespaces.
func (c *checker) namespaces() []string {
	if watched := c.manager.Watched(); watched != nil {
		return watched
	}
	return []string{metav1.NamespaceAll}
}

// checkGranted reports whether KICK is known to have some permissions. It records the missing permissions as a problem that begins with the
// prefix.
func (c *checker) checkGranted(ctx context.Context, needed []permission, prefix, fix string) bool {
	if c.manager == nil {
		return false // checkPermissions says why.
	}
	var missing []string
	existing, _ := c.splitNamespaces(ctx)
	for _, p := range needed {
		where := existing
		if p.Namespace != "" {
			where = []string{p.Namespace}
		}
		for _, p.Namespace = range where {
			switch allowed, err := c.isAllowed(ctx, p); {
			case c.reportError(err, "the permissions of "+c.serviceAccountUser()):
				return false
			case allowed:
			case p.Namespace == metav1.NamespaceAll:
				missing = append(missing, p.String())
			default:
				missing = append(missing, p.String()+" in "+p.Namespace)
			}
		}
	}
	if len(missing) > 0 {
		c.report(Problem, fix, "%s%s lacks the permission to %s", prefix, c.serviceAccountUser(), strings.Join(missing, ", "))
	}
	return len(missing) == 0
}

func (c *checker) isAllowed(ctx context.Context, p permission) (bool, error) {
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:               c.serviceAccountUser(),
		Groups:             []string{"system:serviceaccounts", "system:serviceaccounts:" + c.Namespace, "system:authenticated"},
		ResourceAttributes: (*authorizationv1.ResourceAttributes)(&p),
	}}
	err := c.Client.Create(ctx, review)
	return review.Status.Allowed, err
}

// serviceAccountUser is the user name of KICK's service account.
func (c *checker) serviceAccountUser() string {
	return fmt.Sprintf("system:serviceaccount:%s:%s", c.Namespace, c.manager.Deployment.Spec.Template.Spec.ServiceAccountName)
}
