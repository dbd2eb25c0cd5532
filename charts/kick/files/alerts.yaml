# Alert rules for Prometheus, generated from the chart by "make chart"; DO NOT EDIT.
groups:
- name: kick
  rules:
  - alert: KickNoLeader
    expr: absent(kick_leader == 1 unless time() - process_start_time_seconds < 120)
    for: 5m
    labels:
      severity: critical
      namespace: "kick-system"
    annotations:
      summary: KICK has no leader, so no workload is restarted.
      description: Check KICK's Pods and their logs, and that Prometheus can scrape them. No change is lost, because the next leader catches up.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknoleader
  - alert: KickWebhookCertificateExpires
    expr: min by (namespace) (last_over_time(kick_webhook_certificate_expiry_timestamp_seconds[3m])) - time() < 1209600
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "The certificate of KICK's webhooks expires in {{ $value | humanizeDuration }}."
      description: After it expires, the API server refuses new policies, and the chart value webhook.guard.failurePolicy decides whether kubectl rollout restart works. Run kubectl kick doctor.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickwebhookcertificateexpires
  - alert: KickLedgerWriteErrors
    expr: sum by (namespace) (increase(kick_ledger_write_errors_total[5m])) > 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: KICK cannot write its ledger (the KickLedger objects that record changes to Secrets and ConfigMaps).
      description: Restarts wait until KICK can record their changes. The manager's log names the error.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickledgerwriteerrors
  - alert: KickCannotProcessChanges
    expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_oldest_unprocessed_seconds[3m])) > 60
    for: 4m
    labels:
      severity: warning
    annotations:
      summary: "KICK has not been able to process a change, or to finish other work, for {{ $value | humanizeDuration }}."
      description: Workloads are not restarted meanwhile, or restarts are not checked. kubectl kick doctor shows the error.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickcannotprocesschanges
  - alert: KickMemoryNearLimit
    expr: last_over_time(go_gc_heap_live_bytes[3m]) > 0.75 * last_over_time(go_gc_gomemlimit_bytes[3m]) and on (job, instance) last_over_time(kick_build_info[3m])
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "A replica of KICK holds {{ $value | humanize1024 }}B of data, which leaves little room under its memory limit."
      description: Double the chart value resources.limits.memory.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickmemorynearlimit
  - alert: KickOutOfMemory
    expr: last_over_time(kube_pod_container_status_last_terminated_reason{namespace="kick-system", pod=~"kick-.*", container="manager", reason="OOMKilled"}[3m]) == 1 and on (namespace, pod) increase(kube_pod_container_status_restarts_total{namespace="kick-system", pod=~"kick-.*", container="manager"}[30m]) > 0
    labels:
      severity: critical
    annotations:
      summary: A replica of KICK was killed because it ran out of memory.
      description: Double the chart value resources.limits.memory.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickoutofmemory
  - alert: KickNewPodsCrash
    expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_restarts_crashing[3m])) > 0
    labels:
      severity: warning
    annotations:
      summary: "New Pods are crashing after a restart by KICK (workloads affected: {{ $value }})."
      description: The new value of a Secret or ConfigMap may be wrong. kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknewpodscrash
  - alert: KickRestartFailed
    expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_requests{phase="Failed"}[3m])) > 0
    labels:
      severity: warning
    annotations:
      summary: "A restart by KICK has failed (workloads affected: {{ $value }})."
      description: New Pods did not become ready, or the restart was rolled back or removed. kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrestartfailed
  - alert: KickWorkloadDown
    expr: max by (namespace, workload_namespace) (floor(quantile_over_time(0.5, kick_namespace_workloads_down[3m]))) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "A workload that KICK manages has no working Pod (workloads affected: {{ $value }})."
      description: A new value may be the cause, and its fix may be waiting. kubectl kick status -n {{ $labels.workload_namespace }} shows the workloads.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickworkloaddown
  - alert: KickRequestStalled
    expr: max by (namespace, workload_namespace) (last_over_time(kick_namespace_requests_stalled[3m])) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "A restart by KICK is blocked until you fix the cause (workloads affected: {{ $value }})."
      description: kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrequeststalled
  - alert: KickRequestWaitsTooLong
    expr: max by (namespace, workload_namespace) (max_over_time(kick_namespace_oldest_waiting_seconds[3m])) > 259200
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "A restart by KICK has been waiting for {{ $value | humanizeDuration }}."
      description: kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workload, the reason and when the next window opens.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrequestwaitstoolong
  - alert: KickPolicyNotInForce
    expr: max by (namespace) (last_over_time(kick_policies{ready="False"}[3m])) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "A KICK policy is not Ready (policies affected: {{ $value }})."
      description: kubectl get kickpolicies,clusterkickpolicies -A shows the policies and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickpolicynotinforce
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
      summary: "KICK cannot deliver notifications (messages waiting or dropped: {{ $value }})."
      description: kubectl get kicknotifications -A shows the notifications and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknotificationsnotdelivered
