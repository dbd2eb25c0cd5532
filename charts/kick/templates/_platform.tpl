{{/*
The defaults that depend on the platform. An upgrade with --reuse-values may lack any of the values that this file reads.
*/}}

{{/*
OpenShift, GKE or Kubernetes. Argo CD may pass the version without its suffix, so an API group of GKE counts too.
*/}}
{{- define "kick.platform" -}}
{{- if ne (default "Auto" .Values.platform) "Auto" -}}
{{- .Values.platform -}}
{{- else if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
OpenShift
{{- else if or (contains "-gke" .Capabilities.KubeVersion.Version) (.Capabilities.APIVersions.Has "networking.gke.io/v1") -}}
GKE
{{- else -}}
Kubernetes
{{- end -}}
{{- end -}}

{{/*
A list of the groups that may read ClusterKickPolicies.
*/}}
{{- define "kick.clusterPolicyReaders" -}}
{{- $groups := default list .Values.userRoles.clusterPolicyReaders -}}
{{- if kindIs "string" $groups -}}
{{- $groups = ternary list (list "system:authenticated") (eq (include "kick.platform" .) "GKE") -}}
{{- end -}}
{{- toYaml $groups -}}
{{- end -}}

{{/*
On the network of a node, 10250 is the kubelet's port.
*/}}
{{- define "kick.webhookPort" -}}
{{- if ne (default "Auto" .Values.webhook.port | toString) "Auto" -}}
{{- int .Values.webhook.port -}}
{{- else if and (eq (include "kick.platform" .) "GKE") (not .Values.hostNetwork) -}}
10250
{{- else -}}
9443
{{- end -}}
{{- end -}}

{{/*
Not empty when the chart creates a token for Prometheus. OpenShift's Prometheus ignores a ServiceMonitor that names a file.
*/}}
{{- define "kick.createsMetricsToken" -}}
{{- $needed := and .Values.metrics.serviceMonitor.enabled (eq (include "kick.metricsAccess" .) "Authorized") -}}
{{- if and $needed (not .Values.metrics.serviceMonitor.authorization) (eq (include "kick.platform" .) "OpenShift") -}}
true
{{- end -}}
{{- end -}}

{{/*
Not empty when --reuse-values has brought the values of a chart without security contexts. A missing key of a context then means
its default, and not that the user has removed it. Two values are checked, because the user may set one in the same upgrade.
*/}}
{{- define "kick.lacksSecurityDefaults" -}}
{{- if not (and (hasKey .Values "platform") (hasKey .Values "hostNetwork")) -}}
true
{{- end -}}
{{- end -}}

{{- define "kick.podSecurityContext" -}}
{{- $context := deepCopy (default dict .Values.podSecurityContext) -}}
{{- if include "kick.lacksSecurityDefaults" . -}}
{{- $defaults := "{runAsNonRoot: true, runAsUser: Auto, runAsGroup: Auto, fsGroup: Auto, seccompProfile: {type: RuntimeDefault}}" -}}
{{- $context = mergeOverwrite (fromYaml $defaults) $context -}}
{{- end -}}
{{- range $key := list "runAsUser" "runAsGroup" "fsGroup" -}}
{{- $id := index $context $key -}}
{{- $assigned := and (kindIs "string" $id) (eq (include "kick.platform" $) "OpenShift") -}}
{{- if or $assigned (kindIs "invalid" $id) -}}
{{- $_ := unset $context $key -}}
{{- else if kindIs "string" $id -}}
{{- $_ := set $context $key 65532 -}}
{{- end -}}
{{- end -}}
{{- toYaml $context -}}
{{- end -}}

{{- define "kick.securityContext" -}}
{{- $context := default dict .Values.securityContext -}}
{{- if include "kick.lacksSecurityDefaults" . -}}
{{- $defaults := "{allowPrivilegeEscalation: false, privileged: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}" -}}
{{- $context = mergeOverwrite (fromYaml $defaults) $context -}}
{{- end -}}
{{- toYaml $context -}}
{{- end -}}

{{/*
Refuses values with which no Pod would start.
*/}}
{{- define "kick.validatePod" -}}
{{- $context := mergeOverwrite (include "kick.podSecurityContext" . | fromYaml) (include "kick.securityContext" . | fromYaml) -}}
{{- if and $context.runAsNonRoot (eq (toString $context.runAsUser) "0") -}}
{{- fail "runAsUser: 0 in podSecurityContext or securityContext contradicts runAsNonRoot: true: choose a non-zero user ID; KICK works with any ID." -}}
{{- end -}}
{{- if and (eq (toString .Values.dnsPolicy) "None") (not (.Values.dnsConfig).nameservers) -}}
{{- fail "dnsPolicy: None needs dnsConfig.nameservers: list a name server, or leave dnsPolicy out." -}}
{{- end -}}
{{- if and .Values.hostNetwork (eq (toString .Values.hostUsers) "false") -}}
{{- fail "hostNetwork: true needs hostUsers: true, because a Pod in a user namespace cannot use the network of its node." -}}
{{- end -}}
{{- end -}}
