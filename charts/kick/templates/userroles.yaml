{{- /* Roles for people. They leave out ledgers, which are internal to KICK. */ -}}
{{- define "kick.viewRules" -}}
- apiGroups: [kick.dev]
  resources: [kicknotifications, kickpolicies, kickrequests]
  verbs: [get, list, watch]
{{- end }}
{{- define "kick.editRules" -}}
- apiGroups: [kick.dev]
  resources: [kicknotifications, kickpolicies]
  verbs: [create, delete, deletecollection, patch, update]
{{- /* Without the webhook, a user who may write requests could ask for a restart in any name. */}}
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [{{ if .Values.webhook.enabled }}create, {{ end }}delete, deletecollection{{ if .Values.webhook.enabled }}, patch, update{{ end }}]
{{- /* The admin of a namespace may bind the restart role only with all its permissions. Kubernetes grants the others. */}}
{{ include "kick.otherToolsRules" . }}
{{- end }}
{{- define "kick.otherToolsRules" -}}
- apiGroups: [argoproj.io]
  resources: [rollouts]
  verbs: [get, list, watch]
{{- if (.Values.secretsStoreCSI).enabled }}
- apiGroups: [secrets-store.csi.x-k8s.io]
  resources: [secretproviderclasspodstatuses]
  verbs: [list, watch]
{{- end }}
{{- end }}
{{- define "kick.restartRules" -}}
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [get, list, watch{{ if .Values.webhook.enabled }}, create, patch{{ end }}]
- apiGroups: [kick.dev]
  resources: [kickpolicies]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [get, list, watch]
{{- /* Even without argoRollouts.enabled, a Rollout may run the template of a Deployment. */}}
{{ include "kick.otherToolsRules" . }}
{{- /* kubectl kick wait checks revisions and Pods. */}}
- apiGroups: [apps]
  resources: [controllerrevisions, replicasets]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch]
{{- /* A wait for a Secret looks for its other consumers too. */}}
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [list, watch]
{{- if not .Values.watchNamespaces }}
{{- /* Cluster policies select by the labels of the namespace. A RoleBinding grants only its own namespace. */}}
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
{{- end }}
{{- end }}
{{- define "kick.overrideRules" -}}
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [override]
{{- end }}
{{- if .Values.userRoles.create }}
{{- $joins := dict "view" (list "view" "edit" "admin") "edit" (list "edit" "admin") "restart" list "override" list }}
{{- range $role := list "view" "edit" "restart" "override" }}
{{- $rules := printf "kick.%sRules" $role }}
{{- if not $.Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kick.fullname" $ }}-{{ $role }}
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
    {{- range get $joins $role }}
    rbac.authorization.k8s.io/aggregate-to-{{ . }}: "true"
    {{- end }}
rules:
{{ include $rules $ }}
{{- end }}
{{- range $.Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "kick.fullname" $ }}-{{ $role }}
  namespace: {{ . | quote }}
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
rules:
{{- if eq $role "edit" }}{{/* No aggregation adds the permission to read. */}}
{{ include "kick.viewRules" $ }}
{{- end }}
{{ include $rules $ }}
{{- end }}
{{- end }}
{{- end }}
