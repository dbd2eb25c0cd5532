package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/kick-dev/kick/config"
)

// right is something that KICK has to be allowed.
type right struct {
	group, resource, subresource, name, verb string
	// own is true if KICK needs the right only in its own namespace.
	own bool
}

func (r right) String() string {
	resource := r.resource
	if r.subresource != "" {
		resource += "/" + r.subresource
	}
	if r.group != "" {
		resource += "." + r.group
	}
	return r.verb + " " + resource
}

// occasional are the API groups that KICK only needs beside other tools, and for metrics and webhooks.
var occasional = []string{
	"argoproj.io", "kustomize.toolkit.fluxcd.io", "helm.toolkit.fluxcd.io", "authentication.k8s.io", "authorization.k8s.io",
}

// needed returns the rights of the generated roles that every installation needs.
func needed() ([]right, error) {
	var rights []right
	decoder := utilyaml.NewYAMLOrJSONDecoder(strings.NewReader(string(config.Roles)), 4096)
	for {
		var role rbacv1.ClusterRole // A Role has the same shape.
		if err := decoder.Decode(&role); err != nil {
			break // The end.
		}
		for _, rule := range role.Rules {
			rights = append(rights, rightsOf(rule, role.Kind == "Role")...)
		}
	}
	if len(rights) == 0 {
		return nil, fmt.Errorf("the generated roles hold no rule")
	}
	return slices.DeleteFunc(rights, func(r right) bool { return slices.Contains(occasional, r.group) }), nil
}

func rightsOf(rule rbacv1.PolicyRule, own bool) []right {
	if len(rule.ResourceNames) > 0 {
		return nil // Only for the readiness of installations of the whole cluster.
	}
	var rights []right
	for _, group := range rule.APIGroups {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				name, sub, _ := strings.Cut(resource, "/")
				rights = append(rights, right{group: group, resource: name, subresource: sub, verb: verb, own: own})
			}
		}
	}
	return rights
}

const rolesRemedy = "helm upgrade --install kick charts/kick, with the values of the installation, brings the roles back; " +
	"see whether somebody removed a binding"

// checkRights asks the API server whether KICK's service account has the needed rights.
func checkRights(ctx context.Context, e *examination) {
	if e.manager == nil {
		e.found(Unseen, "", "without its Deployment the account of KICK is not known")
		return
	}
	rights, err := needed()
	if err != nil {
		e.failed(err, "the rights KICK needs")
		return
	}
	if e.manager.Watched() != nil {
		clusterWide := []string{"clusterkickpolicies", "namespaces", "nodes"} // No Role can grant them.
		rights = slices.DeleteFunc(rights, func(r right) bool { return slices.Contains(clusterWide, r.resource) })
	}
	missing, err := e.missing(ctx, rights)
	if err != nil {
		e.failed(err, "the rights of "+e.account())
		return
	}
	if len(missing) > 0 {
		e.found(Problem, rolesRemedy, "%s may not %s", e.account(), strings.Join(missing, ", "))
		return
	}
	e.ok("%s has the %d rights it needs", e.account(), len(rights))
}

// namespaces lists where KICK works. The empty name stands for all.
func (e *examination) namespaces() []string {
	if e.manager != nil && e.manager.Watched() != nil {
		return e.manager.Watched()
	}
	return []string{metav1.NamespaceAll}
}

// missing names the rights that KICK lacks.
func (e *examination) missing(ctx context.Context, rights []right) ([]string, error) {
	var missing []string
	for _, r := range rights {
		where := e.namespaces()
		if r.own {
			where = []string{e.Namespace}
		}
		for _, namespace := range where {
			allowed, err := e.may(ctx, namespace, r)
			if err != nil {
				return nil, err
			}
			if !allowed {
				missing = append(missing, lacking(r, namespace))
			}
		}
	}
	return missing, nil
}

func lacking(r right, namespace string) string {
	if namespace == metav1.NamespaceAll {
		return r.String()
	}
	return r.String() + " in " + namespace
}

func (e *examination) may(ctx context.Context, namespace string, r right) (bool, error) {
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: e.account(), Groups: []string{"system:serviceaccounts", "system:serviceaccounts:" + e.Namespace, "system:authenticated"},
		ResourceAttributes: &authorizationv1.ResourceAttributes{
			Namespace: namespace, Group: r.group, Resource: r.resource, Subresource: r.subresource, Verb: r.verb, Name: r.name,
		},
	}}
	if err := e.Client.Create(ctx, review); err != nil {
		return false, err
	}
	return review.Status.Allowed, nil
}

// account is the user name of KICK's service account.
func (e *examination) account() string {
	return fmt.Sprintf("system:serviceaccount:%s:%s", e.Namespace, e.manager.Deployment.Spec.Template.Spec.ServiceAccountName)
}
