{{- $access := include "kick.metricsAccess" . }}
{{- $readers := default list .Values.metrics.readers }}
{{- $authorization := .Values.metrics.serviceMonitor.authorization }}
{{- if include "kick.createsMetricsToken" . }}
{{- $name := include "kick.metricsReaderName" . }}
{{- $readers = append $readers (dict "name" $name "namespace" (include "kick.namespace" .)) }}
{{- $authorization = dict "credentials" (dict "name" $name "key" "token") }}
---
# This account may read the metrics and nothing else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ $name }}
type: kubernetes.io/service-account-token
{{- end }}
{{- with $readers }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "kick.metricsServiceName" $ }}
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
rules:
- nonResourceURLs: [/metrics]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "kick.metricsServiceName" $ }}
  labels:
    {{- include "kick.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "kick.metricsServiceName" $ }}
subjects:
{{- range . }}
- kind: ServiceAccount
  name: {{ .name | quote }}
  namespace: {{ .namespace | quote }}
{{- end }}
{{- end }}
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kick.fullname" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- merge (include "kick.labels" . | fromYaml) .Values.metrics.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  namespaceSelector:
    matchNames:
    - {{ include "kick.namespace" . | quote }}
  selector:
    matchLabels:
      {{- include "kick.selectorLabels" . | nindent 6 }}
      {{ include "kick.metricsLabel" . }}
  endpoints:
  - port: metrics
    scheme: https
    {{- with .Values.metrics.serviceMonitor.interval }}
    interval: {{ . }}
    {{- end }}
    {{- if $authorization }}
    authorization:
      {{- toYaml $authorization | nindent 6 }}
    {{- else if eq $access "Authorized" }}
    bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
    {{- end }}
    tlsConfig:
      # Each replica makes a certificate of its own for this port, when it starts.
      insecureSkipVerify: true
{{- end }}
{{- if .Values.metrics.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kick.fullname" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- merge (include "kick.labels" . | fromYaml) .Values.metrics.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  groups:
  - name: {{ include "kick.fullname" . }}
    rules:
    {{- include "kick.alerts" . | nindent 4 }}
{{- end }}
{{- if .Values.metrics.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kick.fullname" . }}-dashboard
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- merge (include "kick.labels" . | fromYaml) .Values.metrics.dashboard.labels | toYaml | nindent 4 }}
  {{- with .Values.metrics.dashboard.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* The file has the default thresholds of the alerts, so that it can be imported without Helm. */}}
{{- $rule := .Values.metrics.prometheusRule }}
{{- $dashboard := .Files.Get "files/dashboard.json" }}
{{- $dashboard = regexReplaceAll `("orange",\s+"value": )259200` $dashboard (printf "${1}%d" (mul (int $rule.waitingHours) 3600)) }}
{{- $dashboard = regexReplaceAll `("green",\s+"value": )1209600` $dashboard (printf "${1}%d" (mul (int $rule.certificateDays) 86400)) }}
data:
  kick.json: |
    {{- $dashboard | nindent 4 }}
{{- end }}
