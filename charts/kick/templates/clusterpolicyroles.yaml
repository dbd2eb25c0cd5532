{{- /* These roles join no built-in role: view, edit and admin are meant for namespaces, which must not lift a cluster policy. */ -}}
{{- if and .Values.userRoles.create (not .Values.watchNamespaces) }}
{{- range $role, $verbs := dict "view" "get, list, watch" "edit" "create, delete, deletecollection, get, list, patch, update, watch" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kick.fullname" $ }}-cluster-{{ $role }}
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
rules:
- apiGroups: [kick.dev]
  resources: [clusterkickpolicies]
  verbs: [{{ $verbs }}]
{{- if eq $role "view" }}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [kick]
  verbs: [get]
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kick.fullname" $ }}-cluster-override
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
rules:
- apiGroups: [kick.dev]
  resources: [clusterkickpolicies, kickrequests]
  verbs: [override]
{{- with include "kick.clusterPolicyReaders" . | fromYamlArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "kick.fullname" $ }}-cluster-view
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "kick.fullname" $ }}-cluster-view
subjects:
{{- range . }}
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ . | quote }}}
{{- end }}
{{- end }}
{{- end }}
