{{- /*
RBAC cannot limit a permission to some fields, or `create` to some names. These policies do, for KICK's service account.
The rules match every API version. That also turns off the type check, which would reject a loop over the fields of an object.
The defaults within matchConstraints are written out, so that a GitOps tool sees no drift.
KICK and its plugin recognize a denial by the name of the policy and the reason Forbidden.
*/ -}}
{{- if ne (include "kick.admissionPolicy" .) "None" }}
{{- $remedy := "exclude that account from the webhook, or set the chart value admissionPolicy=Warn" }}
{{- $own := list "kick.dev/displaced-stamps" "kick.dev/redirected-restart" "deprecated.daemonset.template.generation" }}
---
{{ include "kick.admissionPolicyHead" (list . "workloads") }}
    namespaceSelector: {}
    resourceRules:
    - {apiGroups: [apps], apiVersions: ["*"], operations: [UPDATE], resources: [daemonsets, deployments, statefulsets], scope: "*"}
    - {apiGroups: [argoproj.io], apiVersions: ["*"], operations: [UPDATE], resources: [rollouts], scope: "*"}
  variables:
  # The API server itself raises a DaemonSet's template generation, and ignores a value that a client writes.
  - name: writableNames
    expression: {{ concat $own (list "autopilot.gke.io/") (default list .Values.admissionPolicyAnnotations) | toJson | quote }}
  # These do not apply to an Argo Rollout, where a change of the Pod template starts a release.
  - name: writableTemplateNames
    expression: {{ prepend (default list .Values.admissionPolicyTemplateAnnotations) "kubectl.kubernetes.io/restartedAt" | toJson | quote }}
  - name: changedAroundSpec
    expression: |-
      {{- include "kick.changedFields" (list "" `["metadata", "spec"]`) | nindent 6 }} +
      {{- include "kick.changedFields" (list "metadata" `["annotations", "generation", "managedFields", "resourceVersion"]`) | nindent 6 }} +
      {{- include "kick.changedAnnotations" (list "metadata.annotations" "variables.writableNames") | nindent 6 }}
  - name: changedBesideRestartAt
    expression: |-
      {{- include "kick.changedFields" (list "spec" `["restartAt"]`) | nindent 6 }}
  - name: changedBesideRestartedAt
    expression: |-
      {{- include "kick.changedFields" (list "spec" `["template"]`) | nindent 6 }} +
      {{- include "kick.changedFields" (list "spec.template" `["metadata", "spec"]`) | nindent 6 }} +
      {{- include "kick.changedFields" (list "spec.template.spec" "[]") | nindent 6 }} +
      {{- include "kick.changedFields" (list "spec.template.metadata" `["annotations"]`) | nindent 6 }} +
      {{- include "kick.changedAnnotations" (list "spec.template.metadata.annotations" "variables.writableTemplateNames") | nindent 6 }}
  - name: changed
    expression: |-
      variables.changedAroundSpec +
      (request.resource.resource == "rollouts" ? variables.changedBesideRestartAt : variables.changedBesideRestartedAt)
  - name: changedBesideAnnotations
    expression: variables.changed.filter(field, !field.contains("metadata.annotations."))
  # It does not help to allow an annotation while another field changes too. Maps have no order, and min() names the same field on every try.
  - name: reportedField
    expression: |-
      size(variables.changedBesideAnnotations) > 0 ? variables.changedBesideAnnotations.min() : variables.changed.min()
  - name: remedy
    expression: |-
      size(variables.changedBesideAnnotations) > 0 ? {{ quote $remedy }} :
      "list the annotation or its prefix in the chart value " +
      (variables.reportedField.startsWith("spec.") ? "admissionPolicyTemplateAnnotations" : "admissionPolicyAnnotations") +
      (size(variables.changed) > 1 ? " (the write changes " + string(size(variables.changed)) + " such annotations)" : "")
  validations:
  - expression: size(variables.changed) == 0
    reason: Forbidden
    message: >-
      KICK's service account may only restart workloads, but this write changes another field.
      If a mutating webhook makes that change, an administrator can {{ $remedy }}.
    messageExpression: >-
      "KICK's service account may only restart workloads, but this write changes " + variables.reportedField +
      ". If a mutating webhook makes that change, an administrator can " + variables.remedy + "."
---
{{ include "kick.admissionPolicyHead" (list . "secrets") }}
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ include "kick.namespace" . | quote }}
    resourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [secrets], scope: "*"}
  validations:
  # Kubernetes would fill a Secret of another type with the token of any service account in the namespace.
  - expression: |-
      object.metadata.name in ["kick-fingerprint-key", {{ include "kick.selfSignedSecretName" . | quote }}] &&
      object.type in ["Opaque", "kubernetes.io/tls"]
    reason: Forbidden
    message: KICK's service account may only write the Secrets with its fingerprint key and its webhook certificate.
{{- if .Values.webhook.enabled }}
---
{{ include "kick.admissionPolicyHead" (list . "webhooks") }}
    namespaceSelector: {}
    resourceRules:
    - apiGroups: [admissionregistration.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
      resourceNames: [{{ include "kick.fullname" . | quote }}]
      scope: "*"
  variables:
  - name: webhooks
    expression: object.?webhooks.orValue([])
  - name: oldWebhooks
    expression: oldObject.?webhooks.orValue([])
  validations:
  - expression: |-
      size(
        {{- include "kick.changedFields" (list "" `["metadata", "webhooks"]`) | nindent 8 }} +
        {{- include "kick.changedFields" (list "metadata" `["generation", "managedFields", "resourceVersion"]`) | nindent 8 }}
      ) == 0 &&
      variables.webhooks.map(hook, hook.name) == variables.oldWebhooks.map(hook, hook.name) &&
      variables.webhooks.all(hook, variables.oldWebhooks.exists(old, old.name == hook.name && size(
        {{- include "kick.changedKeys" (list "hook" "old" `["clientConfig"]`) | nindent 8 }} +
        {{- include "kick.changedKeys" (list "hook.clientConfig" "old.clientConfig" `["caBundle"]`) | nindent 8 }}
      ) == 0))
    reason: Forbidden
    message: KICK's service account may only change the caBundle of its webhooks.
{{- end }}
{{- end }}
