# Generated from charts/kick by "make chart"; DO NOT EDIT.
---
# Source: kick/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "kick"
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0

---
# Source: kick/templates/clusterpolicyroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-cluster-edit
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [kick.dev]
  resources: [clusterkickpolicies]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]

---
# Source: kick/templates/clusterpolicyroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-cluster-view
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [kick.dev]
  resources: [clusterkickpolicies]
  verbs: [get, list, watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [kick]
  verbs: [get]

---
# Source: kick/templates/clusterpolicyroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-cluster-override
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [kick.dev]
  resources: [clusterkickpolicies, kickrequests]
  verbs: [override]

---
# Source: kick/templates/generated/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-manager
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  - replicasets
  verbs:
  - list
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  - statefulsets
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - authorization.k8s.io
  resources:
  - localsubjectaccessreviews
  verbs:
  - create
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - kick.dev
  resources:
  - kicknotifications
  - kickpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kick.dev
  resources:
  - kicknotifications/status
  - kickpolicies/status
  verbs:
  - patch
- apiGroups:
  - kick.dev
  resources:
  - kickrequests
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - kick.dev
  resources:
  - kickrequests/status
  verbs:
  - update
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - argoproj.io
  resources:
  - applications
  - appprojects
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - helm.toolkit.fluxcd.io
  resources:
  - helmreleases
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kustomize.toolkit.fluxcd.io
  resources:
  - kustomizations
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - get
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - "kick"
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
- apiGroups:
  - kick.dev
  resources:
  - clusterkickpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - kick.dev
  resources:
  - clusterkickpolicies/status
  verbs:
  - patch

---
# Source: kick/templates/selfsigned.yaml
# The manager makes the certificate of its webhooks, and has the API server trust it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-certificate
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  resourceNames: ["kick"]
  verbs: [get, update]

---
# Source: kick/templates/userroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-view
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [kick.dev]
  resources: [kicknotifications, kickpolicies, kickrequests]
  verbs: [get, list, watch]

---
# Source: kick/templates/userroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-edit
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [kick.dev]
  resources: [kicknotifications, kickpolicies]
  verbs: [create, delete, deletecollection, patch, update]
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [create, delete, deletecollection, patch, update]
- apiGroups: [argoproj.io]
  resources: [rollouts]
  verbs: [get, list, watch]

---
# Source: kick/templates/userroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-restart
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [get, list, watch, create, patch]
- apiGroups: [kick.dev]
  resources: [kickpolicies]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [argoproj.io]
  resources: [rollouts]
  verbs: [get, list, watch]
- apiGroups: [apps]
  resources: [controllerrevisions, replicasets]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]

---
# Source: kick/templates/userroles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kick-override
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [kick.dev]
  resources: [kickrequests]
  verbs: [override]

---
# Source: kick/templates/generated/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kick-manager
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kick-manager
subjects:
- kind: ServiceAccount
  name: "kick"
  namespace: "kick-system"

---
# Source: kick/templates/selfsigned.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kick-certificate
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kick-certificate
subjects:
- kind: ServiceAccount
  name: "kick"
  namespace: "kick-system"

---
# Source: kick/templates/generated/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kick-manager
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
  - get
  - list
  - watch
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - get
  - patch
  - update
- apiGroups:
  - kick.dev
  resources:
  - kickledgers
  verbs:
  - create
  - delete
  - get
  - list
  - update
  - watch

---
# Source: kick/templates/selfsigned.yaml
# The manager makes the certificate of its webhooks, and has the API server trust it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kick-certificate
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: ["kick-webhook-tls"]
  verbs: [get, update]

---
# Source: kick/templates/generated/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kick-manager
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kick-manager
subjects:
- kind: ServiceAccount
  name: "kick"
  namespace: "kick-system"

---
# Source: kick/templates/selfsigned.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kick-certificate
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kick-certificate
subjects:
- kind: ServiceAccount
  name: "kick"
  namespace: "kick-system"

---
# Source: kick/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: kick-webhook
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  selector:
    app.kubernetes.io/name: "kick"
    app.kubernetes.io/instance: "kick"
  ports:
  - name: webhook
    port: 443
    targetPort: webhook
    protocol: TCP

---
# Source: kick/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: kick-metrics
  namespace: "kick-system"
  labels:
    app.kubernetes.io/component: metrics
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  selector:
    app.kubernetes.io/name: "kick"
    app.kubernetes.io/instance: "kick"
  ports:
  - name: metrics
    port: 8443
    targetPort: metrics
    protocol: TCP

---
# Source: kick/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "kick"
  namespace: "kick-system"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: "kick"
      app.kubernetes.io/instance: "kick"
  strategy:
    # A new Pod is ready before an old one goes, so that some replica can answer admission.
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: kick
        app.kubernetes.io/name: kick
      annotations:
        kubectl.kubernetes.io/default-container: manager
    spec:
      serviceAccountName: "kick"
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: manager
        image: "ghcr.io/kick-dev/kick:v0.1.0"
        imagePullPolicy: IfNotPresent
        args:
        - --leader-elect=true
        - --replicas=2
        - --workers=32
        - --max-concurrent-restarts=50
        - --argocd-namespaces=argocd
        - --kube-api-qps=500
        - --kube-api-burst=1000
        - --metrics-bind-address=:8443
        - --metrics-auth=true
        - --health-probe-bind-address=:8081
        - --webhook=true
        - --webhook-port=9443
        - --webhook-cert-secret=kick-webhook-tls
        - --webhook-service=kick-webhook
        - --webhook-configuration=kick
        - --zap-log-level=info
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: SERVICE_ACCOUNT_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.serviceAccountName
        - name: CONTAINER_MEMORY_LIMIT
          valueFrom:
            resourceFieldRef:
              divisor: "1"
              resource: limits.memory
        ports:
        - name: webhook
          containerPort: 9443
          protocol: TCP
        - name: metrics
          containerPort: 8443
          protocol: TCP
        - name: health
          containerPort: 8081
          protocol: TCP
        # The API server still calls the webhooks of a terminating Pod until it has seen the change of the endpoints.
        lifecycle:
          preStop:
            sleep:
              seconds: 5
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
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 50m
            memory: 96Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          privileged: false
          readOnlyRootFilesystem: true
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: "kick"
            app.kubernetes.io/instance: "kick"
        # Counted per ReplicaSet: the Pods that an upgrade is about to remove do not matter.
        matchLabelKeys:
        - pod-template-hash
      nodeSelector:
        kubernetes.io/os: linux

---
# Source: kick/templates/generated/webhook.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: "kick"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
  annotations:
    admissions.enforcer/disabled: "true"
webhooks:
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /redirect-restarts
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:kick-system:kick"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && (!oldObject.?spec.?restartAt.hasValue() || object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) != int(timestamp(oldObject.?spec.?restartAt.value()))))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      || ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].hasValue() && object.?spec.?template.?metadata.?annotations[?key]
      != oldObject.?spec.?template.?metadata.?annotations[?key]) && object.?spec.?template.?spec
      == oldObject.?spec.?template.?spec)'
    name: stamp-written
  matchPolicy: Equivalent
  name: redirect.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: None
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - "kick-system"
      - "cert-manager"
      - "calico-system"
      - "tigera-operator"
      - "kube-flannel"
      - "ovn-kubernetes"
      - "openshift-ovn-kubernetes"
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /tell-sources
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: object.?metadata.?annotations[?"kick.dev/sources"].hasValue() && request.dryRun
    name: sources-asked
  matchPolicy: Equivalent
  name: sources.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 10

---
# Source: kick/templates/generated/webhook.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: "kick"
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
  annotations:
    admissions.enforcer/disabled: "true"
webhooks:
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /guard-restarts
      port: 443
  admissionReviewVersions:
  - v1
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:kick-system:kick"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && (!oldObject.?spec.?restartAt.hasValue() || object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) != int(timestamp(oldObject.?spec.?restartAt.value()))))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      || ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].hasValue() && object.?spec.?template.?metadata.?annotations[?key]
      != oldObject.?spec.?template.?metadata.?annotations[?key]) && object.?spec.?template.?spec
      == oldObject.?spec.?template.?spec)'
    name: restart-written
  - expression: '!(object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && oldObject.?spec.?restartAt.hasValue() && object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) < int(timestamp(oldObject.?spec.?restartAt.value())))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      < oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      || !(object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"])
      && ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?key].orValue("") < oldObject.?spec.?template.?metadata.?annotations[?key].orValue(""))))'
    name: no-rollback
  matchPolicy: Equivalent
  name: guard.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - "kick-system"
      - "cert-manager"
      - "calico-system"
      - "tigera-operator"
      - "kube-flannel"
      - "ovn-kubernetes"
      - "openshift-ovn-kubernetes"
  failurePolicy: Ignore
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /validate-kick-dev-v1alpha1-kickpolicy
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec
    name: spec-written
  - expression: request.operation == "CREATE" || object.?spec.?suspend != optional.of(true)
      || !(object.?spec.orValue({}).all(field, field == "suspend" || object.?spec[?field]
      == oldObject.?spec[?field]) && oldObject.?spec.orValue({}).all(field, field ==
      "suspend" || object.?spec[?field] == oldObject.?spec[?field]))
    name: not-only-suspended
  matchPolicy: Equivalent
  name: kickpolicy.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 5
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /validate-kick-dev-v1alpha1-kickrequest
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:kick-system:kick"
    name: not-by-kick
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec ||
      object.?metadata.?ownerReferences != oldObject.?metadata.?ownerReferences && !authorizer.group("kick.dev").resource("kickrequests").namespace(request.namespace).name(request.name).check("delete").allowed()
      || (object.?metadata.?labels != oldObject.?metadata.?labels || object.?metadata.?annotations
      != oldObject.?metadata.?annotations || object.?metadata.?finalizers != oldObject.?metadata.?finalizers)
      && !authorizer.group("kick.dev").resource("kickrequests").namespace(request.namespace).name(request.name).check("update").allowed()
    name: spec-or-metadata-written
  matchPolicy: Equivalent
  name: kickrequest.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kickrequests
  sideEffects: None
  timeoutSeconds: 5
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /guard-restarts
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.userInfo.username != "system:serviceaccount:kick-system:kick"
    name: not-by-kick
  - expression: 'object.?kind.orValue("") == "Rollout" ? (object.?spec.?restartAt.hasValue()
      && oldObject.?spec.?restartAt.hasValue() && object.?spec.?restartAt != oldObject.?spec.?restartAt
      && int(timestamp(object.?spec.?restartAt.value())) < int(timestamp(oldObject.?spec.?restartAt.value())))
      : (object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      < oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].orValue("")
      || !(object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"].hasValue()
      && object.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"]
      != oldObject.?spec.?template.?metadata.?annotations[?"kubectl.kubernetes.io/restartedAt"])
      && ["cattle.io/timestamp", "openshift.openshift.io/restartedAt", "aptakube.com/restartedAt"].exists(key,
      object.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && oldObject.?spec.?template.?metadata.?annotations[?key].orValue("").endsWith("Z")
      && object.?spec.?template.?metadata.?annotations[?key].orValue("") < oldObject.?spec.?template.?metadata.?annotations[?key].orValue("")))'
    name: rollback
  matchPolicy: Equivalent
  name: rollback.kick.dev
  rules:
  - apiGroups:
    - apps
    apiVersions:
    - v1
    operations:
    - UPDATE
    resources:
    - deployments
    - statefulsets
    - daemonsets
  sideEffects: NoneOnDryRun
  timeoutSeconds: 2
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - kube-system
      - kube-node-lease
      - "kick-system"
      - "cert-manager"
      - "calico-system"
      - "tigera-operator"
      - "kube-flannel"
      - "ovn-kubernetes"
      - "openshift-ovn-kubernetes"
- clientConfig:
    service:
      name: kick-webhook
      namespace: "kick-system"
      path: /validate-kick-dev-v1alpha1-kickpolicy
      port: 443
  admissionReviewVersions:
  - v1
  failurePolicy: Ignore
  matchConditions:
  - expression: request.operation == "CREATE" || object.?spec != oldObject.?spec
    name: spec-written
  - expression: '!(request.operation == "CREATE" || object.?spec.?suspend != optional.of(true)
      || !(object.?spec.orValue({}).all(field, field == "suspend" || object.?spec[?field]
      == oldObject.?spec[?field]) && oldObject.?spec.orValue({}).all(field, field ==
      "suspend" || object.?spec[?field] == oldObject.?spec[?field])))'
    name: only-suspended
  matchPolicy: Equivalent
  name: suspend.kick.dev
  rules:
  - apiGroups:
    - kick.dev
    apiVersions:
    - v1alpha1
    operations:
    - UPDATE
    resources:
    - kickpolicies
    - clusterkickpolicies
  sideEffects: None
  timeoutSeconds: 2

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kick-workloads
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  failurePolicy: Fail
  matchConditions:
  - name: by-kick
    expression: request.userInfo.username == "system:serviceaccount:kick-system:kick"
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {}
    resourceRules:
    - {apiGroups: [apps], apiVersions: ["*"], operations: [UPDATE], resources: [daemonsets, deployments, statefulsets], scope: "*"}
    - {apiGroups: [argoproj.io], apiVersions: ["*"], operations: [UPDATE], resources: [rollouts], scope: "*"}
  variables:
  # The API server itself raises a DaemonSet's template generation, and ignores a value that a client writes.
  - name: writableNames
    expression: "[\"kick.dev/displaced-stamps\",\"kick.dev/redirected-restart\",\"deprecated.daemonset.template.generation\",\"autopilot.gke.io/\"]"
  # These do not apply to an Argo Rollout, where a change of the Pod template starts a release.
  - name: writableTemplateNames
    expression: "[\"kubectl.kubernetes.io/restartedAt\"]"
  - name: changedAroundSpec
    expression: |-
      (object.filter(key, !(key in ["metadata", "spec"]) && object[?key] != oldObject[?key]) +
      oldObject.filter(key, !(key in ["metadata", "spec"]) && !(key in object))).map(key, "" + string(key)) +
      (object.?metadata.orValue({}).filter(key, !(key in ["annotations", "generation", "managedFields", "resourceVersion"]) && object.?metadata.orValue({})[?key] != oldObject.?metadata.orValue({})[?key]) +
      oldObject.?metadata.orValue({}).filter(key, !(key in ["annotations", "generation", "managedFields", "resourceVersion"]) && !(key in object.?metadata.orValue({})))).map(key, "metadata." + string(key)) +
      (object.?metadata.?annotations.orValue({}).filter(key, !(key in []) && object.?metadata.?annotations.orValue({})[?key] != oldObject.?metadata.?annotations.orValue({})[?key]) +
      oldObject.?metadata.?annotations.orValue({}).filter(key, !(key in []) && !(key in object.?metadata.?annotations.orValue({})))).map(key, "metadata.annotations." + string(key))
      .filter(field, !variables.writableNames.exists(name, name.endsWith("/") ? field.startsWith("metadata.annotations." + name) : field == "metadata.annotations." + name))
  - name: changedBesideRestartAt
    expression: |-
      (object.?spec.orValue({}).filter(key, !(key in ["restartAt"]) && object.?spec.orValue({})[?key] != oldObject.?spec.orValue({})[?key]) +
      oldObject.?spec.orValue({}).filter(key, !(key in ["restartAt"]) && !(key in object.?spec.orValue({})))).map(key, "spec." + string(key))
  - name: changedBesideRestartedAt
    expression: |-
      (object.?spec.orValue({}).filter(key, !(key in ["template"]) && object.?spec.orValue({})[?key] != oldObject.?spec.orValue({})[?key]) +
      oldObject.?spec.orValue({}).filter(key, !(key in ["template"]) && !(key in object.?spec.orValue({})))).map(key, "spec." + string(key)) +
      (object.?spec.?template.orValue({}).filter(key, !(key in ["metadata", "spec"]) && object.?spec.?template.orValue({})[?key] != oldObject.?spec.?template.orValue({})[?key]) +
      oldObject.?spec.?template.orValue({}).filter(key, !(key in ["metadata", "spec"]) && !(key in object.?spec.?template.orValue({})))).map(key, "spec.template." + string(key)) +
      (object.?spec.?template.?spec.orValue({}).filter(key, !(key in []) && object.?spec.?template.?spec.orValue({})[?key] != oldObject.?spec.?template.?spec.orValue({})[?key]) +
      oldObject.?spec.?template.?spec.orValue({}).filter(key, !(key in []) && !(key in object.?spec.?template.?spec.orValue({})))).map(key, "spec.template.spec." + string(key)) +
      (object.?spec.?template.?metadata.orValue({}).filter(key, !(key in ["annotations"]) && object.?spec.?template.?metadata.orValue({})[?key] != oldObject.?spec.?template.?metadata.orValue({})[?key]) +
      oldObject.?spec.?template.?metadata.orValue({}).filter(key, !(key in ["annotations"]) && !(key in object.?spec.?template.?metadata.orValue({})))).map(key, "spec.template.metadata." + string(key)) +
      (object.?spec.?template.?metadata.?annotations.orValue({}).filter(key, !(key in []) && object.?spec.?template.?metadata.?annotations.orValue({})[?key] != oldObject.?spec.?template.?metadata.?annotations.orValue({})[?key]) +
      oldObject.?spec.?template.?metadata.?annotations.orValue({}).filter(key, !(key in []) && !(key in object.?spec.?template.?metadata.?annotations.orValue({})))).map(key, "spec.template.metadata.annotations." + string(key))
      .filter(field, !variables.writableTemplateNames.exists(name, name.endsWith("/") ? field.startsWith("spec.template.metadata.annotations." + name) : field == "spec.template.metadata.annotations." + name))
  - name: changed
    expression: |-
      variables.changedAroundSpec +
      (request.resource.resource == "rollouts" ? variables.changedBesideRestartAt : variables.changedBesideRestartedAt)
  - name: changedBesideAnnotations
    expression: variables.changed.filter(field, !field.contains("metadata.annotations."))
  # It does not help to allow an annotation while another field changes too. Maps have no order, and min() names the same field on every try.
  - name: reportedField
    expression: |-
      size(variables.changedBesideAnnotations) > 0 ? variables.changedBesideAnnotations.min() : variables.changed.min()
  - name: remedy
    expression: |-
      size(variables.changedBesideAnnotations) > 0 ? "exclude that account from the webhook, or set the chart value admissionPolicy=Warn" :
      "list the annotation or its prefix in the chart value " +
      (variables.reportedField.startsWith("spec.") ? "admissionPolicyTemplateAnnotations" : "admissionPolicyAnnotations") +
      (size(variables.changed) > 1 ? " (the write changes " + string(size(variables.changed)) + " such annotations)" : "")
  validations:
  - expression: size(variables.changed) == 0
    reason: Forbidden
    message: >-
      KICK's service account may only restart workloads, but this write changes another field.
      If a mutating webhook makes that change, an administrator can exclude that account from the webhook, or set the chart value admissionPolicy=Warn.
    messageExpression: >-
      "KICK's service account may only restart workloads, but this write changes " + variables.reportedField +
      ". If a mutating webhook makes that change, an administrator can " + variables.remedy + "."

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kick-secrets
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  failurePolicy: Fail
  matchConditions:
  - name: by-kick
    expression: request.userInfo.username == "system:serviceaccount:kick-system:kick"
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "kick-system"
    resourceRules:
    - {apiGroups: [""], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [secrets], scope: "*"}
  validations:
  # Kubernetes would fill a Secret of another type with the token of any service account in the namespace.
  - expression: |-
      object.metadata.name in ["kick-fingerprint-key", "kick-webhook-tls"] &&
      object.type in ["Opaque", "kubernetes.io/tls"]
    reason: Forbidden
    message: KICK's service account may only write the Secrets with its fingerprint key and its webhook certificate.

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kick-webhooks
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  failurePolicy: Fail
  matchConditions:
  - name: by-kick
    expression: request.userInfo.username == "system:serviceaccount:kick-system:kick"
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {}
    resourceRules:
    - apiGroups: [admissionregistration.k8s.io]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
      resourceNames: ["kick"]
      scope: "*"
  variables:
  - name: webhooks
    expression: object.?webhooks.orValue([])
  - name: oldWebhooks
    expression: oldObject.?webhooks.orValue([])
  validations:
  - expression: |-
      size(
        (object.filter(key, !(key in ["metadata", "webhooks"]) && object[?key] != oldObject[?key]) +
        oldObject.filter(key, !(key in ["metadata", "webhooks"]) && !(key in object))).map(key, "" + string(key)) +
        (object.?metadata.orValue({}).filter(key, !(key in ["generation", "managedFields", "resourceVersion"]) && object.?metadata.orValue({})[?key] != oldObject.?metadata.orValue({})[?key]) +
        oldObject.?metadata.orValue({}).filter(key, !(key in ["generation", "managedFields", "resourceVersion"]) && !(key in object.?metadata.orValue({})))).map(key, "metadata." + string(key))
      ) == 0 &&
      variables.webhooks.map(hook, hook.name) == variables.oldWebhooks.map(hook, hook.name) &&
      variables.webhooks.all(hook, variables.oldWebhooks.exists(old, old.name == hook.name && size(
        (hook.filter(key, !(key in ["clientConfig"]) && hook[?key] != old[?key]) +
        old.filter(key, !(key in ["clientConfig"]) && !(key in hook))) +
        (hook.clientConfig.filter(key, !(key in ["caBundle"]) && hook.clientConfig[?key] != old.clientConfig[?key]) +
        old.clientConfig.filter(key, !(key in ["caBundle"]) && !(key in hook.clientConfig)))
      ) == 0))
    reason: Forbidden
    message: KICK's service account may only change the caBundle of its webhooks.

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kick-workloads
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  policyName: kick-workloads
  validationActions: [Deny, Audit]

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kick-secrets
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  policyName: kick-secrets
  validationActions: [Deny, Audit]

---
# Source: kick/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kick-webhooks
  labels:
    app.kubernetes.io/instance: kick
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: kick
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: kick-0.1.0
spec:
  policyName: kick-webhooks
  validationActions: [Deny, Audit]
