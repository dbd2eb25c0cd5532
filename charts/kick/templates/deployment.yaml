{{- include "kick.validate" . -}}
{{- include "kick.validatePod" . -}}
{{- $podSecurityContext := include "kick.podSecurityContext" . | fromYaml -}}
{{- $selfSigns := include "kick.selfSigns" . -}}
{{- $mountsCertificate := and .Values.webhook.enabled (not $selfSigns) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "kick.fullname" . | quote }}
  namespace: {{ include "kick.namespace" . | quote }}
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  {{- with .Values.deploymentAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ int .Values.replicas }}
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      {{- include "kick.selectorLabels" . | nindent 6 }}
  strategy:
    {{- if and .Values.leaderElection.enabled .Values.hostNetwork }}
    # The scheduler keeps Pods with the same host ports apart, so a further Pod might find no node.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
    {{- else if .Values.leaderElection.enabled }}
    # A new Pod is ready before an old one goes, so that some replica can answer admission.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    {{- else }}
    # Two managers without a leader would restart workloads twice, also during an upgrade.
    type: Recreate
    {{- end }}
  template:
    metadata:
      labels:
        {{- include "kick.podLabels" . | nindent 8 }}
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "manager") (default dict .Values.podAnnotations) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "kick.serviceAccountName" . | quote }}
      automountServiceAccountToken: true
      {{- with include "kick.imagePullSecrets" . | fromYamlArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- with .Values.runtimeClassName }}
      runtimeClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.schedulerName }}
      schedulerName: {{ . | quote }}
      {{- end }}
      {{- if eq (toString .Values.hostUsers) "false" }}
      hostUsers: false
      {{- end }}
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: {{ default "ClusterFirstWithHostNet" .Values.dnsPolicy }}
      {{- else if .Values.dnsPolicy }}
      dnsPolicy: {{ .Values.dnsPolicy }}
      {{- end }}
      {{- with .Values.dnsConfig }}
      dnsConfig:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- toYaml $podSecurityContext | nindent 8 }}
      containers:
      - name: manager
        image: {{ include "kick.image" . | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        {{- with .Values.watchNamespaces }}
        - --watch-namespaces={{ join "," . }}
        {{- end }}
        {{- if not (include "kick.followsSecrets" .) }}
        - --follow-secrets=false
        {{- end }}
        - --leader-elect={{ .Values.leaderElection.enabled }}
        - --replicas={{ int .Values.replicas }}
        {{- with .Values.requestTTL }}
        - --request-ttl={{ . }}
        {{- end }}
        {{- with .Values.historyTTL }}
        - --history-ttl={{ . }}
        {{- end }}
        {{- with .Values.workers }}
        - --workers={{ int . }}
        {{- end }}
        - --max-concurrent-restarts={{ int .Values.maxConcurrentRestarts }}
        - --argocd-namespaces={{ join "," (include "kick.argoCDNamespaces" . | fromYamlArray) }}
        {{- with .Values.gitOps.argoCDLocalDestinations }}
        - --argocd-local-destinations={{ join "," . }}
        {{- end }}
        {{- with .Values.clusterName }}
        - {{ printf "--cluster-name=%s" (toString .) | quote }}
        {{- end }}
        {{- with .Values.notifications.allowedHosts }}
        - --notification-hosts={{ join "," . }}
        {{- end }}
        {{- with .Values.notifications.allowedSecrets }}
        - --notification-secrets={{ join "," . }}
        {{- end }}
        {{- with .Values.tracing.endpoint }}
        - --otlp-traces-endpoint={{ . }}
        {{- end }}
        - --kube-api-qps={{ .Values.kubeAPI.qps }}
        {{- with .Values.kubeAPI.burst }}
        - --kube-api-burst={{ int . }}
        {{- end }}
        {{- if eq (include "kick.metricsAccess" .) "None" }}
        - --metrics-bind-address=0
        {{- else }}
        - --metrics-bind-address=:{{ int .Values.metrics.port }}
        - --metrics-auth={{ eq (include "kick.metricsAccess" .) "Authorized" }}
        {{- end }}
        - --health-probe-bind-address=:{{ int .Values.health.port }}
        - --webhook={{ .Values.webhook.enabled }}
        {{- if .Values.webhook.enabled }}
        - --webhook-port={{ include "kick.webhookPort" . }}
        {{- if $selfSigns }}
        - --webhook-cert-secret={{ include "kick.selfSignedSecretName" . }}
        - --webhook-service={{ include "kick.webhookServiceName" . }}
        {{- else }}
        - --webhook-cert-dir={{ include "kick.webhookCertDir" . }}
        {{- end }}
        {{- with .Values.webhook.guard.exemptUsers }}
        - {{ printf "--guard-exempt-users=%s" (join "," .) | quote }}
        {{- end }}
        {{- with .Values.webhook.guard.exemptGroups }}
        - {{ printf "--guard-exempt-groups=%s" (join "," .) | quote }}
        {{- end }}
        {{- if or $selfSigns (not .Values.watchNamespaces) }}
        - --webhook-configuration={{ include "kick.fullname" . }}
        {{- end }}
        {{- end }}
        - --zap-log-level={{ .Values.logging.level }}
        {{- with .Values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        env:
        {{- $given := list }}
        {{- range .Values.extraEnv }}
        {{- $given = append $given .name }}
        {{- end }}
        {{- range include "kick.ownEnv" . | fromYamlArray }}
        {{- if not (has .name $given) }}
        {{- list . | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        {{- if .Values.webhook.enabled }}
        - name: webhook
          containerPort: {{ include "kick.webhookPort" . }}
          protocol: TCP
        {{- end }}
        {{- if ne (include "kick.metricsAccess" .) "None" }}
        - name: metrics
          containerPort: {{ int .Values.metrics.port }}
          protocol: TCP
        {{- end }}
        - name: health
          containerPort: {{ int .Values.health.port }}
          protocol: TCP
        {{- if and .Values.webhook.enabled (gt (int .Values.terminationGracePeriodSeconds) 10) }}
        # The API server still calls the webhooks of a terminating Pod until it has seen the change of the endpoints.
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        {{- end }}
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          initialDelaySeconds: 10
          periodSeconds: 20
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
          timeoutSeconds: 5
        {{- with deepCopy (default dict .Values.resources) }}
        {{- /* The default request must not exceed a small limit, or the API server refuses the Deployment. */}}
        {{- $limit := dig "limits" "memory" "" . | toString }}
        {{- if and (eq (dig "requests" "memory" "" . | toString) "96Mi") (regexMatch "^(([1-8][0-9]|9[0-5])Mi|([1-9][0-9]|100)M)$" $limit) }}
        {{- $_ := set .requests "memory" $limit }}
        {{- end }}
        resources:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        securityContext:
          {{- include "kick.securityContext" . | nindent 10 }}
        {{- if or $mountsCertificate .Values.extraVolumeMounts }}
        volumeMounts:
        {{- if $mountsCertificate }}
        - name: webhook-certs
          mountPath: {{ include "kick.webhookCertDir" . }}
          readOnly: true
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- end }}
      {{- if or $mountsCertificate .Values.extraVolumes }}
      volumes:
      {{- if $mountsCertificate }}
      - name: webhook-certs
        secret:
          secretName: {{ include "kick.webhookSecretName" . | quote }}
          {{- /* Without an fsGroup the files belong to root, and the manager could not read them with mode 0440. */}}
          defaultMode: {{ ternary "0440" "0444" (hasKey $podSecurityContext "fsGroup") }}
      {{- end }}
      {{- with .Values.extraVolumes }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
      {{- with .Values.topologySpreadConstraints }}
      {{- toYaml . | nindent 6 }}
      {{- else }}
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            {{- include "kick.selectorLabels" . | nindent 12 }}
        # Counted per ReplicaSet: the Pods that an upgrade is about to remove do not matter.
        matchLabelKeys:
        - pod-template-hash
      {{- end }}
      nodeSelector:
        {{- merge (dict) (default dict .Values.nodeSelector) (dict "kubernetes.io/os" "linux") | toYaml | nindent 8 }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
