{{- /* Generated from config/ by "make chart"; DO NOT EDIT. */ -}}
{{- define "kick.gitOpsRules" -}}
- apiGroups:
  - argoproj.io
  resources:
  - applications
  - appprojects
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - helm.toolkit.fluxcd.io
  resources:
  - helmreleases
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kustomize.toolkit.fluxcd.io
  resources:
  - kustomizations
  verbs:
  - get
  - list
  - watch
{{- end }}
{{- define "kick.watchedRules" -}}
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  - replicasets
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  - statefulsets
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - authorization.k8s.io
  resources:
  - localsubjectaccessreviews
  verbs:
  - create
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - kick.dev
  resources:
  - kicknotifications
  - kickpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kick.dev
  resources:
  - kicknotifications/status
  - kickpolicies/status
  verbs:
  - patch
- apiGroups:
  - kick.dev
  resources:
  - kickrequests
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - kick.dev
  resources:
  - kickrequests/status
  verbs:
  - update
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
  - watch
{{- if include "kick.followsSecrets" . }}
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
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
  - ""
  resources:
  - namespaces
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - {{ include "kick.fullname" . | quote }}
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
- apiGroups:
  - kick.dev
  resources:
  - clusterkickpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kick.dev
  resources:
  - clusterkickpolicies/status
  verbs:
  - patch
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
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
{{- end }}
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
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
{{- end }}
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
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
  - get
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - get
  - patch
  - update
- apiGroups:
  - kick.dev
  resources:
  - kickledgers
  verbs:
  - create
  - delete
  - get
  - list
  - update
  - watch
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
subjects:
- kind: ServiceAccount
  name: {{ include "kick.serviceAccountName" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
