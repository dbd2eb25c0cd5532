package main

import (
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/core/integration"
)

// crd keeps the CRD when the release is uninstalled: deleting it would delete every policy, request and
// ledger, and a later install would have to guess what changed meanwhile.
func crd(o object) (string, []document, error) {
	file := fmt.Sprintf("crd.%s.yaml", nested[string](o, "spec", "names", "plural"))
	annotations := map[string]string{"helm.sh/resource-policy": "keep"}
	for key, value := range nested[object](o, "metadata", "annotations") {
		annotations[key] = fmt.Sprint(value)
	}
	body, err := marshal(object{"spec": o["spec"]})
	return file, []document{{
		apiVersion:  nested[string](o, "apiVersion"),
		kind:        nested[string](o, "kind"),
		name:        nested[string](o, "metadata", "name"),
		annotations: annotations,
		when:        ".Values.crds.enabled",
		body:        body,
	}}, err
}

// webhook sends the API server to the release's Service. Which CA it trusts there, and for which namespaces it calls,
// depends on the values.
func webhook(o object) (string, []document, error) {
	var body strings.Builder
	body.WriteString("webhooks:\n")
	for _, item := range nested[[]any](o, "webhooks") {
		hook, ok := item.(object)
		if !ok {
			return "", nil, fmt.Errorf("webhook is a %T, want an object", item)
		}
		path := nested[string](hook, "clientConfig", "service", "path")
		if path == "" {
			return "", nil, fmt.Errorf("webhook %v: no clientConfig.service.path", hook["name"])
		}
		delete(hook, "clientConfig")
		rest, err := renderWebhook(nested[string](o, "kind"), hook)
		if err != nil {
			return "", nil, err
		}
		body.WriteString(`- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: ` + path + `
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
` + indent(rest))
	}
	return "webhook.yaml", []document{{
		apiVersion: nested[string](o, "apiVersion"),
		kind:       nested[string](o, "kind"),
		name:       `{{ include "kick.fullname" . | quote }}`,
		metadata:   `  {{- include "kick.webhookAnnotations" . | nindent 2 }}` + "\n",
		when:       ".Values.webhook.enabled",
		body:       body.String(),
	}}, nil
}

// These placeholders stand for values of the release. They are replaced after the rest is escaped.
const (
	namespacePlaceholder = "NAMESPACE"
	accountPlaceholder   = "ACCOUNT"
	// excludedPlaceholder is a line of its own, which stands for any number of them.
	excludedPlaceholder = "EXCLUDED"
)

// renderWebhook writes a webhook with the settings that markers cannot express: match conditions, namespaces, and the failure policy of the
// webhook for workloads.
func renderWebhook(kind string, hook object) (string, error) {
	name := nested[string](hook, "name")
	if conditions := registration.MatchConditions(name, accountPlaceholder); conditions != nil {
		hook["matchConditions"] = conditions
	}
	if name == registration.Guard {
		delete(hook, "failurePolicy")
	}
	text, err := withArgoRolloutRule(name, hook)
	if err != nil {
		return "", err
	}
	where, err := namespaces(kind, name, registration.NamespaceSelector(name, namespacePlaceholder, excludedPlaceholder))
	text += where
	if name == registration.Guard {
		text += "failurePolicy: {{ .Values.webhook.guard.failurePolicy }}\n"
	}
	return strings.NewReplacer(
		accountPlaceholder, `system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}`,
		namespacePlaceholder, `{{ include "kick.namespace" . | quote }}`,
		"    - "+excludedPlaceholder+"\n",
		"    {{- range .Values.webhook.guard.excludedNamespaces }}\n    - {{ . | quote }}\n    {{- end }}\n",
	).Replace(text), err
}

// withArgoRolloutRule writes a webhook. If the webhook checks workloads, a chart value adds the rule for Argo Rollouts.
func withArgoRolloutRule(name string, hook object) (string, error) {
	text, err := marshal(hook)
	rule := registration.ArgoRolloutRule(name)
	if err != nil || rule == nil {
		return text, err
	}
	const key = "rules:\n"
	rules, err := marshal(object{"rules": []any{rule}})
	conditionalRule := ifEnabled(integration.ArgoRollouts) + strings.TrimPrefix(rules, key) + "{{- end }}\n"
	return strings.Replace(text, "\n"+key, "\n"+key+conditionalRule, 1), err
}

// watchedOnly limits a webhook to the namespaces in watchNamespaces.
const watchedOnly = `  {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}` + "\n"

// namespaces writes which namespaces a webhook is called for, beside the values.
func namespaces(kind, name string, selector *metav1.LabelSelector) (string, error) {
	enforced := fmt.Sprintf(`  {{- with include "kick.enforcedTerms" (list . %q %q) }}{{ nindent 4 . }}{{ end }}`, kind, name)
	more := watchedOnly + enforced + "\n"
	if selector == nil {
		return "{{- if .Values.watchNamespaces }}\nnamespaceSelector:\n  matchExpressions:\n" + more + "{{- end }}\n", nil
	}
	if len(selector.MatchLabels) > 0 {
		return "", errors.New("a selector of namespaces by matchLabels: the chart only adds to matchExpressions")
	}
	text, err := marshal(object{"namespaceSelector": selector})
	return text + more, err
}
