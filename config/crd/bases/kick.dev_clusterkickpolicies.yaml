---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: clusterkickpolicies.kick.dev
spec:
  group: kick.dev
  names:
    kind: ClusterKickPolicy
    listKind: ClusterKickPolicyList
    plural: clusterkickpolicies
    shortNames:
    - ckp
    singular: clusterkickpolicy
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.matchedWorkloads
      name: Workloads
      type: integer
    - jsonPath: .status.observedSources
      name: Sources
      type: integer
    - jsonPath: .status.nextOpenings[0].from
      name: Opens
      type: string
    - jsonPath: .spec.gitOps.provider
      name: Provider
      priority: 1
      type: string
    - jsonPath: .spec.suspend
      name: Suspended
      priority: 1
      type: boolean
    - jsonPath: .spec.dryRun
      name: Dry Run
      type: boolean
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          ClusterKickPolicy manages the workloads of many namespaces, or restricts when they may restart, for example during a cluster-wide
          freeze. A KickPolicy in a namespace cannot loosen these restrictions.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec selects namespaces and defines when their workloads
              may restart.
            properties:
              adoption:
                description: |-
                  adoption controls what KICK assumes about running Pods when it first sees a workload, for example when you create the policy. With
                  Restart, the default, KICK restarts the workload unless timestamps show that its Pods are up to date.

                  With Trust, KICK assumes that the Pods have the content that was written before KICK first saw the workload, unless KICK saw that
                  change happen. Later changes trigger a restart, even if KICK is down at the time. Trust applies only if every policy that manages the
                  workload sets it.

                  The field has no effect without discovery.
                enum:
                - Restart
                - Trust
                type: string
              discovery:
                description: |-
                  discovery selects the workloads that KICK manages in each selected namespace. A cluster policy without discovery selects no
                  workloads. It only adds restrictions, such as a freeze, to workloads that another policy manages in those namespaces.
                properties:
                  dependencySelector:
                    description: |-
                      dependencySelector selects the Secrets and ConfigMaps whose changes trigger a restart, by their labels. By default all of them match.

                      Example: {matchLabels: {tier: db}}
                    properties:
                      matchExpressions:
                        description: matchExpressions is a list of label selector
                          requirements. The requirements are ANDed.
                        items:
                          description: |-
                            A label selector requirement is a selector that contains values, a key, and an operator that
                            relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector
                                applies to.
                              maxLength: 317
                              type: string
                            operator:
                              description: |-
                                operator represents a key's relationship to a set of values.
                                Valid operators are In, NotIn, Exists and DoesNotExist.
                              maxLength: 32
                              type: string
                            values:
                              description: |-
                                values is an array of string values. If the operator is In or NotIn,
                                the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                the values array must be empty. This array is replaced during a strategic
                                merge patch.
                              items:
                                maxLength: 63
                                type: string
                              maxItems: 1000
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - key
                          - operator
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: atomic
                      matchLabels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: |-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                          map is equivalent to an element of matchExpressions, whose key field is "key", the
                          operator is "In", and the values array contains only "value". The requirements are ANDed.
                        maxProperties: 64
                        type: object
                    type: object
                    x-kubernetes-map-type: atomic
                  generatedSources:
                    description: |-
                      generatedSources controls restarts for a Secret or ConfigMap that has the same controller owner as the workload, for example when a
                      database operator generates both. With Follow, the default, KICK restarts the workload. With Ignore, KICK leaves the change to the
                      operator.
                    enum:
                    - Follow
                    - Ignore
                    type: string
                  granularity:
                    default: Source
                    description: |-
                      granularity controls which changes of a Secret or ConfigMap trigger a restart. With Source, the default, any change of its content
                      does. With Key, only changes of the keys that the workload uses do.

                      With envFrom, or a volume without items or subPath, a workload uses every key. For a Secret or ConfigMap with more than 256 keys, any
                      change triggers a restart.
                    enum:
                    - Source
                    - Key
                    type: string
                  honor:
                    description: |-
                      honor makes KICK read the annotations of Stakater Reloader or Wave. The policy then manages only the workloads and sources that those
                      annotations opt in. The selectors still apply.

                      Example: [Reloader, Wave]
                    items:
                      description: Tool is another restart tool whose annotations
                        KICK can read.
                      enum:
                      - Reloader
                      - Wave
                      type: string
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  kinds:
                    description: |-
                      kinds lists the kinds of workloads to manage. Defaults to Deployment, StatefulSet and DaemonSet. Rollout requires the Helm chart
                      value argoRollouts.enabled=true.

                      Example: [Deployment, Rollout]
                    items:
                      description: WorkloadKind is a kind of workload that KICK can
                        restart.
                      enum:
                      - Deployment
                      - StatefulSet
                      - DaemonSet
                      - Rollout
                      type: string
                    maxItems: 4
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  reloader:
                    description: reloader holds the equivalents of Reloader's command-line
                      flags. It requires Reloader in honor.
                    properties:
                      annotations:
                        additionalProperties:
                          description: AnnotationName is the key of an annotation.
                          maxLength: 317
                          type: string
                        description: |-
                          annotations maps the standard name of a Reloader annotation to the custom name that you use instead. KICK then ignores the standard
                          name.

                          Example: {reloader.stakater.com/auto: example.com/auto}
                        maxProperties: 16
                        type: object
                      autoReloadAll:
                        description: |-
                          autoReloadAll also manages workloads that have no Reloader annotation, like Reloader's flag --auto-reload-all. A workload can opt out
                          with the annotation reloader.stakater.com/auto: "false". Defaults to false.
                        type: boolean
                    type: object
                  secretsStoreCSI:
                    description: |-
                      secretsStoreCSI controls whether a workload restarts when the Secrets Store CSI driver rotates the files that its Pods mount. Follow
                      requires the Helm chart value secretsStoreCSI.enabled=true. Defaults to Ignore.
                    enum:
                    - Follow
                    - Ignore
                    type: string
                  sourceKinds:
                    description: |-
                      sourceKinds lists the kinds of objects whose changes trigger a restart. Defaults to Secret and ConfigMap. The field does not
                      affect secretsStoreCSI.

                      Example: [ConfigMap]
                    items:
                      description: 'SourceKind is a kind of source: an object, such
                        as a Secret or ConfigMap, whose changes trigger restarts.'
                      enum:
                      - Secret
                      - ConfigMap
                      type: string
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  workloadSelector:
                    description: |-
                      workloadSelector selects workloads by their own metadata.labels, not by the labels of their Pod template. Use {} to select every
                      workload in the namespace.

                      Example: {matchLabels: {app: web}}
                    properties:
                      matchExpressions:
                        description: matchExpressions is a list of label selector
                          requirements. The requirements are ANDed.
                        items:
                          description: |-
                            A label selector requirement is a selector that contains values, a key, and an operator that
                            relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector
                                applies to.
                              maxLength: 317
                              type: string
                            operator:
                              description: |-
                                operator represents a key's relationship to a set of values.
                                Valid operators are In, NotIn, Exists and DoesNotExist.
                              maxLength: 32
                              type: string
                            values:
                              description: |-
                                values is an array of string values. If the operator is In or NotIn,
                                the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                the values array must be empty. This array is replaced during a strategic
                                merge patch.
                              items:
                                maxLength: 63
                                type: string
                              maxItems: 1000
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - key
                          - operator
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: atomic
                      matchLabels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: |-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                          map is equivalent to an element of matchExpressions, whose key field is "key", the
                          operator is "In", and the values array contains only "value". The requirements are ANDed.
                        maxProperties: 64
                        type: object
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - workloadSelector
                type: object
              dryRun:
                default: false
                description: |-
                  dryRun shows which workloads KICK would restart, without restarting them. A policy in dry-run mode does not restrict workloads that
                  an active policy manages, so you can also use dryRun to turn a freeze off. Defaults to false.
                type: boolean
              gitOps:
                default: {}
                description: gitOps makes restarts wait for Argo CD or Flux.
                properties:
                  provider:
                    default: None
                    description: |-
                      provider is the GitOps tool that deploys the workloads. With ArgoCD, each workload must belong to exactly one Application. With Flux,
                      it must belong to exactly one Kustomization or HelmRelease. Auto accepts either tool. Without such an owner, the restart waits. None,
                      the default, turns these checks off.
                    enum:
                    - None
                    - Auto
                    - ArgoCD
                    - Flux
                    type: string
                  requireReconciled:
                    default: true
                    description: |-
                      requireReconciled makes restarts wait until the owner is in sync. A workload with a failed Pod waits only for its own manifest.
                      The sync windows of an Argo CD project apply even with false. Defaults to true.
                    type: boolean
                type: object
              guard:
                default: Enforce
                description: |-
                  guard controls what the webhook does when anyone other than KICK sets the restartedAt annotation of a selected workload, as "kubectl
                  rollout restart" does.

                  Enforce, the default, denies the update. With Redirect, KICK takes over the restart and runs it when the policies allow it. Warn
                  allows the update with a warning. "Off" allows it silently (write the quotes in YAML).

                  Every mode lets you remove the annotation, or run "kubectl rollout undo".

                  If several active policies apply to a workload, the strictest mode wins. However, if this policy has no discovery and sets Enforce,
                  and another policy sets Redirect, then Redirect applies.
                enum:
                - Enforce
                - Redirect
                - Warn
                - "Off"
                type: string
              namespaceSelector:
                description: |-
                  namespaceSelector selects the namespaces that the policy applies to, by their labels. If you omit it, the policy applies to all
                  namespaces, including kube-system. The policy never applies to the namespace that KICK runs in.

                  Example: {matchLabels: {stage: production}}
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
                          maxLength: 317
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to a set of values.
                            Valid operators are In, NotIn, Exists and DoesNotExist.
                          maxLength: 32
                          type: string
                        values:
                          description: |-
                            values is an array of string values. If the operator is In or NotIn,
                            the values array must be non-empty. If the operator is Exists or DoesNotExist,
                            the values array must be empty. This array is replaced during a strategic
                            merge patch.
                          items:
                            maxLength: 63
                            type: string
                          maxItems: 1000
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    maxProperties: 64
                    type: object
                type: object
                x-kubernetes-map-type: atomic
              overrideRight:
                description: |-
                  overrideRight sets the permission that a user needs to bypass this policy with "kubectl kick restart --override". With Namespace, the
                  default, the user needs the RBAC verb "override" on kickrequests, which a RoleBinding can grant. With Cluster, the user also needs
                  the verb "override" on clusterkickpolicies, which only a ClusterRoleBinding can grant.
                enum:
                - Namespace
                - Cluster
                type: string
              restart:
                default: {}
                description: |-
                  restart controls the timing and order of restarts. If several policies apply to a workload, the longest quietPeriod and the longest
                  minInterval win, even if they are defaults.

                  The limit maxConcurrent counts the workloads of all selected namespaces together.
                properties:
                  canary:
                    description: |-
                      canary is the number of workloads that restart first when a change affects several workloads. The others keep their old Pods until
                      these canaries have succeeded. Defaults to 1 in a policy that selects workloads. Set 0 to restart all at once.

                      To choose a canary, give the workload the label kick.dev/canary: "true".

                      Example: 1
                    format: int32
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  canaryNamespaces:
                    description: |-
                      canaryNamespaces selects, by their labels, the namespaces from which KICK chooses the canaries for sharedSources. By default a canary
                      can be in any namespace of the policy.

                      Example: {matchLabels: {stage: staging}}
                    properties:
                      matchExpressions:
                        description: matchExpressions is a list of label selector
                          requirements. The requirements are ANDed.
                        items:
                          description: |-
                            A label selector requirement is a selector that contains values, a key, and an operator that
                            relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector
                                applies to.
                              maxLength: 317
                              type: string
                            operator:
                              description: |-
                                operator represents a key's relationship to a set of values.
                                Valid operators are In, NotIn, Exists and DoesNotExist.
                              maxLength: 32
                              type: string
                            values:
                              description: |-
                                values is an array of string values. If the operator is In or NotIn,
                                the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                the values array must be empty. This array is replaced during a strategic
                                merge patch.
                              items:
                                maxLength: 63
                                type: string
                              maxItems: 1000
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - key
                          - operator
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: atomic
                      matchLabels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: |-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                          map is equivalent to an element of matchExpressions, whose key field is "key", the
                          operator is "In", and the values array contains only "value". The requirements are ANDed.
                        maxProperties: 64
                        type: object
                    type: object
                    x-kubernetes-map-type: atomic
                  canarySoak:
                    default: 15s
                    description: |-
                      canarySoak is the soak time: how long the new Pods of a canary must stay ready, without a container restart, before the other
                      workloads restart. Defaults to 15s. Set 0s to wait only for the rollout.

                      Example: 2m
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  disruptionBudgets:
                    description: |-
                      disruptionBudgets controls whether restarts wait for PodDisruptionBudgets. With Respect, the default, a restart waits while a budget
                      allows no disruptions because Pods are missing or not ready, and workloads that share a budget restart one at a time. Ignore turns
                      these checks off, if every policy of the workload sets it.
                    enum:
                    - Respect
                    - Ignore
                    type: string
                  downtime:
                    description: |-
                      downtime controls whether KICK may restart an Argo Rollout if no Pod would be available during the restart. This affects every
                      Rollout with one replica. Refuse, the default, blocks such a restart. Accept allows it, if every policy that manages the workload
                      sets Accept.
                    enum:
                    - Refuse
                    - Accept
                    type: string
                  helm:
                    description: |-
                      helm controls whether restarts wait for the Helm release that owns the workload. With Wait, the default, a restart waits until Helm
                      has applied the manifests. A change from a failed upgrade can keep waiting. Ignore turns these checks off, if every policy of the
                      workload sets it.
                    enum:
                    - Wait
                    - Ignore
                    type: string
                  maxConcurrent:
                    description: |-
                      maxConcurrent is the maximum number of this policy's workloads that restart at the same time. A restart counts from when KICK
                      triggers it until the last old Pod is gone. By default only the Helm chart value maxConcurrentRestarts applies.

                      Example: 5
                    format: int32
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                  maxQuiet:
                    default: 60s
                    description: |-
                      maxQuiet is the longest time that KICK waits for a quiet period while changes keep arriving, counted from the first change. Defaults
                      to 60s.

                      Example: 5m
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  minInterval:
                    default: 30s
                    description: |-
                      minInterval is the minimum time between two restarts of the same workload. Defaults to 30s. Set 0s to turn the limit off.

                      If a Secret or ConfigMap keeps changing more often than this, the interval doubles with each restart, up to ten times minInterval and
                      at most one hour. The longer interval does not delay restarts for other Secrets and ConfigMaps.

                      Example: 2m
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  quietPeriod:
                    default: 5s
                    description: |-
                      quietPeriod is how long KICK waits after the last change, so that related changes cause only one restart. Defaults to 5s. With 0s
                      KICK restarts immediately, and new Pods may get the old content if their kubelet has not yet seen the change.

                      Example: 30s
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  rolloutDeadline:
                    default: 15m
                    description: |-
                      rolloutDeadline is how long a rollout may go without progress, such as another Pod being replaced or becoming available. After this
                      time, a restart by KICK is marked as failed, and KICK stops waiting for a rollout that it did not start. Defaults to 15m.

                      Example: 1h
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be positive, such as 15m
                      rule: '!self.matches(''^[^1-9]*0[^1-9]*$'')'
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  sharedSources:
                    description: |-
                      sharedSources lists Secrets and ConfigMaps that are copied to several namespaces, such as a CA bundle. KICK treats copies with the
                      same content as one change, and chooses its canaries from all namespaces of the policy. By default each namespace has its own
                      canaries. The field needs at least one canary, and is valid only in a ClusterKickPolicy.

                      Example: [configmap/ca-bundle, secret/registry]
                    items:
                      maxLength: 270
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              schedule:
                description: schedule limits restarts to maintenance windows, or forbids
                  them during a freeze. By default this policy allows restarts at
                  any time.
                properties:
                  expiry:
                    description: |-
                      expiry allows a restart outside the windows of this policy if the TLS certificate that the Pods are using expires within this time.
                      The key tls.crt must already hold a renewed certificate. It does not bypass the windows of other policies or of Argo CD. By default
                      KICK waits for the window, and only warns about the expiry.

                      Example: 24h
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: write numbers with the units w, d, h, m or s, such
                        as 90s, 2h 30m or 1d
                      rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                        *)+)$')
                  windows:
                    description: |-
                      windows lists the periods in which restarts are allowed or denied. Set cron and duration for a recurring window, or from and until
                      for a one-time window.

                      If you list any Allow window, restarts run only during Allow windows. Deny wins over Allow.
                    items:
                      description: |-
                        Window is a period of time. Set cron and duration for a recurring window, such as a nightly maintenance window. Set from and until for a
                        one-time window, such as a holiday freeze.
                      properties:
                        cron:
                          description: |-
                            cron is when a recurring window starts, as a standard cron expression with five fields. Restrict the day of month or the day of
                            week, but not both. Write days of the week as names or as 0 to 7, where both 0 and 7 are Sunday. Sun#2 is the second Sunday of the
                            month. You can also use @hourly, @daily, @weekly, @monthly and @yearly.

                            Example: 0 2 * * 1-5
                          maxLength: 256
                          minLength: 1
                          type: string
                        duration:
                          description: |-
                            duration is how long the window lasts, in elapsed time. It is required with cron. In a one-time window, you can use it instead of
                            until.

                            Example: 2h30m
                          maxLength: 32
                          type: string
                          x-kubernetes-validations:
                          - message: write numbers with the units w, d, h, m or s,
                              such as 90s, 2h 30m or 1d
                            rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                              *)+)$')
                          - message: must be positive, such as 2h
                            rule: '!self.matches(''^[^1-9]*0[^1-9]*$'')'
                        from:
                          description: |-
                            from is when a one-time window starts: a date, which means 00:00 on that day, or a date and time such as "2026-12-20 18:00". If you
                            set only until, the window has already started.

                            Example: "2026-12-20"
                          maxLength: 64
                          minLength: 1
                          type: string
                        kind:
                          description: kind is Allow for a window in which restarts
                            may run, or Deny for a window in which they must wait.
                          enum:
                          - Allow
                          - Deny
                          type: string
                        timeZone:
                          default: UTC
                          description: |-
                            timeZone is the IANA time zone for cron, from and until. It is case-insensitive. Defaults to UTC. If a daylight saving change skips
                            the start time, the window starts at the end of the skipped period. If a cron start time occurs twice, the window starts twice.

                            Example: Europe/Berlin
                          maxLength: 64
                          type: string
                        until:
                          description: |-
                            until is when a one-time window ends: a date, which includes that whole day, or a date and time such as "2027-01-04 08:00". If you
                            set from without until or duration, the window never ends.

                            Example: "2027-01-04"
                          maxLength: 64
                          minLength: 1
                          type: string
                      required:
                      - kind
                      type: object
                      x-kubernetes-validations:
                      - message: write cron and duration for a window that recurs,
                          or from and until for a window that happens once
                        rule: 'has(self.cron) ? has(self.duration) && !has(self.from)
                          && !has(self.until) : has(self.until) ? !has(self.duration)
                          : has(self.from)'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              scheduleOnly:
                description: |-
                  scheduleOnly turns the policy into a plain freeze: only schedule and suspend restrict restarts, and the defaults of other fields,
                  such as restart.quietPeriod, have no effect. The guard setting applies only while schedule or suspend blocks restarts. You cannot
                  combine scheduleOnly with discovery, gitOps.provider, restart.canary or restart.maxConcurrent. Defaults to false.
                type: boolean
              suspend:
                default: false
                description: |-
                  suspend blocks the restarts of all workloads that this policy applies to, even if another, active policy selects them too. KICK still
                  records changes. Defaults to false.
                type: boolean
            type: object
            x-kubernetes-validations:
            - message: scheduleOnly cannot be combined with discovery, gitOps.provider,
                restart.canary or restart.maxConcurrent; move them to another policy
              rule: '!has(self.scheduleOnly) || !self.scheduleOnly || !has(self.discovery)
                && !(has(self.restart) && (has(self.restart.canary) || has(self.restart.maxConcurrent)))
                && !(has(self.gitOps) && has(self.gitOps.provider) && self.gitOps.provider
                != ''None'')'
          status:
            description: status is the observed state of the policy. Only KICK writes
              it.
            properties:
              conditions:
                description: |-
                  conditions always contains Ready, Reconciling, Stalled, ScopeExclusive and SelectorsMatch. ScheduleCurrent is present if the policy
                  has a one-time window. IntegrationsAvailable is present if the policy uses Argo Rollouts or the Secrets Store CSI driver.
                  SecretsFollowed is present, and False, while KICK runs without permission to read Secrets.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              matchedWorkloads:
                description: matchedWorkloads is the number of workloads that the
                  policy selects. KICK updates the number at most once a minute.
                format: int32
                type: integer
              nextOpenings:
                description: |-
                  nextOpenings lists up to three upcoming periods in which the schedule allows restarts, not including the current period. It is absent
                  if the schedule always or never allows restarts.
                items:
                  description: Opening is a period in which a schedule allows restarts.
                  properties:
                    from:
                      description: from is the start of the period, as an RFC 3339
                        timestamp in the time zone of the window that determines it.
                      type: string
                    until:
                      description: until is the end of the period (exclusive). It
                        is absent if the period does not end within a year.
                      type: string
                  required:
                  - from
                  type: object
                maxItems: 3
                type: array
                x-kubernetes-list-type: atomic
              observedGeneration:
                description: observedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              observedSources:
                description: |-
                  observedSources is the number of distinct Secrets and ConfigMaps that the selected workloads use and that match
                  discovery.dependencySelector. KICK updates the number at most once a minute.
                format: int32
                type: integer
              unsuspendedWorkloads:
                description: unsuspendedWorkloads is the number of those workloads
                  that other policies restart although this policy is suspended.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
