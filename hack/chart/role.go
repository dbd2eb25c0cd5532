package main

import (
	"fmt"
	"maps"
	"strings"

	"github.com/kick-dev/kick/internal/core/integration"
)

// These names appear in controller-gen's output: the manager's roles, the placeholder for KICK's namespace, and the
// placeholder for the release's name.
const (
	roleName     = "kick-manager"
	ownNamespace = "kick-system"
	releaseName  = "kick"
)

// clusterScoped are the resources of the markers that no Role can grant. With watchNamespaces KICK does without them.
var clusterScoped = map[string]bool{
	"clusterkickpolicies":             true,
	"clusterkickpolicies/status":      true,
	"namespaces":                      true,
	"subjectaccessreviews":            true,
	"nodes":                           true,
	"tokenreviews":                    true,
	"validatingwebhookconfigurations": true,
}

// gitOps are the resources of Argo CD and Flux, whose objects may also be in namespaces that KICK does not work in.
var gitOps = map[string]bool{"applications": true, "appprojects": true, "helmreleases": true, "kustomizations": true}

// The rules for the watched namespaces form a named template, which each kind of role uses. So do the rules for GitOps objects.
const (
	gitOpsRulesName  = "kick.gitOpsRules"
	gitOpsRules      = `{{- include "` + gitOpsRulesName + `" . | nindent 0 }}` + "\n"
	watchedRulesName = "kick.watchedRules"
	watchedRules     = `{{- include "` + watchedRulesName + `" . | nindent 0 }}` + "\n"
	ifSecrets        = `{{- if include "kick.followsSecrets" . }}` + "\n"
	releaseFullname  = `{{ include "kick.fullname" . | quote }}`
)

// role gives the rules to the release's service account. A Role of the markers is for KICK's own namespace, which is
// the release's; a ClusterRole of the markers becomes one, or with watchNamespaces a Role in each of them.
func role(o object) (string, []document, error) {
	const file = "rbac.yaml"
	kind := nested[string](o, "kind")
	name := nested[string](o, "metadata", "name")
	if name != roleName {
		return "", nil, fmt.Errorf("%s %q: want every role to be called %q", kind, name, roleName)
	}
	if kind == "ClusterRole" {
		documents, err := managerRoles(o)
		return file, documents, err
	}
	if namespace := nested[string](o, "metadata", "namespace"); namespace != ownNamespace {
		return "", nil, fmt.Errorf("a Role in namespace %q: the chart only grants rights in all namespaces or in KICK's own, %q",
			namespace, ownNamespace)
	}
	rules, err := ruleText(rulesOf(o))
	own := document{
		apiVersion: nested[string](o, "apiVersion"),
		kind:       kind,
		name:       `{{ include "kick.roleName" . }}`,
		namespace:  `{{ include "kick.namespace" . | quote }}`,
		body:       "rules:\n{{- if .Values.watchNamespaces }}\n" + watchedRules + "{{- end }}\n" + rules,
	}
	return file, []document{own, bindingOf(own)}, err
}

// managerRoles returns the roles and bindings for the namespaces that KICK works in.
func managerRoles(o object) ([]document, error) {
	across, namespaced := splitRules(rulesOf(o), clusterScoped)
	owners, inside := splitRules(namespaced, gitOps)
	secrets, inside := splitRules(inside, map[string]bool{"secrets": true})
	secretsText, err := ruleText(secrets)
	if err != nil {
		return nil, err
	}
	integrationText, err := integrationRules()
	if err != nil {
		return nil, err
	}
	gitOpsText, err := ruleText(owners)
	if err != nil {
		return nil, err
	}
	insideText, err := ruleText(inside)
	if err != nil {
		return nil, err
	}
	acrossText, err := ruleText(across)
	if err != nil {
		return nil, err
	}
	cluster := document{
		apiVersion: nested[string](o, "apiVersion"),
		kind:       "ClusterRole",
		name:       `{{ include "kick.roleName" . }}`,
		when:       "not .Values.watchNamespaces",
		body:       "rules:\n" + watchedRules + acrossText,
	}
	each := cluster
	each.kind = "Role"
	each.when = ""
	each.namespace = `{{ $each | quote }}`
	each.each = ".Values.watchNamespaces"
	each.body = "rules:\n" + watchedRules
	return []document{
		{define: gitOpsRulesName, body: gitOpsText},
		{define: watchedRulesName, body: insideText + ifSecrets + secretsText + "{{- end }}\n" + integrationText + gitOpsRules},
		cluster, bindingOf(cluster),
		each, bindingOf(each),
	}, nil
}

// bindingOf gives a role to the release's service account.
func bindingOf(role document) document {
	binding := role
	binding.kind += "Binding"
	binding.body = `roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ` + role.kind + `
  name: {{ include "kick.roleName" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
`
	return binding
}

// splitRules splits rules into the part about the given resources and the rest.
func splitRules(rules []object, resources map[string]bool) (about, rest []object) {
	for _, rule := range rules {
		var listed, others []any
		for _, resource := range nested[[]any](rule, "resources") {
			if name, _ := resource.(string); resources[name] {
				listed = append(listed, resource)
			} else {
				others = append(others, resource)
			}
		}
		if len(listed) > 0 {
			about = append(about, withResources(rule, listed))
		}
		if len(others) > 0 {
			rest = append(rest, withResources(rule, others))
		}
	}
	return about, rest
}

// integrationRules writes the rules of the integrations, each under the value that enables it.
func integrationRules() (string, error) {
	var text strings.Builder
	for _, f := range integration.All {
		rules, err := marshal(object{"rules": f.Rules})
		if err != nil {
			return "", err
		}
		text.WriteString(ifEnabled(f) + strings.TrimPrefix(rules, "rules:\n") + "{{- end }}\n")
	}
	return text.String(), nil
}

// ifEnabled opens the part of a template that belongs to an integration. An upgrade with --reuse-values may lack the whole group.
func ifEnabled(f *integration.Integration) string {
	return "{{- if (.Values." + f.ChartKey + ").enabled }}\n"
}

func withResources(rule object, resources []any) object {
	part := maps.Clone(rule)
	part["resources"] = resources
	return part
}

// ruleText writes rules as a list. A resourceName of the markers stands for the release's.
func ruleText(rules []object) (string, error) {
	var text strings.Builder
	for _, rule := range rules {
		for _, name := range nested[[]any](rule, "resourceNames") {
			if name != releaseName {
				return "", fmt.Errorf("a rule with resourceName %q: the chart only knows %q, the release's", name, releaseName)
			}
		}
		one, err := marshal(object{"rules": []any{rule}})
		if err != nil {
			return "", err
		}
		one = strings.TrimPrefix(one, "rules:\n")
		text.WriteString(strings.ReplaceAll(one, "resourceNames:\n  - "+releaseName+"\n", "resourceNames:\n  - "+releaseFullname+"\n"))
	}
	return text.String(), nil
}

// rulesOf are the rules of a role.
func rulesOf(role object) []object {
	var rules []object
	for _, item := range nested[[]any](role, "rules") {
		if rule, ok := item.(object); ok {
			rules = append(rules, rule)
		}
	}
	return rules
}
