{{- /* With watchNamespaces, KICK needs a Role in the namespace of each Argo CD control plane. */ -}}
{{- if .Values.watchNamespaces }}
{{- range $namespace := include "kick.argoCDNamespaces" . | fromYamlArray }}
{{- with $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "kick.gitOpsRoleName" . }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
rules:
{{- include "kick.gitOpsRules" . | nindent 0 }}
- apiGroups:
  - ""
  resourceNames:
  - argocd-cm
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "kick.gitOpsRoleName" . }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "kick.gitOpsRoleName" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
{{- end }}
{{- end }}
{{- end }}
