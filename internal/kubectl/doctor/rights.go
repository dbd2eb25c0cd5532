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
	return rights, nil
}

func rightsOf(rule rbacv1.PolicyRule, own bool) []right {
	if len(rule.ResourceNames) > 0 {
		return nil // Only for the readiness of installations of the whole cluster.
	}
	var rights []right
	for _, group := range rule.APIGroups {
		switch group {
		case "argoproj.io", "kustomize.toolkit.fluxcd.io", "helm.toolkit.fluxcd.io", "authentication.k8s.io", "authorization.k8s.io":
			continue // Only with GitOps, and for metrics and webhooks.
		}
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				name, sub, _ := strings.Cut(resource, "/")
				rights = append(rights, right{group: group, resource: name, subresource: sub, verb: verb, own: own})
			}
		}
	}
	return rights
}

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
	namespaces := []string{metav1.NamespaceAll}
	if watched := e.manager.Watched(); watched != nil {
		namespaces = watched
		clusterWide := []string{"clusterkickpolicies", "namespaces", "nodes"} // No Role can grant them.
		rights = slices.DeleteFunc(rights, func(r right) bool { return slices.Contains(clusterWide, r.resource) })
	}
	var missing []string
	for _, r := range rights {
		where := namespaces
		if r.own {
			where = []string{e.Namespace}
		}
		for _, namespace := range where {
			allowed, err := e.may(ctx, namespace, r)
			if err != nil {
				e.failed(err, "the rights of "+e.account())
				return
			}
			if !allowed {
				missing = append(missing, lacking(r, namespace))
			}
		}
	}
	if len(missing) > 0 {
		e.found(Problem, "helm upgrade --install kick charts/kick, with the values of the installation, brings the roles back; "+
			"see whether somebody removed a binding", "%s may not %s", e.account(), strings.Join(missing, ", "))
		return
	}
	e.ok("%s has the %d rights it needs", e.account(), len(rights))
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
