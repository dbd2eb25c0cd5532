{{/*
Every name of the release is defined here and nowhere else: the Certificate, its Secret, the
volume, the DNS names, the CA annotation and the webhook registration must agree.
*/}}

{{- define "kick.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/*
Prefix of all names: the release name, with the chart's name unless it is in there already. Made a
DNS label that starts with a letter, because Services demand that and releases may be named "1.2",
and short enough for the longest suffix below (13 characters).
*/}}
{{- define "kick.fullname" -}}
{{- $name := include "kick.name" . -}}
{{- $full := .Release.Name -}}
{{- if .Values.fullnameOverride -}}
{{- $full = .Values.fullnameOverride -}}
{{- else if not (contains $name .Release.Name) -}}
{{- $full = printf "%s-%s" .Release.Name $name -}}
{{- end -}}
{{- $full = $full | replace "." "-" -}}
{{- if not (regexMatch "^[a-z]" $full) -}}
{{- $full = printf "kick-%s" $full -}}
{{- end -}}
{{- $full | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- define "kick.namespace" -}}
{{- default .Release.Namespace .Values.namespaceOverride -}}
{{- end -}}

{{- define "kick.serviceAccountName" -}}
{{- default (include "kick.fullname" .) .Values.serviceAccount.name -}}
{{- end -}}

{{- define "kick.roleName" -}}
{{- include "kick.fullname" . }}-manager
{{- end -}}

{{- define "kick.gitOpsRoleName" -}}
{{- include "kick.fullname" . }}-gitops
{{- end -}}

{{- define "kick.metricsServiceName" -}}
{{- include "kick.fullname" . }}-metrics
{{- end -}}

{{- define "kick.metricsReaderName" -}}
{{- include "kick.fullname" . }}-scraper
{{- end -}}

{{/*
Distinguishes the metrics Service from the webhook Service.
*/}}
{{- define "kick.metricsLabel" -}}
app.kubernetes.io/component: metrics
{{- end -}}

{{- define "kick.webhookServiceName" -}}
{{- include "kick.fullname" . }}-webhook
{{- end -}}

{{- define "kick.webhookCertificateName" -}}
{{- include "kick.fullname" . }}-webhook
{{- end -}}

{{- define "kick.webhookSecretName" -}}
{{- default (printf "%s-webhook-cert" (include "kick.fullname" .)) .Values.webhook.existingSecret -}}
{{- end -}}

{{/*
The release's own CA: an issuer that signs only itself, the CA it signs, and the issuer of that CA.
*/}}
{{- define "kick.selfSignedIssuerName" -}}
{{- include "kick.fullname" . }}-selfsigned
{{- end -}}

{{- define "kick.caName" -}}
{{- include "kick.fullname" . }}-ca
{{- end -}}

{{/*
Not empty when cert-manager issues the webhook's certificate.
*/}}
{{- define "kick.usesCertManager" -}}
{{- if and .Values.webhook.enabled (not .Values.webhook.existingSecret) -}}
{{- $use := include "kick.certManagerUse" . -}}
{{- if or (eq $use "Always") (and (eq $use "Auto") (.Capabilities.APIVersions.Has "cert-manager.io/v1")) -}}
true
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
An upgrade with --reuse-values may lack the value.
*/}}
{{- define "kick.certManagerUse" -}}
{{- default "Auto" (.Values.certManager).use -}}
{{- end -}}

{{/*
Not empty when the manager makes the webhook's certificate.
*/}}
{{- define "kick.selfSigns" -}}
{{- if and .Values.webhook.enabled (not .Values.webhook.existingSecret) (not (include "kick.usesCertManager" .)) -}}
true
{{- end -}}
{{- end -}}

{{/*
Differs from cert-manager's Secret, because old and new Pods run side by side when the issuer changes.
*/}}
{{- define "kick.selfSignedSecretName" -}}
{{- include "kick.fullname" . }}-webhook-tls
{{- end -}}

{{- define "kick.certificateRoleName" -}}
{{- include "kick.fullname" . }}-certificate
{{- end -}}

{{/*
The first annotation keeps AKS from editing the registration. The second has cert-manager inject
its CA there. For an existing Secret, the chart writes the CA itself.
*/}}
{{- define "kick.webhookAnnotations" -}}
annotations:
  admissions.enforcer/disabled: "true"
  {{- if include "kick.usesCertManager" . }}
  cert-manager.io/inject-ca-from: {{ include "kick.namespace" . }}/{{ include "kick.webhookCertificateName" . }}
  {{- end }}
{{- end -}}

{{/*
The terms that AKS has already added to the namespaceSelector of a webhook. AKS owns the whole selector
then, and a server-side apply without them conflicts. Takes the context, the kind and the webhook's name.
*/}}
{{- define "kick.enforcedTerms" -}}
{{- $live := lookup "admissionregistration.k8s.io/v1" (index . 1) "" (include "kick.fullname" (first .)) -}}
{{- $enforced := false -}}
{{- range dig "metadata" "managedFields" list $live -}}
{{- $enforced = or $enforced (eq .manager "admissionsenforcer") -}}
{{- end -}}
{{- $terms := list -}}
{{- range $hook := ternary (dig "webhooks" list $live) list $enforced -}}
{{- range dig "namespaceSelector" "matchExpressions" list $hook -}}
{{- if and (eq $hook.name (last $)) (ne .key "kubernetes.io/metadata.name") -}}
{{- $terms = append $terms . -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $terms }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "kick.webhookCABundle" -}}
{{- with .Values.webhook.caBundle -}}
{{- if contains "-----BEGIN" . -}}
caBundle: {{ trim . | b64enc }}
{{- else -}}
caBundle: {{ regexReplaceAll "\\s" . "" }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
With watchNamespaces the API server calls the webhooks only for those namespaces and KICK's own.
KICK's own is included so that the webhook can warn about a policy there.
*/}}
{{- define "kick.watchedOnly" -}}
{{- if .Values.watchNamespaces -}}
- key: kubernetes.io/metadata.name
  operator: In
  values:
  {{- append .Values.watchNamespaces (include "kick.namespace" .) | toYaml | nindent 2 }}
{{- end -}}
{{- end -}}

{{/*
A list of the namespaces of Argo CD's control planes.
*/}}
{{- define "kick.argoCDNamespaces" -}}
{{- default (ternary (list "argocd") list (empty .Values.watchNamespaces)) .Values.gitOps.argoCDNamespaces | toYaml -}}
{{- end -}}

{{/*
Who may read the metrics: Authorized, Anyone or None.
*/}}
{{- define "kick.metricsAccess" -}}
{{- default (ternary "Authorized" "None" (empty .Values.watchNamespaces)) .Values.metrics.access -}}
{{- end -}}

{{- define "kick.webhookCertDir" -}}
/etc/kick/webhook-certs
{{- end -}}

{{- define "kick.chart" -}}
{{- printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "kick.selectorLabels" -}}
app.kubernetes.io/name: {{ include "kick.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "kick.labels" -}}
{{- $own := dict
  "helm.sh/chart" (include "kick.chart" .)
  "app.kubernetes.io/version" .Chart.AppVersion
  "app.kubernetes.io/managed-by" .Release.Service
-}}
{{- merge $own (include "kick.selectorLabels" . | fromYaml) (default dict .Values.commonLabels) | toYaml -}}
{{- end -}}

{{- define "kick.podLabels" -}}
{{- merge dict (include "kick.selectorLabels" . | fromYaml) (default dict .Values.podLabels) (default dict .Values.commonLabels) | toYaml -}}
{{- end -}}

{{/*
As in Docker, the first part of a repository is a registry if it has a dot or a port, or is localhost.
*/}}
{{- define "kick.imageRepository" -}}
{{- $registry := .Values.image.registry | default (.Values.global).imageRegistry | default "" | toString | trimSuffix "/" -}}
{{- if not $registry -}}
{{- .Values.image.repository -}}
{{- else if not (regexMatch "^[A-Za-z0-9.-]+(:[0-9]+)?(/[a-z0-9._-]+)*$" $registry) -}}
{{- $value := ternary "global.imageRegistry" "image.registry" (empty .Values.image.registry) -}}
{{- fail (printf "%s: %q is not a valid registry: write a host with an optional port and path, such as mirror.example.com/ghcr." $value $registry) -}}
{{- else -}}
{{- $path := trimPrefix (print $registry "/") .Values.image.repository -}}
{{- $registry }}/{{ regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $path "" -}}
{{- end -}}
{{- end -}}

{{/*
A list of the pull secrets. Parent charts write theirs as names or as {name: …}.
*/}}
{{- define "kick.imagePullSecrets" -}}
{{- $secrets := default list .Values.imagePullSecrets -}}
{{- $global := (.Values.global).imagePullSecrets -}}
{{- range ternary $global (list $global) (kindIs "slice" $global) -}}
{{- if and (kindIs "map" .) .name -}}
{{- $secrets = append $secrets (pick . "name") -}}
{{- else if and (kindIs "string" .) . -}}
{{- $secrets = append $secrets (dict "name" .) -}}
{{- end -}}
{{- end -}}
{{- uniq $secrets | toYaml -}}
{{- end -}}

{{- define "kick.image" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" (include "kick.imageRepository" .) .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" (include "kick.imageRepository" .) (default .Chart.AppVersion .Values.image.tag) -}}
{{- end -}}
{{- end -}}

{{/*
The chart's own variables, except those that extraEnv sets. Server-side apply refuses duplicate names.
*/}}
{{- define "kick.ownEnv" -}}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: SERVICE_ACCOUNT_NAME
  valueFrom:
    fieldRef:
      fieldPath: spec.serviceAccountName
{{- if .Values.tracing.endpoint }}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{- end }}
- name: CONTAINER_MEMORY_LIMIT
  valueFrom:
    resourceFieldRef:
      resource: limits.memory
      divisor: "1"
{{- end -}}

{{/*
Refuses conflicting values before anything is installed.
*/}}
{{- define "kick.validate" -}}
{{- $memory := dig "limits" "memory" "" (default dict .Values.resources) | toString -}}
{{- if hasSuffix "m" $memory -}}
{{- fail (printf "resources.limits.memory: %q is in thousandths of a byte: write a value such as 512Mi." $memory) -}}
{{- end -}}
{{- if and (gt (int .Values.replicas) 1) (not .Values.leaderElection.enabled) -}}
{{- fail (printf "replicas: %d needs leaderElection.enabled: true, because two managers without a leader would restart workloads twice." (int .Values.replicas)) -}}
{{- end -}}
{{- if and (include "kick.selfSigns" .) (.Values.certManager).issuerRef -}}
{{- if eq (include "kick.certManagerUse" .) "Never" -}}
{{- fail "certManager.issuerRef needs cert-manager, but certManager.use is Never: remove one of the two values." -}}
{{- end -}}
{{- fail "certManager.issuerRef needs cert-manager, but this cluster does not serve cert-manager.io/v1: install cert-manager or leave the issuer out (to render offline, set certManager.use: Always)." -}}
{{- end -}}
{{- if and (include "kick.selfSigns" .) .Values.watchNamespaces (eq (include "kick.certManagerUse" .) "Auto") -}}
{{- fail "watchNamespaces grants no cluster-wide permission, but without cert-manager KICK needs permission to update its webhook configurations: grant it with certManager.use: Never, install cert-manager, or set webhook.existingSecret." -}}
{{- end -}}
{{- if and .Values.webhook.existingSecret (not .Values.webhook.caBundle) -}}
{{- fail "webhook.existingSecret needs webhook.caBundle, the CA that issued its certificate, because otherwise the API server does not trust the webhooks: add --set-file webhook.caBundle=ca.crt." -}}
{{- end -}}
{{- if and .Values.webhook.caBundle (not .Values.webhook.existingSecret) -}}
{{- fail "webhook.caBundle is the CA of webhook.existingSecret, which is empty: set both or neither." -}}
{{- end -}}
{{- if and .Values.watchNamespaces (eq (include "kick.metricsAccess" .) "Authorized") -}}
{{- fail "metrics.access: Authorized needs cluster-wide permissions to check each caller, which KICK does not get with watchNamespaces: set Anyone (with networkPolicy.metricsFrom) or None." -}}
{{- end -}}
{{- if and .Values.metrics.readers (ne (include "kick.metricsAccess" .) "Authorized") -}}
{{- fail (printf "metrics.readers applies only with metrics.access: Authorized, but access is %s: remove it, or change metrics.access." (include "kick.metricsAccess" .)) -}}
{{- end -}}
{{- if and .Values.metrics.serviceMonitor.authorization (ne (include "kick.metricsAccess" .) "Authorized") -}}
{{- fail (printf "metrics.serviceMonitor.authorization applies only with metrics.access: Authorized, but access is %s: remove it, or change metrics.access." (include "kick.metricsAccess" .)) -}}
{{- end -}}
{{- if and .Values.metrics.serviceMonitor.enabled (eq (include "kick.metricsAccess" .) "None") -}}
{{- fail "metrics.serviceMonitor.enabled needs the metrics endpoint, but metrics.access is None: set metrics.access to Authorized or Anyone." -}}
{{- end -}}
{{- if and .Values.metrics.prometheusRule.enabled (eq (include "kick.metricsAccess" .) "None") -}}
{{- fail "metrics.prometheusRule.enabled needs the metrics endpoint, but metrics.access is None, so the alert KickNoLeader would always fire: set metrics.access to Authorized or Anyone." -}}
{{- end -}}
{{- $ports := list (list "health.port" .Values.health.port) -}}
{{- if ne (include "kick.metricsAccess" .) "None" -}}
{{- $ports = prepend $ports (list "metrics.port" .Values.metrics.port) -}}
{{- end -}}
{{- if .Values.webhook.enabled -}}
{{- $ports = prepend $ports (list "webhook.port" (include "kick.webhookPort" .)) -}}
{{- end -}}
{{- $taken := dict -}}
{{- range $ports -}}
{{- $port := last . | int | toString -}}
{{- if hasKey $taken $port -}}
{{- fail (printf "%s and %s are both %s: choose a different port for each." (get $taken $port) (first .) $port) -}}
{{- end -}}
{{- if and $.Values.hostNetwork (has $port (list "10248" "10250")) -}}
{{- fail (printf "%s: %s is a port of the kubelet, and hostNetwork is true: choose a port that is free on the nodes." (first .) $port) -}}
{{- end -}}
{{- $_ := set $taken $port (first .) -}}
{{- end -}}
{{- if has (include "kick.namespace" .) .Values.watchNamespaces -}}
{{- fail (printf "watchNamespaces names %q, which is KICK's own namespace: KICK never manages it, so remove it from the list." (include "kick.namespace" .)) -}}
{{- end -}}
{{- end -}}
