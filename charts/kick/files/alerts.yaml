# Alert rules for Prometheus, generated from the chart by "make chart"; DO NOT EDIT.
groups:
- name: kick
  rules:
  - alert: KickNoLeader
    expr: (sum by (namespace) (kick_leader) < 1) or absent(kick_leader)
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No replica of KICK leads, so nothing is restarted.
      description: No change is lost. The next leader catches up.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknoleader
  - alert: KickWebhookCertificateExpires
    expr: min by (namespace) (kick_webhook_certificate_expiry_timestamp_seconds) - time() < 1209600
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: "The certificate of KICK's webhooks expires in {{ $value | humanizeDuration }}."
      description: After expiry the API server refuses new policies. webhook.guard.failurePolicy then decides on restarts by hand.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickwebhookcertificateexpires
  - alert: KickLedgerWriteErrors
    expr: sum by (namespace) (increase(kick_ledger_write_errors_total[15m])) > 0
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: KICK cannot write its ledger.
      description: Restarts wait until KICK can record their changes. The manager's log names the error.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickledgerwriteerrors
  - alert: KickMemoryNearLimit
    expr: process_resident_memory_bytes > 0.9 * go_gc_gomemlimit_bytes and on (job, instance) kick_build_info
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "A replica of KICK uses {{ $value | humanize1024 }}B, which is close to its memory limit."
      description: Double the chart's resources.limits.memory.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickmemorynearlimit
  - alert: KickOutOfMemory
    expr: kube_pod_container_status_last_terminated_reason{namespace="kick-system", pod=~"kick-.*", container="manager", reason="OOMKilled"} == 1 and on (namespace, pod) increase(kube_pod_container_status_restarts_total{namespace="kick-system", pod=~"kick-.*", container="manager"}[30m]) > 0
    labels:
      severity: critical
    annotations:
      summary: A replica of KICK was killed because it ran out of memory.
      description: Double the chart's resources.limits.memory.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickoutofmemory
  - alert: KickNewPodsCrash
    expr: max by (namespace, workload_namespace) (kick_namespace_restarts_crashing) > 0
    labels:
      severity: warning
    annotations:
      summary: "New Pods crash in {{ $value }} restarts by KICK."
      description: A change of a Secret or ConfigMap may be bad. kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknewpodscrash
  - alert: KickRestartFailed
    expr: max by (namespace, workload_namespace) (kick_namespace_requests{phase="Failed"}) > 0
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} restarts by KICK have failed."
      description: New Pods did not become ready, or somebody undid the restart. kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrestartfailed
  - alert: KickRequestStalled
    expr: max by (namespace, workload_namespace) (kick_namespace_requests_stalled) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} restarts wait for somebody to act."
      description: kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workloads and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrequeststalled
  - alert: KickRequestWaitsTooLong
    expr: max by (namespace, workload_namespace) (kick_namespace_oldest_waiting_seconds) > 259200
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "A restart has been waiting for {{ $value | humanizeDuration }}."
      description: kubectl get kickrequests -n {{ $labels.workload_namespace }} shows the workload, the reason and the next opening.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickrequestwaitstoolong
  - alert: KickPolicyNotInForce
    expr: max by (namespace) (kick_policies{ready="False"}) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} KickPolicies are not in force."
      description: kubectl get kickpolicies -A shows the policies and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kickpolicynotinforce
  - alert: KickNotificationsNotDelivered
    expr: max by (namespace) (kick_notifications_pending) > 0
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: "{{ $value }} messages of KickNotifications are not delivered."
      description: kubectl get kicknotifications -A shows the notifications and the reasons.
      runbook_url: https://github.com/kick-dev/kick/blob/main/docs/operations.md#kicknotificationsnotdelivered
