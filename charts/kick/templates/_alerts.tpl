{{/*
docs/operations.md has a runbook for each alert. Every replica reports the same gauges, so the rules do not sum them.
The rules group by KICK's namespace, because a cluster may have two releases.
A failed scrape ends a series at once, which would reset "for", so the rules read gauges over three minutes. Keep "for" longer than the range.
A count under "for" takes the last value, because the maximum would join separate moments. An age restarts under a new leader, so it takes the maximum.
KickWorkloadDown takes the median: a new replica can miss a crash loop for one scrape, and so can any replica if the Pod lasts over a minute.
A replica counts as the leader once its process has run for two minutes, because a replica in a crash loop can lead for a moment.
"make chart" removes the namespace from the selector of KickNoLeader, so that files/alerts.yaml works wherever KICK is installed.
*/}}
{{- define "kick.alerts" -}}
{{- $runbook := "https://github.com/kick-dev/kick/blob/main/docs/operations.md#" -}}
{{- $team := "{{ $labels.workload_namespace }}" -}}
- alert: KickNoLeader
  expr: absent(kick_leader{namespace={{ include "kick.namespace" . | quote }}} == 1 unless time() - process_start_time_seconds < 120)
  for: 5m
  labels:
    severity: critical
    namespace: {{ include "kick.namespace" . | quote }}
  annotations:
    summary: KICK has no leader, so no workload is restarted.
    description: Check KICK's Pods and their logs, and that Prometheus can scrape them. No change is lost, because the next leader catches up.
    runbook_url: {{ $runbook }}kicknoleader
- alert: KickWebhookCertificateExpires
  expr: min by (namespace) (last_over_time(kick_webhook_certificate_expiry_timestamp_seconds[3m])) - time() < {{ mul (int .Values.metrics.prometheusRule.certificateDays) 86400 }}
  for: 10m
  labels:
    severity: critical
  annotations:
    summary: "The certificate of KICK's webhooks expires in {{ `{{ $value | humanizeDuration }}` }}."
    description: After it expires, the API server refuses new policies, and the chart value webhook.guard.failurePolicy decides whether kubectl rollout restart works. Run kubectl kick doctor.
    runbook_url: {{ $runbook }}kickwebhookcertificateexpires
- alert: KickLedgerWriteErrors
  expr: sum by (namespace) (increase(kick_ledger_write_errors_total[5m])) > 0
  for: 10m
  labels:
    severity: critical
  annotations:
    summary: KICK cannot write its ledger (the KickLedger objects that record changes to Secrets and ConfigMaps).
    description: Restarts wait until KICK can record their changes. The manager's log names the error.
    runbook_url: {{ $runbook }}kickledgerwriteerrors
- alert: KickCannotProcessChanges
  expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_oldest_unprocessed_seconds[3m])) > 60
  for: 4m
  labels:
    severity: warning
  annotations:
    summary: "KICK has not been able to process a change, or to finish other work, for {{ `{{ $value | humanizeDuration }}` }}."
    description: Workloads are not restarted meanwhile, or restarts are not checked. kubectl kick doctor shows the error.
    runbook_url: {{ $runbook }}kickcannotprocesschanges
- alert: KickMemoryNearLimit
  expr: last_over_time(go_gc_heap_live_bytes[3m]) > 0.75 * last_over_time(go_gc_gomemlimit_bytes[3m]) and on (job, instance) last_over_time(kick_build_info[3m])
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: "A replica of KICK holds {{ `{{ $value | humanize1024 }}` }}B of data, which leaves little room under its memory limit."
    description: Double the chart value resources.limits.memory.
    runbook_url: {{ $runbook }}kickmemorynearlimit
{{- $pods := printf "namespace=%q, pod=~\"%s-.*\", container=\"manager\"" (include "kick.namespace" .) (include "kick.fullname" . | trunc 57) }}
- alert: KickOutOfMemory
  expr: last_over_time(kube_pod_container_status_last_terminated_reason{ {{- $pods }}, reason="OOMKilled"}[3m]) == 1 and on (namespace, pod) increase(kube_pod_container_status_restarts_total{ {{- $pods -}} }[30m]) > 0
  labels:
    severity: critical
  annotations:
    summary: A replica of KICK was killed because it ran out of memory.
    description: Double the chart value resources.limits.memory.
    runbook_url: {{ $runbook }}kickoutofmemory
- alert: KickNewPodsCrash
  expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_restarts_crashing[3m])) > 0
  labels:
    severity: warning
    {{- include "kick.teamRoute" . }}
  annotations:
    summary: "New Pods are crashing after a restart by KICK (workloads affected: {{ `{{ $value }}` }})."
    description: The new value of a Secret or ConfigMap may be wrong. kubectl get kickrequests -n {{ $team }} shows the workloads.
    runbook_url: {{ $runbook }}kicknewpodscrash
- alert: KickRestartFailed
  expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_requests{phase="Failed"}[3m])) > 0
  labels:
    severity: warning
    {{- include "kick.teamRoute" . }}
  annotations:
    summary: "A restart by KICK has failed (workloads affected: {{ `{{ $value }}` }})."
    description: New Pods did not become ready, or the restart was rolled back or removed. kubectl get kickrequests -n {{ $team }} shows the workloads.
    runbook_url: {{ $runbook }}kickrestartfailed
- alert: KickWorkloadDown
  expr: max by (namespace, workload_namespace) (floor(quantile_over_time(0.5, kick_namespace_workloads_down[3m]))) > 0
  for: 10m
  labels:
    severity: warning
    {{- include "kick.teamRoute" . }}
  annotations:
    summary: "A workload that KICK manages has no working Pod (workloads affected: {{ `{{ $value }}` }})."
    description: A new value may be the cause, and its fix may be waiting. kubectl kick status -n {{ $team }} shows the workloads.
    runbook_url: {{ $runbook }}kickworkloaddown
- alert: KickRequestStalled
  expr: max by (namespace, workload_namespace) (last_over_time(kick_namespace_requests_stalled[3m])) > 0
  for: 15m
  labels:
    severity: warning
    {{- include "kick.teamRoute" . }}
  annotations:
    summary: "A restart by KICK is blocked until you fix the cause (workloads affected: {{ `{{ $value }}` }})."
    description: kubectl get kickrequests -n {{ $team }} shows the workloads and the reasons.
    runbook_url: {{ $runbook }}kickrequeststalled
- alert: KickRequestWaitsTooLong
  expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_oldest_waiting_seconds[3m])) > {{ mul (int .Values.metrics.prometheusRule.waitingHours) 3600 }}
  for: 5m
  labels:
    severity: warning
    {{- include "kick.teamRoute" . }}
  annotations:
    summary: "A restart by KICK has been waiting for {{ `{{ $value | humanizeDuration }}` }}."
    description: kubectl get kickrequests -n {{ $team }} shows the workload, the reason and when the next window opens.
    runbook_url: {{ $runbook }}kickrequestwaitstoolong
- alert: KickPolicyNotInForce
  expr: max by (namespace) (last_over_time(kick_policies{ready="False"}[3m])) > 0
  for: 10m
  labels:
    severity: warning
  annotations:
    summary: "A KICK policy is not Ready (policies affected: {{ `{{ $value }}` }})."
    description: kubectl get kickpolicies,clusterkickpolicies -A shows the policies and the reasons.
    runbook_url: {{ $runbook }}kickpolicynotinforce
- alert: KickNotificationsNotDelivered
  expr: |-
    max by (namespace) (last_over_time(kick_notifications_pending[3m])) > 0
    or (
      round(sum by (namespace) (increase(kick_notifications_total{outcome="dropped"}[3d]))) > 1
      and sum by (namespace) (increase(kick_notifications_total{outcome="dropped"}[1h])) > 0
    )
  for: 30m
  labels:
    severity: warning
  annotations:
    summary: "KICK cannot deliver notifications (messages waiting or dropped: {{ `{{ $value }}` }})."
    description: kubectl get kicknotifications -A shows the notifications and the reasons.
    runbook_url: {{ $runbook }}kicknotificationsnotdelivered
{{- end -}}

{{/* An AlertmanagerConfig only gets the alerts whose label namespace names its own namespace. */}}
{{- define "kick.teamRoute" -}}
{{- if .Values.metrics.prometheusRule.routeToTeams }}
    namespace: {{ quote "{{ $labels.workload_namespace }}" }}
{{- end }}
{{- end -}}
