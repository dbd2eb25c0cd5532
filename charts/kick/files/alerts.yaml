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
