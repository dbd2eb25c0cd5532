{{- if include "kick.selfSigns" . }}
{{- range $kind := list "ClusterRole" "Role" }}
{{- with $ }}
---
# The manager makes the certificate of its webhooks, and has the API server trust it.
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ include "kick.certificateRoleName" . }}
  {{- if eq $kind "Role" }}
  namespace: {{ include "kick.namespace" . | quote }}
  {{- end }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
rules:
{{- if eq $kind "Role" }}
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [{{ include "kick.selfSignedSecretName" . | quote }}]
{{- else }}
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  resourceNames: [{{ include "kick.fullname" . | quote }}]
{{- end }}
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ include "kick.certificateRoleName" . }}
  {{- if eq $kind "Role" }}
  namespace: {{ include "kick.namespace" . | quote }}
  {{- end }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ include "kick.certificateRoleName" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
{{- end }}
{{- end }}
{{- end }}
