# Generated from values.schema.json by "make chart"; DO NOT EDIT.
#
# Every value is checked against the schema: a misspelt key or a value of the wrong type fails the install before
# anything is changed.

# ------------------------------------------------------------------------------------------------------------
# Scope and limits
# ------------------------------------------------------------------------------------------------------------

# The existing namespaces that KICK works in; empty means all. With a list, KICK gets Roles in these
# namespaces and its own, and no cluster-wide permission on workloads or Secrets. Flag: --watch-namespaces.
watchNamespaces: []

# Whether to restart workloads when their Secrets change. If false, KICK follows only ConfigMaps, has no
# permission on Secrets outside its namespace, sends no notifications, and does not wait for Helm releases
# stored in Secrets. Flag: --follow-secrets.
followSecrets: true

# How many workloads in the cluster may restart at the same time; 0 means no limit. One namespace gets about
# four fifths of the limit. Flag: --max-concurrent-restarts.
maxConcurrentRestarts: 50

# ------------------------------------------------------------------------------------------------------------
# Image and resources
# ------------------------------------------------------------------------------------------------------------

# The manager's image.
image:
  # Repository of the manager's image.
  repository: ghcr.io/kick-dev/kick
  # Tag of the image; empty means the chart's appVersion.
  tag: ""
  # Digest ("sha256:…") of the image; takes precedence over the tag.
  digest: ""
  # Replaces the registry in repository, such as mirror.example.com/ghcr. Empty means global.imageRegistry, if
  # that is set.
  registry: ""
  # When the kubelet pulls the image: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# Pull secrets for the image, as a list of {name: …} in KICK's namespace. The chart adds those of
# global.imagePullSecrets.
imagePullSecrets: []

# Number of manager Pods. All serve the webhooks, and the leader restarts workloads. More than one needs
# leaderElection.enabled. Flag: --replicas.
replicas: 2

# Requests and limits of the manager. The manager collects garbage sooner as it nears limits.memory. There is
# no CPU limit: throttling would delay the webhooks' responses.
resources:
  requests:
    cpu: 50m
    memory: 96Mi
  limits:
    memory: 512Mi

# ------------------------------------------------------------------------------------------------------------
# Monitoring and notifications
# ------------------------------------------------------------------------------------------------------------

# Metrics, alerts and the dashboard. The metrics are served over TLS.
metrics:
  # Lets the Prometheus Operator scrape every replica.
  serviceMonitor:
    # Whether to create a ServiceMonitor. Needs the CRDs of the Prometheus Operator.
    enabled: false
    # Labels of the ServiceMonitor, by which your Prometheus selects it.
    labels: {}
    # The token that Prometheus sends, as {credentials: {name: …, key: …}} of a Secret in KICK's namespace.
    # List the token's account in metrics.readers. Empty means Prometheus's own token file, and on OpenShift a
    # token that the chart creates.
    authorization: {}
    # How often to scrape, such as 30s; empty means as often as your Prometheus does by default.
    interval: ""
  # Service accounts that may read the metrics while access is Authorized, as a list of {name: …, namespace:
  # …}. List the account of your Prometheus.
  readers: []
  # Alerts for the Prometheus Operator.
  prometheusRule:
    # Whether to create a PrometheusRule. Needs the CRDs of the Prometheus Operator.
    enabled: false
    # Labels of the PrometheusRule, by which your Prometheus selects it.
    labels: {}
    # Hours that a restart may wait before the alert KickRequestWaitsTooLong fires and the dashboard warns. Choose
    # more than the longest time for which your schedules are closed.
    waitingHours: 72
    # Whether alerts about restarts set the label namespace to the workload's namespace, so that the
    # AlertmanagerConfig in that namespace receives them.
    routeToTeams: false
    # Days before the webhook certificate expires at which the alert KickWebhookCertificateExpires fires and the
    # dashboard warns. Choose fewer days than remain at a regular renewal.
    certificateDays: 14
  # A dashboard for Grafana.
  dashboard:
    # Whether to create a ConfigMap with the dashboard.
    enabled: false
    # Labels of the ConfigMap, by which Grafana's sidecar finds it.
    labels:
      grafana_dashboard: "1"
    # Annotations of the ConfigMap, such as the folder that Grafana's sidecar puts the dashboard into.
    annotations: {}
  # Who may read the metrics: Authorized (callers with RBAC permission to get /metrics), Anyone, or None (no
  # endpoint). Empty means Authorized, or None with watchNamespaces, because checking a caller needs
  # cluster-wide permissions. Flags: --metrics-auth and --metrics-bind-address.
  access: ""
  # Port of the metrics endpoint in the Pod. Its Service listens on 8443. Flag: --metrics-bind-address.
  port: 8443

# Where KickNotifications may send messages, and which Secrets they may use.
notifications:
  # The hosts that may receive messages; empty means none. hooks.example.com permits https on port 443.
  # *.example.com permits all subdomains. https://hooks.example.com:8443 permits another port, and the port *
  # permits any. Flag: --notification-hosts.
  allowedHosts: []
  # Secrets, as namespace/name, that KickNotifications of their namespace may use without the label
  # kick.dev/notification: "true". Flag: --notification-secrets.
  allowedSecrets: []

# The name of this cluster in the messages of KickNotifications; empty means none. Flag: --cluster-name.
clusterName: ""

# The manager's log.
logging:
  # Log level: debug, info, error, panic, or a whole number from 1 up for more detail. Flag: --zap-log-level.
  level: info

# OpenTelemetry traces of restarts.
tracing:
  # URL of a collector for OTLP over gRPC, such as http://collector.observability:4317; empty means no traces.
  # Use https:// for TLS. Set headers and sampling with OpenTelemetry's environment variables in extraEnv. Flag:
  # --otlp-traces-endpoint.
  endpoint: ""

# ------------------------------------------------------------------------------------------------------------
# Integrations
# ------------------------------------------------------------------------------------------------------------

# Where KICK finds Argo CD. Flux needs no settings.
gitOps:
  # The namespaces of Argo CD's control planes. Empty means argocd, or none with watchNamespaces. With
  # watchNamespaces, KICK gets a Role in each to read the objects of Argo CD and Flux. Flag:
  # --argocd-namespaces.
  argoCDNamespaces: []
  # Names and URLs under which Argo CD knows this cluster, in addition to in-cluster and
  # https://kubernetes.default.svc. Flag: --argocd-local-destinations.
  argoCDLocalDestinations: []

# Argo Rollouts. KICK always reads Rollouts, to recognize a Deployment behind a workloadRef.
argoRollouts:
  # Lets KICK patch Rollouts and watch ReplicaSets, and makes the restart webhook check writes of
  # spec.restartAt. A policy must also list Rollout in discovery.kinds.
  enabled: false

# The Secrets Store CSI driver.
secretsStoreCSI:
  # Lets KICK read SecretProviderClassPodStatuses. A policy must also set discovery.secretsStoreCSI: Follow.
  enabled: false

# ------------------------------------------------------------------------------------------------------------
# Webhooks and their certificate
# ------------------------------------------------------------------------------------------------------------

# The admission webhooks.
webhook:
  # Whether to register and serve the webhooks. Without them KICK needs no certificate, but invalid schedules
  # and forged user names are accepted, and KICK ignores override in KickRequests. Flag: --webhook.
  enabled: true
  # The restart webhook. It refuses, redirects or warns about kubectl rollout restart, restart buttons such as
  # Rancher's, and an Argo Rollout's spec.restartAt on managed workloads, according to spec.guard of the policy.
  guard:
    # What happens to direct restarts, such as kubectl rollout restart, while no replica of KICK responds. Ignore
    # allows them. Fail refuses them, even for workloads that no policy selects. Fail also refuses a rollback that
    # adds the restartedAt annotation, brings a later value, or involves a time that is not in UTC.
    failurePolicy: Ignore
    # Namespaces that the restart webhook skips, in addition to kube-system, kube-node-lease and KICK's own. List
    # those of KICK's dependencies, so that you can restart them while KICK is down.
    excludedNamespaces:
      - cert-manager
      - calico-system
      - tigera-operator
      - kube-flannel
      - ovn-kubernetes
      - openshift-ovn-kubernetes
    # Users who may restart managed workloads directly, as with kubectl rollout restart. Flag:
    # --guard-exempt-users.
    exemptUsers: []
    # Groups whose members may restart managed workloads directly, as with kubectl rollout restart. Flag:
    # --guard-exempt-groups.
    exemptGroups: []
  # Port of the admission webhooks in the Pod. Their Service listens on 443. Auto means 9443, and 10250 on GKE
  # without hostNetwork, because GKE's firewall lets the control plane reach that port. Flag: --webhook-port.
  port: Auto
  # Name of a Secret in KICK's namespace with tls.crt and tls.key, issued for <prefix>-webhook.<namespace>.svc.
  # The Secret replaces cert-manager and needs caBundle.
  existingSecret: ""
  # Certificates of the CA that issued existingSecret, as PEM text (use --set-file) or as PEM in base64.
  caBundle: ""

# Whether and how cert-manager issues the webhook's certificate.
certManager:
  # Auto uses cert-manager if the cluster has it at the time of the install or upgrade. Always and Never do not
  # check the cluster. Without cert-manager, KICK creates and renews a self-signed certificate.
  # webhook.existingSecret takes precedence over this value.
  use: Auto
  # Your own issuer, as {name: …, kind: …, group: …}; empty means the release's own CA. kind defaults to
  # Issuer and group to cert-manager.io. The issuer must write its CA to ca.crt in the Secret.
  issuerRef: {}

# ------------------------------------------------------------------------------------------------------------
# Permissions and security
# ------------------------------------------------------------------------------------------------------------

# RBAC roles for the users of KICK.
userRoles:
  # Whether to create the ClusterRoles <prefix>-view and -edit, which aggregate into view, edit and admin, and
  # -restart, -override, -cluster-view, -cluster-edit and -cluster-override, which you bind. With
  # watchNamespaces you get the first four as Roles in each namespace, and bind them all.
  create: true
  # The groups that may read ClusterKickPolicies, which kubectl kick needs to know the policies of a workload.
  # Auto means [system:authenticated], and no group on GKE, where that group includes every Google account.
  clusterPolicyReaders: Auto

# The manager's service account.
serviceAccount:
  # Name of the service account; empty means the prefix of all resource names.
  name: ""
  # Annotations of the service account.
  annotations: {}

# Limits KICK's service account, with ValidatingAdmissionPolicies, to the writes that KICK needs. Deny refuses
# other writes. Warn allows and audits them. None installs no policies. Empty means Deny if KICK has a
# ClusterRole, and otherwise None.
admissionPolicy: ""

# Annotations in a workload's metadata that your mutating webhooks may change during a restart. example.com/
# allows the whole prefix. autopilot.gke.io/ is always allowed.
admissionPolicyAnnotations: []

# Annotations in a workload's Pod template that your mutating webhooks may change during a restart.
# example.com/ allows the whole prefix. Does not apply to Argo Rollouts.
admissionPolicyTemplateAnnotations: []

# Which connections the Pods accept and make.
networkPolicy:
  # Whether to create a NetworkPolicy. It allows the node's probes, metrics readers from metricsFrom, and
  # webhook calls from anywhere, because the API server's address is not known in advance.
  enabled: false
  # Who may connect to the metrics port, as in a NetworkPolicy's from; empty means any client.
  metricsFrom: []
  # Destinations that the Pods may connect to, as in a NetworkPolicy's egress; empty means all. Include the API
  # server, the collector of tracing.endpoint and the receivers of notifications.
  egress: []

# Security context of the Pods. Your keys merge with the defaults, and null removes a key. An ID of Auto means
# 65532, and no ID on OpenShift, which assigns its own.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: Auto
  runAsGroup: Auto
  fsGroup: Auto
  seccompProfile:
    type: RuntimeDefault

# Security context of the manager's container. Your keys merge with the defaults, and null removes a key.
securityContext:
  allowPrivilegeEscalation: false
  privileged: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL

# If false, the Pods run in their own user namespace.
hostUsers: true

# ------------------------------------------------------------------------------------------------------------
# Scheduling and availability
# ------------------------------------------------------------------------------------------------------------

# Node labels that the Pods require, in addition to kubernetes.io/os=linux.
nodeSelector: {}

# Tolerations of the Pods.
tolerations: []

# Affinity of the Pods.
affinity: {}

# Topology spread constraints of the Pods; empty spreads the Pods over nodes where possible.
topologySpreadConstraints: []

# Priority class of the Pods; empty means the cluster's default.
priorityClassName: ""

# Limits on evictions of the Pods.
podDisruptionBudget:
  # Whether to create a PodDisruptionBudget, so that a replica serves the webhooks all through a drain. It
  # blocks the drain of the last node that can run KICK.
  enabled: false
  # How many Pods may be unavailable at the same time.
  maxUnavailable: 1

# Leader election among the replicas.
leaderElection:
  # Whether the replicas elect a leader. Turn it off only with a single replica. An upgrade then stops the old
  # Pod before it starts the new Pod. Flag: --leader-elect.
  enabled: true

# Seconds that a terminating Pod gets to finish its work and release the leader's Lease. With more than 10, it
# first serves its webhooks for five more seconds, which gives the API server time to stop calling it.
terminationGracePeriodSeconds: 30

# Scheduler of the Pods; empty means the default scheduler.
schedulerName: ""

# Runtime class of the Pods; empty means the cluster's default.
runtimeClassName: ""

# ------------------------------------------------------------------------------------------------------------
# Retention and tuning
# ------------------------------------------------------------------------------------------------------------

# How long KICK keeps a finished KickRequest, as a Go duration. A failed request stays at least until its
# workload is rolled out with the change. Empty means 24h. Flag: --request-ttl.
requestTTL: ""

# How long KICK keeps a finished KickRequest that has restarted its workload, if that is longer than
# requestTTL. Empty means 720h (30 days), unless requestTTL is set. Flag: --history-ttl.
historyTTL: ""

# How many workloads, and how many Secrets and ConfigMaps, KICK reconciles at the same time. Flag: --workers.
workers: 32

# Rate limits for requests to the API server.
kubeAPI:
  # Sustained requests per second for each kind of object. Reads, updates and other writes may each count
  # separately. The limit is a safety net: API Priority and Fairness protects other clients. Flag:
  # --kube-api-qps.
  qps: 500
  # The maximum burst of requests to the API server, for each kind of object. Flag: --kube-api-burst.
  burst: 1000

# ------------------------------------------------------------------------------------------------------------
# Pod network and extras
# ------------------------------------------------------------------------------------------------------------

# Whether the Pods use the network of their nodes, for a control plane that cannot reach Pod addresses. The
# section On the host network in the chart's README lists the requirements.
hostNetwork: false

# DNS policy of the Pods; empty means ClusterFirst, or ClusterFirstWithHostNet with hostNetwork.
dnsPolicy: ""

# DNS settings of the Pods: nameservers, searches and options.
dnsConfig: {}

# Entries for /etc/hosts of the Pods, as a list of {ip: …, hostnames: […]}.
hostAliases: []

# The endpoint for the liveness and readiness probes.
health:
  # Port of /healthz and /readyz. Flag: --health-probe-bind-address.
  port: 8081

# Additional flags of the manager, such as --zap-encoder=console. They come last, so they override the chart's
# flags.
extraArgs: []

# Additional environment variables of the manager, as in a container's env. They replace those that the chart
# sets. GOGC and GOMEMLIMIT take precedence over the manager's own choice.
extraEnv: []

# Additional volumes of the Pods, such as a ConfigMap with the CA of your own receivers.
extraVolumes: []

# Where to mount extraVolumes in the manager's container, as in a container's volumeMounts.
extraVolumeMounts: []

# ------------------------------------------------------------------------------------------------------------
# Installation, labels and names
# ------------------------------------------------------------------------------------------------------------

# The platform that the defaults adapt to: OpenShift, GKE, or Kubernetes for any other. Auto detects the
# platform from the cluster, which does not work with helm template.
platform: Auto

# The custom resource definitions.
crds:
  # Whether the chart installs and upgrades the CRDs. Uninstalling leaves the CRDs, policies and ledgers in the
  # cluster. A later release with another name or namespace needs Helm's --take-ownership.
  enabled: true

# Labels added to every object and to the Pods. The chart's own labels take precedence.
commonLabels: {}

# Labels added to the Pods.
podLabels: {}

# Annotations added to the Pods.
podAnnotations: {}

# Annotations of the Deployment.
deploymentAnnotations: {}

# Replaces the chart's name "kick" in resource names and labels.
nameOverride: ""

# Replaces the whole prefix of resource names; empty means derived from the release name.
fullnameOverride: ""

# Namespace to install into instead of the release's namespace. It must already exist.
namespaceOverride: ""
