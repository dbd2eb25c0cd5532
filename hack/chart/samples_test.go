package main

// The output of controller-gen, cut down to one file of each kind.
const (
	sampleCRD = `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.0.0
  name: things.kick.dev
spec:
  names: {kind: Thing, plural: things}
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        description: 'the template {{ .Name }} of a thing'
        maximum: 9223372036854775807
`
	sampleRoles = `---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-manager
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
- apiGroups: [authorization.k8s.io]
  resources: [localsubjectaccessreviews, subjectaccessreviews]
  verbs: [create]
- apiGroups: [argoproj.io]
  resources: [applications]
  verbs: [list]
- apiGroups: [admissionregistration.k8s.io]
  resourceNames: [kick]
  resources: [validatingwebhookconfigurations]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kick-manager
  namespace: kick-system
rules:
- apiGroups: [kick.dev]
  resources: [kickledgers]
  verbs: [create]
`
	sampleWebhooks = `---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: validating-webhook-configuration
webhooks:
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: webhook-service, namespace: system, path: /validate}
  failurePolicy: Fail
  name: other.kick.dev
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: webhook-service, namespace: system, path: /guard}
  failurePolicy: Fail
  name: guard.kick.dev
`
)

const wantCRD = header + `{{- if .Values.crds.enabled }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: things.kick.dev
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  annotations:
    controller-gen.kubebuilder.io/version: v0.0.0
    helm.sh/resource-policy: keep
spec:
  names:
    kind: Thing
    plural: things
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        description: the template {{ "{{" }} .Name }} of a thing
        maximum: 9223372036854775807
{{- end }}
`

const wantRBAC = header + `{{- define "kick.gitOpsRules" -}}
- apiGroups:
  - argoproj.io
  resources:
  - applications
  verbs:
  - list
{{- end }}
{{- define "kick.watchedRules" -}}
- apiGroups:
  - authorization.k8s.io
  resources:
  - localsubjectaccessreviews
  verbs:
  - create
{{- if include "kick.followsSecrets" . }}
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
{{- end }}
{{- if (.Values.argoRollouts).enabled }}
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  verbs:
  - patch
- apiGroups:
  - apps
  resources:
  - replicasets
  verbs:
  - watch
{{- end }}
{{- if (.Values.secretsStoreCSI).enabled }}
- apiGroups:
  - secrets-store.csi.x-k8s.io
  resources:
  - secretproviderclasspodstatuses
  verbs:
  - get
  - list
  - watch
{{- end }}
{{- include "kick.gitOpsRules" . | nindent 0 }}
{{- end }}
{{- if not .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kick.roleName" . }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
rules:
{{- include "kick.watchedRules" . | nindent 0 }}
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - {{ include "kick.fullname" . | quote }}
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
{{- end }}
{{- if not .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "kick.roleName" . }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "kick.roleName" . }}
` + wantSubjects + `{{- end }}
{{- range $each := .Values.watchNamespaces }}
{{- with $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "kick.roleName" . }}
  namespace: {{ $each | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
rules:
{{- include "kick.watchedRules" . | nindent 0 }}
{{- end }}
{{- end }}
{{- range $each := .Values.watchNamespaces }}
{{- with $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "kick.roleName" . }}
  namespace: {{ $each | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "kick.roleName" . }}
` + wantSubjects + `{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "kick.roleName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
rules:
{{- if .Values.watchNamespaces }}
{{- include "kick.watchedRules" . | nindent 0 }}
{{- end }}
- apiGroups:
  - kick.dev
  resources:
  - kickledgers
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "kick.roleName" . }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "kick.roleName" . }}
` + wantSubjects

const wantSubjects = `subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
`

const wantWebhook = header + `{{- if .Values.webhook.enabled }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ include "kick.fullname" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  {{- include "kick.webhookAnnotations" . | nindent 2 }}
webhooks:
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /validate
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  name: other.kick.dev
  {{- if .Values.watchNamespaces }}
  namespaceSelector:
    matchExpressions:
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "other.kick.dev") }}{{ nindent 4 . }}{{ end }}
  {{- end }}
- clientConfig:
    service:
      name: {{ include "kick.webhookServiceName" . }}
      namespace: {{ include "kick.namespace" . | quote }}
      path: /guard
      port: 443
    {{- with include "kick.webhookCABundle" . }}{{ nindent 4 . }}{{ end }}
  admissionReviewVersions:
  - v1
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:{{ include "kick.namespace" . }}:{{ include "kick.serviceAccountName" . }}"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && (!oldObject.?spec.?restartAt.hasValue() || object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) != int(timestamp(oldObject.?spec.?restartAt.value()))))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      || ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].hasValue() && object.?spec.?template.?metadata.?annotations[?key]
      != oldObject.?spec.?template.?metadata.?annotations[?key]) && object.?spec.?template.?spec
      == oldObject.?spec.?template.?spec)'
    name: restart-written
  - expression: '!(object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && oldObject.?spec.?restartAt.hasValue() && object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) < int(timestamp(oldObject.?spec.?restartAt.value())))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      < oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      || !(object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"])
      && ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?key].orValue("") < oldObject.?spec.?template.?metadata.?annotations[?key].orValue(""))))'
    name: no-rollback
  name: guard.kick.dev
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - {{ include "kick.namespace" . | quote }}
      {{- range .Values.webhook.guard.excludedNamespaces }}
      - {{ . | quote }}
      {{- end }}
    {{- with include "kick.watchedOnly" . }}{{ nindent 4 . }}{{ end }}
    {{- with include "kick.enforcedTerms" (list . "ValidatingWebhookConfiguration" "guard.kick.dev") }}{{ nindent 4 . }}{{ end }}
  failurePolicy: {{ .Values.webhook.guard.failurePolicy }}
{{- end }}
`
