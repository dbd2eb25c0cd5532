{{- /* Generated from config/ by "make chart"; DO NOT EDIT. */ -}}
{{- if .Values.crds.enabled }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kickpolicies.kick.dev
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
spec:
  group: kick.dev
  names:
    categories:
    - kick
    kind: KickPolicy
    listKind: KickPolicyList
    plural: kickpolicies
    shortNames:
    - kp
    singular: kickpolicy
  scope: Namespaced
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
      priority: 1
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
      priority: 1
      type: boolean
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: KickPolicy selects workloads that KICK restarts when the content
          of a Secret or ConfigMap they consume changes.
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
            description: spec selects workloads and says when they may restart.
            properties:
              adoption:
                description: |-
                  adoption says how KICK takes the running Pods when it first meets a workload or a source. Restart restarts the workload unless its
                  Pods provably have the content. Trust assumes that they have the content that KICK finds at its first read of a source, and acts
                  on every change of that content, including those during KICK's downtime.
                  Trust applies if every policy that manages the workload says so. The default is Restart.
                enum:
                - Restart
                - Trust
                type: string
              discovery:
                description: discovery selects the workloads to manage and the sources
                  whose changes count.
                properties:
                  dependencySelector:
                    description: |-
                      dependencySelector narrows the Secrets and ConfigMaps whose changes count, by the labels of the Secret or
                      ConfigMap. Without it every source that a selected workload consumes counts.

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
                      generatedSources says whether a source counts whose controller also owns the workload. An operator that generates both usually
                      reloads the source itself. The default is Follow.
                    enum:
                    - Follow
                    - Ignore
                    type: string
                  granularity:
                    default: Source
                    description: |-
                      granularity says which changes of a source count. With Source, any change of content counts. With Key, only the keys that the
                      workload consumes count. A workload names keys by secretKeyRef, configMapKeyRef, the items of a volume, or the subPath of a
                      mount. envFrom and a volume mounted as a whole consume every key. A source of more than 256 keys always counts as a whole.
                    enum:
                    - Source
                    - Key
                    type: string
                  honor:
                    description: |-
                      honor narrows the policy to the workloads that the annotations of these tools switch on, and to the sources that those annotations
                      name. The selectors still apply.

                      Example: [Reloader, Wave]
                    items:
                      description: Tool is another tool that restarts workloads, and
                        is told so by annotations.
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
                      kinds lists the kinds of workloads to manage. The default is Deployment, StatefulSet and DaemonSet. Rollout, of Argo Rollouts, also
                      needs the chart value argoRollouts.enabled.

                      Example: [Deployment, Rollout]
                    items:
                      description: WorkloadKind is a kind of workload KICK restarts.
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
                    description: reloader repeats the flags with which Reloader ran.
                      It needs Reloader in honor.
                    properties:
                      annotations:
                        additionalProperties:
                          description: AnnotationName is the key of an annotation.
                          maxLength: 317
                          type: string
                        description: |-
                          annotations maps the usual name of an annotation to the name that replaces it. The usual name then has no effect.

                          Example: {reloader.stakater.com/auto: example.com/auto}
                        maxProperties: 16
                        type: object
                      autoReloadAll:
                        description: |-
                          autoReloadAll also manages the workloads without annotations, as --auto-reload-all does. A workload opts out with
                          reloader.stakater.com/auto: "false".
                        type: boolean
                    type: object
                  secretsStoreCSI:
                    description: |-
                      secretsStoreCSI says whether a workload restarts when the Secrets Store CSI driver rotates the files of its Pods. Follow also needs
                      the chart value secretsStoreCSI.enabled. The default is Ignore.
                    enum:
                    - Follow
                    - Ignore
                    type: string
                  sourceKinds:
                    description: |-
                      sourceKinds lists the kinds of sources whose changes count. The default is Secret and ConfigMap. It does not affect secretsStoreCSI.

                      Example: [ConfigMap]
                    items:
                      description: SourceKind is a kind of object whose content workloads
                        consume.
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
                      workloadSelector selects workloads by their own labels, not by the labels of their Pods. Write {} to select every workload of the
                      namespace.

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
                  dryRun shows which workloads KICK would restart, and restarts none. The request of a stale workload waits in phase
                  WaitingForGate with reason DryRun, and continues as soon as dryRun is false. If a policy that is neither suspended nor dry
                  selects the same workload, that policy decides. The guard of a dry policy only warns.
                type: boolean
              gitOps:
                default: {}
                description: gitOps makes restarts wait for the tool that deploys
                  the workload.
                properties:
                  provider:
                    default: None
                    description: |-
                      provider is the tool that deploys the workloads. With ArgoCD or Flux, each workload has to belong to exactly one object of that
                      tool. Auto accepts either tool. A workload without such an owner waits. None turns the check off.
                    enum:
                    - None
                    - Auto
                    - ArgoCD
                    - Flux
                    type: string
                  requireReconciled:
                    default: true
                    description: |-
                      requireReconciled makes restarts wait until the owner is in sync. With false, KICK ignores the sync state. The sync windows of
                      an Argo CD project still apply.
                    type: boolean
                type: object
              guard:
                default: Enforce
                description: |-
                  guard applies when somebody other than KICK sets the annotation kubectl.kubernetes.io/restartedAt on the Pod template of a
                  selected workload. Enforce refuses the write and explains how to ask KICK for a restart. Redirect takes the annotation out of the
                  write, and KICK restarts the workload in the writer's name when its policies permit. Warn allows the write with a warning. Off
                  allows the write. Every mode allows removing the annotation, and returning to the value of an existing revision (kubectl rollout
                  undo). In YAML, "Off" needs its quotes.
                enum:
                - Enforce
                - Redirect
                - Warn
                - "Off"
                type: string
              restart:
                default: {}
                description: restart sets the pace of restarts.
                properties:
                  canary:
                    description: |-
                      canary is how many of the workloads that a change concerns restart first. The others follow when those have succeeded, and wait
                      if one fails. The label kick.dev/canary: "true" puts a workload first. Otherwise KICK prefers Deployments with a rolling update,
                      and then workloads with few Pods. By default all workloads restart at once.

                      Example: 1
                    format: int32
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  canaryNamespaces:
                    description: |-
                      canaryNamespaces selects, by their labels, the namespaces that supply the canaries of sharedSources. Workloads in other namespaces
                      can then neither block a change nor pass it for the rest. By default every namespace of the policy can supply a canary.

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
                      canarySoak is how long the new Pods of a canary have to stay ready, without a container restart, before the other workloads follow.
                      With 0s they follow as soon as the canary's rollout is complete.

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
                      disruptionBudgets says whether restarts respect the PodDisruptionBudgets of their Pods. With Respect, the default, a restart waits
                      while a budget has no room because Pods are missing, and the workloads of one budget restart one at a time.
                    enum:
                    - Respect
                    - Ignore
                    type: string
                  downtime:
                    description: |-
                      downtime says whether an Argo Rollout may restart if no Pod would serve meanwhile. Its controller starts no Pod ahead, so this
                      concerns every Rollout with one replica. Accept applies if every policy that manages the workload says so. The default is Refuse.
                    enum:
                    - Refuse
                    - Accept
                    type: string
                  helm:
                    description: |-
                      helm says whether restarts wait for Helm. With Wait, the default, a restart waits until Helm has applied the manifests of the
                      release that owns the workload. A change that belongs to a failed upgrade restarts nothing.
                    enum:
                    - Wait
                    - Ignore
                    type: string
                  maxConcurrent:
                    description: |-
                      maxConcurrent is how many workloads of the policy may restart at the same time. A restart counts from its stamp until its
                      last old Pod is gone. By default only the limit of the whole cluster applies (--max-concurrent-restarts).

                      Example: 5
                    format: int32
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                  maxQuiet:
                    default: 60s
                    description: |-
                      maxQuiet caps the wait for a quiet period. It counts from the first change.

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
                      minInterval is the shortest time between two restarts of one workload. For a source that keeps changing more often than this, it
                      doubles with each restart, up to ten times its value and at most an hour. Other changes do not wait for the longer interval.
                      0s sets no limit.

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
                      quietPeriod is how long KICK waits after the last change, so that related changes lead to one restart. With 0s KICK acts at
                      once. New Pods may then start before their kubelet has seen the change, and run with the old content.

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
                      rolloutDeadline is how long a rollout may go without progress, such as another Pod being replaced or becoming available. After
                      the deadline KICK's own restart fails, and somebody else's rollout no longer holds a restart back. A rollout that makes progress
                      may take any time.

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
                      sharedSources names the Secrets and ConfigMaps that are copied between the namespaces of a ClusterKickPolicy. Copies with equal
                      content count as one change, and its canaries are chosen among all those namespaces. The field needs canary. A KickPolicy cannot
                      have it.

                      Example: [configmap/ca-bundle, secret/registry]
                    items:
                      maxLength: 270
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              schedule:
                description: schedule says when restarts may run. Without windows
                  they may run at any time.
                properties:
                  expiry:
                    description: |-
                      expiry lets a restart pass the closed windows of this policy so long before the certificate ends that the Pods run on. It applies
                      if the key tls.crt of a source holds a certificate that ends later. By default KICK only warns.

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
                      windows permit or forbid restarts while they are active. As soon as one Allow window is listed, restarts may run
                      only while an Allow window is active; with Deny windows alone they may run at any other time. A Deny window
                      always wins.
                    items:
                      description: Window is a span of time. With cron and duration
                        it recurs. With from and until it happens once, as a freeze
                        does.
                      properties:
                        cron:
                          description: |-
                            cron says when the window begins, in the five fields of cron: minute, hour, day of month, month, day of week. If
                            both days are restricted, either may match. Days of the week are names, or 0 to 7, where both 0 and 7 are Sunday. @hourly,
                            @daily, @weekly, @monthly and @yearly work too.

                            Example: 0 2 * * 1-5
                          maxLength: 256
                          minLength: 1
                          type: string
                        duration:
                          description: |-
                            duration is how long the window lasts, in elapsed time, with the units w, d, h, m and s. A day is 24 hours. It is required with
                            cron, and may take the place of until.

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
                            from is the first day of a window that happens once, or its start with a time of day, such as "2026-12-20 18:00". A window with
                            until alone has begun already.

                            Example: "2026-12-20"
                          maxLength: 64
                          minLength: 1
                          type: string
                        kind:
                          description: kind says whether the window permits restarts
                            (Allow) or forbids them (Deny).
                          enum:
                          - Allow
                          - Deny
                          type: string
                        timeZone:
                          default: UTC
                          description: |-
                            timeZone is the IANA time zone of cron, from and until, in any letter case. The default is UTC, whatever zone KICK runs in. If
                            the clocks skip a start, the window begins at the end of the gap. If the clocks repeat a start of cron, the window begins twice.

                            Example: Europe/Berlin
                          maxLength: 64
                          type: string
                        until:
                          description: |-
                            until is the last day of a window that happens once. That whole day is included. With a time of day, such as "2027-01-04 08:00",
                            the window ends at that time. A window with from alone does not end.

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
              suspend:
                default: false
                description: |-
                  suspend holds back every restart of this policy. KICK still records changes. Requests wait in phase WaitingForGate with reason
                  PolicySuspended, and continue as soon as suspend is false.
                type: boolean
            required:
            - discovery
            type: object
          status:
            description: status is written by KICK alone.
            properties:
              conditions:
                description: |-
                  conditions always holds Ready, Reconciling, Stalled, ScopeExclusive and SelectorsMatch. A policy that has a window with dates
                  also has ScheduleCurrent. One that asks for Rollouts or follows CSI also has IntegrationsAvailable. SecretsFollowed is
                  present, and False, while KICK runs without permission on Secrets.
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
                description: |-
                  matchedWorkloads is the number of workloads that the policy selects. KICK samples the number at most once a minute, so it may
                  lag behind the cluster.
                format: int32
                type: integer
              nextOpenings:
                description: |-
                  nextOpenings lists the next periods in which the schedule permits restarts, without the present period. It is absent if the
                  schedule is always open or never opens.
                items:
                  description: Opening is a period in which a schedule permits restarts.
                  properties:
                    from:
                      description: from is the start of the period, as RFC 3339 in
                        the time zone of the deciding window.
                      type: string
                    until:
                      description: until is the first instant after the period. It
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
                  observedSources is the number of distinct Secrets and ConfigMaps in the namespace that the selected workloads
                  consume and the dependency selector admits. Sampled like matchedWorkloads.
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
{{- end }}
