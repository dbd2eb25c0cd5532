---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: kickrequests.kick.dev
spec:
  group: kick.dev
  names:
    categories:
    - kick
    kind: KickRequest
    listKind: KickRequestList
    plural: kickrequests
    shortNames:
    - kr
    singular: kickrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.targetRef.kind
      name: Target Kind
      type: string
    - jsonPath: .spec.targetRef.name
      name: Target
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.latestObservedDependencyChange
      name: Changed
      type: date
    - jsonPath: .status.gate.requeueAt
      name: Opens
      type: string
    - jsonPath: .status.owner.provider
      name: Provider
      priority: 1
      type: string
    - jsonPath: .status.owner.name
      name: Owner
      priority: 1
      type: string
    - jsonPath: .status.causes[0].kind
      name: Cause Kind
      priority: 1
      type: string
    - jsonPath: .status.causes[0].name
      name: Cause
      priority: 1
      type: string
    - jsonPath: .status.currentRollout.revision
      name: Revision
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KickRequest is the restart of one workload, and is named after the workload. KICK creates the request when a source of the
          workload changes, and deletes the request some time after its end.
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
            description: spec names the workload.
            properties:
              manual:
                description: |-
                  manual asks for a restart by hand, as if a source had changed. The restart skips the quiet period and the minimum interval. It
                  waits for windows and GitOps checks, unless override is set.
                properties:
                  clusterOverride:
                    description: |-
                      clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                      clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                    type: boolean
                  override:
                    description: |-
                      override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                      The user needs the verb override on kickrequests. KICK ignores
                      the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                      concurrent restarts still apply.
                    type: boolean
                  reason:
                    description: reason explains the restart to later readers.
                    maxLength: 1024
                    type: string
                  requestedAt:
                    description: |-
                      requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                      that were created later need no restart. Set a later time to ask again.

                      Example: 2026-08-06T08:20:00.000000Z
                    format: date-time
                    maxLength: 32
                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                    type: string
                  requestedBy:
                    description: requestedBy is the name of the user who asks. The
                      webhook refuses any other name.
                    maxLength: 512
                    minLength: 1
                    type: string
                required:
                - requestedAt
                - requestedBy
                type: object
              proceed:
                description: proceed lets the workloads go on that wait for this one
                  as their canary. kubectl kick proceed sets it.
                properties:
                  clusterOverride:
                    description: |-
                      clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                      clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                    type: boolean
                  override:
                    description: override is needed where a ClusterKickPolicy asks
                      for the canary. The user needs the verb override on kickrequests.
                    type: boolean
                  requestedBy:
                    description: requestedBy is the name of the user who says so.
                      The webhook refuses any other name.
                    maxLength: 512
                    minLength: 1
                    type: string
                  stamp:
                    description: stamp names the restart, by the stamp of status.currentRollout
                      or else by its startedAt. A later restart counts again.
                    maxLength: 64
                    minLength: 1
                    type: string
                required:
                - requestedBy
                - stamp
                type: object
              targetRef:
                description: targetRef is the workload, in the request's own namespace.
                  It cannot change.
                properties:
                  apiVersion:
                    description: apiVersion of the workload.
                    enum:
                    - apps/v1
                    - argoproj.io/v1alpha1
                    type: string
                  kind:
                    description: kind of the workload.
                    enum:
                    - Deployment
                    - StatefulSet
                    - DaemonSet
                    - Rollout
                    type: string
                  name:
                    description: name of the workload.
                    maxLength: 253
                    minLength: 1
                    type: string
                  uid:
                    description: uid of the workload.
                    maxLength: 128
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
                x-kubernetes-validations:
                - message: targetRef is immutable; KICK makes one request per workload
                  rule: self == oldSelf
            required:
            - targetRef
            type: object
          status:
            description: status is written by KICK alone.
            properties:
              adoptedAt:
                description: |-
                  adoptedAt is when KICK first saw the workload under policies with adoption Trust. Content that KICK found in a source by then
                  restarts nothing. The request stays for as long as it has this field.
                format: date-time
                type: string
              argoRelease:
                description: |-
                  argoRelease is the release of an Argo Rollout that the waiting change belongs to. It stays until the request ends, so that KICK
                  still knows the release after a revert.
                properties:
                  changesFrom:
                    description: changesFrom is the earliest time of a change that
                      belongs to the release. The latest is one quiet period after
                      startedAt.
                    format: date-time
                    type: string
                  podTemplateHash:
                    description: podTemplateHash is the label rollouts-pod-template-hash
                      of the release's Pods.
                    type: string
                  startedAt:
                    description: startedAt is when the release began.
                    format: date-time
                    type: string
                required:
                - changesFrom
                - podTemplateHash
                - startedAt
                type: object
              causes:
                description: causes lists the changes the request is about, newest
                  first, at most 16.
                items:
                  description: SourceChange is the last change of one source that
                    concerns the workload.
                  properties:
                    changedAt:
                      description: changedAt is when the content changed, on the API
                        server's clock, with microseconds.
                      format: date-time
                      type: string
                    keys:
                      description: keys lists up to 16 changed keys that the workload
                        consumes. It is set only with granularity Key.
                      items:
                        type: string
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: atomic
                    kind:
                      description: 'kind of the source: Secret, ConfigMap or SecretProviderClass,
                        or Manual for a restart that a person asked for.'
                      enum:
                      - Secret
                      - ConfigMap
                      - SecretProviderClass
                      - Manual
                      type: string
                    name:
                      description: name of the source, in the request's namespace.
                        For a restart by hand, the name of the user.
                      type: string
                  required:
                  - changedAt
                  - kind
                  - name
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - kind
                - name
                x-kubernetes-list-type: map
              causesOmitted:
                description: causesOmitted counts the causes beyond those listed.
                format: int32
                type: integer
              certificate:
                description: certificate is the certificate that the stale Pods run
                  on, while a wait may keep a renewed one from them.
                properties:
                  endsAt:
                    description: endsAt is the end of the certificate's validity.
                    format: date-time
                    type: string
                  kind:
                    description: kind of the source.
                    type: string
                  name:
                    description: name of the source.
                    type: string
                  warnedAt:
                    description: warnedAt is when KICK found that the certificate
                      may end before the restart runs.
                    format: date-time
                    type: string
                required:
                - endsAt
                - kind
                - name
                type: object
              completedAt:
                description: |-
                  completedAt is when the request ended. KICK deletes the request after --request-ttl, or after --history-ttl if it has a history.
                  A failed request stays until the workload is rolled out with the change.
                format: date-time
                type: string
              conditions:
                description: conditions always holds Ready, Reconciling, Stalled and
                  Restarted.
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
              currentRollout:
                description: currentRollout is the running restart in phase Executing,
                  and the last rollout of the request in other phases.
                properties:
                  attempts:
                    description: attempts counts how often the stamp was issued again
                      because somebody removed it.
                    format: int32
                    type: integer
                  before:
                    description: before describes the workload when the restart was
                      decided.
                    properties:
                      replicas:
                        description: replicas is how many Pods should run.
                        format: int32
                        type: integer
                      unready:
                        description: |-
                          unready names the places of up to 64 Pods that are not ready: the node in a DaemonSet, and the Pod in a StatefulSet. The place of
                          a Deployment's Pod, or of a Pod that does not exist, is empty.
                        items:
                          maxLength: 253
                          type: string
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - replicas
                    type: object
                  canary:
                    description: canary says for which change this restart goes first,
                      and why. It is empty if no workload waits for it.
                    type: string
                  covers:
                    description: covers lists the newest 256 changes that KICK knew
                      when it decided. The Pods of this rollout carry at least this
                      content.
                    items:
                      description: SourceChange is the last change of one source that
                        concerns the workload.
                      properties:
                        changedAt:
                          description: changedAt is when the content changed, on the
                            API server's clock, with microseconds.
                          format: date-time
                          type: string
                        keys:
                          description: keys lists up to 16 changed keys that the workload
                            consumes. It is set only with granularity Key.
                          items:
                            type: string
                          maxItems: 16
                          type: array
                          x-kubernetes-list-type: atomic
                        kind:
                          description: 'kind of the source: Secret, ConfigMap or SecretProviderClass,
                            or Manual for a restart that a person asked for.'
                          enum:
                          - Secret
                          - ConfigMap
                          - SecretProviderClass
                          - Manual
                          type: string
                        name:
                          description: name of the source, in the request's namespace.
                            For a restart by hand, the name of the user.
                          type: string
                      required:
                      - changedAt
                      - kind
                      - name
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-map-keys:
                    - kind
                    - name
                    x-kubernetes-list-type: map
                  coversThrough:
                    description: coversThrough applies to the sources that do not
                      fit into covers. The rollout covers their changes up to this
                      time.
                    format: date-time
                    type: string
                  draft:
                    description: draft moves into status.history once the stamp is
                      on the workload.
                    properties:
                      alsoAsked:
                        description: alsoAsked lists the earlier restarts by hand
                          that this restart served too, oldest first. Long reasons
                          are cut.
                        items:
                          description: ManualRestart asks for a restart by hand.
                          properties:
                            clusterOverride:
                              description: |-
                                clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                                clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                              type: boolean
                            override:
                              description: |-
                                override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                                The user needs the verb override on kickrequests. KICK ignores
                                the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                                concurrent restarts still apply.
                              type: boolean
                            reason:
                              description: reason explains the restart to later readers.
                              maxLength: 1024
                              type: string
                            requestedAt:
                              description: |-
                                requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                                that were created later need no restart. Set a later time to ask again.

                                Example: 2026-08-06T08:20:00.000000Z
                              format: date-time
                              maxLength: 32
                              pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                              type: string
                            requestedBy:
                              description: requestedBy is the name of the user who
                                asks. The webhook refuses any other name.
                              maxLength: 512
                              minLength: 1
                              type: string
                          required:
                          - requestedAt
                          - requestedBy
                          type: object
                        maxItems: 10
                        type: array
                        x-kubernetes-list-type: atomic
                      endedAt:
                        description: endedAt is when the restart got its result.
                        format: date-time
                        type: string
                      expiry:
                        description: expiry is set if schedule.expiry let the restart
                          pass closed windows.
                        properties:
                          certificate:
                            description: certificate is the certificate that the Pods
                              ran on.
                            properties:
                              endsAt:
                                description: endsAt is the end of the certificate's
                                  validity.
                                format: date-time
                                type: string
                              kind:
                                description: kind of the source.
                                type: string
                              name:
                                description: name of the source.
                                type: string
                              warnedAt:
                                description: warnedAt is when KICK found that the
                                  certificate may end before the restart runs.
                                format: date-time
                                type: string
                            required:
                            - endsAt
                            - kind
                            - name
                            type: object
                          policies:
                            description: policies names up to four policies whose
                              windows were closed, each with its kind.
                            items:
                              type: string
                            maxItems: 4
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - certificate
                        - policies
                        type: object
                      failure:
                        description: failure is the beginning of the message with
                          which the request failed. It stays if the restart succeeds
                          after all.
                        type: string
                      manual:
                        description: manual says who asked for the restart, and why.
                          Its override is true only if KICK honored the override.
                        properties:
                          clusterOverride:
                            description: |-
                              clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                              clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                            type: boolean
                          override:
                            description: |-
                              override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                              The user needs the verb override on kickrequests. KICK ignores
                              the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                              concurrent restarts still apply.
                            type: boolean
                          reason:
                            description: reason explains the restart to later readers.
                            maxLength: 1024
                            type: string
                          requestedAt:
                            description: |-
                              requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                              that were created later need no restart. Set a later time to ask again.

                              Example: 2026-08-06T08:20:00.000000Z
                            format: date-time
                            maxLength: 32
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                            type: string
                          requestedBy:
                            description: requestedBy is the name of the user who asks.
                              The webhook refuses any other name.
                            maxLength: 512
                            minLength: 1
                            type: string
                        required:
                        - requestedAt
                        - requestedBy
                        type: object
                      proceeded:
                        description: 'proceeded lists up to four canaries that count
                          as passed by a person''s word: those that this restart followed,
                          or its own workload.'
                        items:
                          description: CanaryPassage says who let workloads go on
                            without the success of their canary.
                          properties:
                            canary:
                              description: canary is the workload, such as deployment/web.
                                A canary of another namespace is not named.
                              type: string
                            override:
                              description: override is true if the user gave an override.
                              type: boolean
                            requestedBy:
                              description: requestedBy is the name of the user.
                              type: string
                          required:
                          - canary
                          - requestedBy
                          type: object
                        maxItems: 4
                        type: array
                        x-kubernetes-list-type: atomic
                      replacedRestartAt:
                        description: |-
                          replacedRestartAt is the time for which somebody had scheduled a restart of the Argo Rollout. KICK has overwritten that value of
                          spec.restartAt, so the scheduled restart does not happen.
                        type: string
                      result:
                        description: |-
                          result is Succeeded, Superseded (another rollout took over), RolloutFailed, RolloutDeadlineExceeded, RolledBack or StampRemoved.
                          It is empty while the restart is under way.
                        type: string
                      served:
                        description: served is true if a Pod was available when the
                          restart succeeded. The rollout of a workload without Pods
                          proves nothing.
                        type: boolean
                      sources:
                        description: sources lists the newest four changes that the
                          Pods lacked, without their keys.
                        items:
                          description: SourceChange is the last change of one source
                            that concerns the workload.
                          properties:
                            changedAt:
                              description: changedAt is when the content changed,
                                on the API server's clock, with microseconds.
                              format: date-time
                              type: string
                            keys:
                              description: keys lists up to 16 changed keys that the
                                workload consumes. It is set only with granularity
                                Key.
                              items:
                                type: string
                              maxItems: 16
                              type: array
                              x-kubernetes-list-type: atomic
                            kind:
                              description: 'kind of the source: Secret, ConfigMap
                                or SecretProviderClass, or Manual for a restart that
                                a person asked for.'
                              enum:
                              - Secret
                              - ConfigMap
                              - SecretProviderClass
                              - Manual
                              type: string
                            name:
                              description: name of the source, in the request's namespace.
                                For a restart by hand, the name of the user.
                              type: string
                          required:
                          - changedAt
                          - kind
                          - name
                          type: object
                        maxItems: 4
                        type: array
                        x-kubernetes-list-type: atomic
                      sourcesOmitted:
                        description: sourcesOmitted counts the changes beyond those
                          listed.
                        format: int32
                        type: integer
                      startedAt:
                        description: startedAt is when KICK stamped the Pod template.
                        format: date-time
                        type: string
                      waited:
                        description: waited says what held the restart back.
                        properties:
                          reasons:
                            description: reasons lists each reason to wait once, in
                              the order of their first appearance.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          since:
                            description: since is when the first wait began.
                            format: date-time
                            type: string
                        required:
                        - reasons
                        - since
                        type: object
                    required:
                    - startedAt
                    type: object
                  issued:
                    description: issued is true once KICK has seen the stamp on the
                      workload. If the stamp is missing later, somebody removed it.
                    type: boolean
                  manual:
                    description: manual is true if spec.manual asked for this restart.
                    type: boolean
                  replacedAt:
                    description: |-
                      replacedAt is when all new Pods had taken over while old Pods were still shutting down. The field is absent if the old Pods
                      ended promptly.
                    format: date-time
                    type: string
                  revision:
                    description: revision is the ReplicaSet or ControllerRevision
                      of this rollout, known once it is complete.
                    type: string
                  silentNodes:
                    description: silentNodes names up to 256 nodes that were not ready
                      when the request ended. An old Pod may still run there.
                    items:
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: atomic
                  soaking:
                    description: soaking is true until the new Pods of a canary have
                      stayed ready for restart.canarySoak.
                    type: boolean
                  stamp:
                    description: |-
                      stamp is the value that KICK issues: the restartedAt annotation, RFC 3339 with nanoseconds, or spec.restartAt of an Argo Rollout.
                      Empty when the Pods were found to carry the change without a restart by KICK.
                    type: string
                  startedAt:
                    description: |-
                      startedAt is when the rollout began: when KICK wrote or found its stamp, or when a pause or OnDelete stopped holding the rollout.
                      Until issued is true, it is the time of the decision. Without a stamp, it is when the Pods were judged.
                    format: date-time
                    type: string
                  streak:
                    description: |-
                      streak counts the restarts in a row, up to four, for sources that kept changing more often than the minimum interval. Each of them
                      doubles the interval for such sources.
                    format: int32
                    type: integer
                  streakWriters:
                    description: streakWriters names the sources that kept changing
                      before this restart, and the field managers that write them.
                    type: string
                  waitedFor:
                    description: |-
                      waitedFor is the last reason that held this restart back, such as OutsideSchedule. It is empty if the restart waited only for
                      the quiet period.
                    type: string
                required:
                - startedAt
                type: object
              gate:
                description: |-
                  gate says what holds the restart back, while the phase is WaitingForGate, WaitingForOwner or
                  WaitingForApplicationSync.
                properties:
                  canary:
                    description: canary is the workload that the restart waits for,
                      such as deployment/web.
                    type: string
                  canaryUID:
                    description: |-
                      canaryUID is the UID of that workload if it is in another namespace. The field canary is then empty, because the readers of this
                      request may have no access to that namespace.
                    type: string
                  endsAt:
                    description: endsAt is when the quiet period or the minimum interval
                      ends, RFC 3339 in UTC. A further change can move it.
                    type: string
                  message:
                    description: message explains the wait.
                    type: string
                  overridable:
                    description: overridable is true if a restart by hand with an
                      override passes this check.
                    type: boolean
                  policies:
                    description: |-
                      policies names the policies that hold the restart, each with its kind, such as ClusterKickPolicy/freeze. For a limit on
                      concurrent restarts, the message names the policy.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  reason:
                    description: reason is the first check that blocks, also shown
                      by the conditions.
                    type: string
                  requeueAt:
                    description: |-
                      requeueAt is the next instant at which the schedules of all policies are open, RFC 3339 in the time zone of the
                      window that decides it. Absent when the gate does not wait for an instant.
                    type: string
                required:
                - reason
                type: object
              history:
                description: history lists the last ten restarts, newest first.
                items:
                  description: RestartRecord describes one restart by KICK.
                  properties:
                    alsoAsked:
                      description: alsoAsked lists the earlier restarts by hand that
                        this restart served too, oldest first. Long reasons are cut.
                      items:
                        description: ManualRestart asks for a restart by hand.
                        properties:
                          clusterOverride:
                            description: |-
                              clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                              clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                            type: boolean
                          override:
                            description: |-
                              override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                              The user needs the verb override on kickrequests. KICK ignores
                              the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                              concurrent restarts still apply.
                            type: boolean
                          reason:
                            description: reason explains the restart to later readers.
                            maxLength: 1024
                            type: string
                          requestedAt:
                            description: |-
                              requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                              that were created later need no restart. Set a later time to ask again.

                              Example: 2026-08-06T08:20:00.000000Z
                            format: date-time
                            maxLength: 32
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                            type: string
                          requestedBy:
                            description: requestedBy is the name of the user who asks.
                              The webhook refuses any other name.
                            maxLength: 512
                            minLength: 1
                            type: string
                        required:
                        - requestedAt
                        - requestedBy
                        type: object
                      maxItems: 10
                      type: array
                      x-kubernetes-list-type: atomic
                    endedAt:
                      description: endedAt is when the restart got its result.
                      format: date-time
                      type: string
                    expiry:
                      description: expiry is set if schedule.expiry let the restart
                        pass closed windows.
                      properties:
                        certificate:
                          description: certificate is the certificate that the Pods
                            ran on.
                          properties:
                            endsAt:
                              description: endsAt is the end of the certificate's
                                validity.
                              format: date-time
                              type: string
                            kind:
                              description: kind of the source.
                              type: string
                            name:
                              description: name of the source.
                              type: string
                            warnedAt:
                              description: warnedAt is when KICK found that the certificate
                                may end before the restart runs.
                              format: date-time
                              type: string
                          required:
                          - endsAt
                          - kind
                          - name
                          type: object
                        policies:
                          description: policies names up to four policies whose windows
                            were closed, each with its kind.
                          items:
                            type: string
                          maxItems: 4
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - certificate
                      - policies
                      type: object
                    failure:
                      description: failure is the beginning of the message with which
                        the request failed. It stays if the restart succeeds after
                        all.
                      type: string
                    manual:
                      description: manual says who asked for the restart, and why.
                        Its override is true only if KICK honored the override.
                      properties:
                        clusterOverride:
                          description: |-
                            clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                            clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                          type: boolean
                        override:
                          description: |-
                            override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                            The user needs the verb override on kickrequests. KICK ignores
                            the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                            concurrent restarts still apply.
                          type: boolean
                        reason:
                          description: reason explains the restart to later readers.
                          maxLength: 1024
                          type: string
                        requestedAt:
                          description: |-
                            requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                            that were created later need no restart. Set a later time to ask again.

                            Example: 2026-08-06T08:20:00.000000Z
                          format: date-time
                          maxLength: 32
                          pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                          type: string
                        requestedBy:
                          description: requestedBy is the name of the user who asks.
                            The webhook refuses any other name.
                          maxLength: 512
                          minLength: 1
                          type: string
                      required:
                      - requestedAt
                      - requestedBy
                      type: object
                    proceeded:
                      description: 'proceeded lists up to four canaries that count
                        as passed by a person''s word: those that this restart followed,
                        or its own workload.'
                      items:
                        description: CanaryPassage says who let workloads go on without
                          the success of their canary.
                        properties:
                          canary:
                            description: canary is the workload, such as deployment/web.
                              A canary of another namespace is not named.
                            type: string
                          override:
                            description: override is true if the user gave an override.
                            type: boolean
                          requestedBy:
                            description: requestedBy is the name of the user.
                            type: string
                        required:
                        - canary
                        - requestedBy
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-type: atomic
                    replacedRestartAt:
                      description: |-
                        replacedRestartAt is the time for which somebody had scheduled a restart of the Argo Rollout. KICK has overwritten that value of
                        spec.restartAt, so the scheduled restart does not happen.
                      type: string
                    result:
                      description: |-
                        result is Succeeded, Superseded (another rollout took over), RolloutFailed, RolloutDeadlineExceeded, RolledBack or StampRemoved.
                        It is empty while the restart is under way.
                      type: string
                    served:
                      description: served is true if a Pod was available when the
                        restart succeeded. The rollout of a workload without Pods
                        proves nothing.
                      type: boolean
                    sources:
                      description: sources lists the newest four changes that the
                        Pods lacked, without their keys.
                      items:
                        description: SourceChange is the last change of one source
                          that concerns the workload.
                        properties:
                          changedAt:
                            description: changedAt is when the content changed, on
                              the API server's clock, with microseconds.
                            format: date-time
                            type: string
                          keys:
                            description: keys lists up to 16 changed keys that the
                              workload consumes. It is set only with granularity Key.
                            items:
                              type: string
                            maxItems: 16
                            type: array
                            x-kubernetes-list-type: atomic
                          kind:
                            description: 'kind of the source: Secret, ConfigMap or
                              SecretProviderClass, or Manual for a restart that a
                              person asked for.'
                            enum:
                            - Secret
                            - ConfigMap
                            - SecretProviderClass
                            - Manual
                            type: string
                          name:
                            description: name of the source, in the request's namespace.
                              For a restart by hand, the name of the user.
                            type: string
                        required:
                        - changedAt
                        - kind
                        - name
                        type: object
                      maxItems: 4
                      type: array
                      x-kubernetes-list-type: atomic
                    sourcesOmitted:
                      description: sourcesOmitted counts the changes beyond those
                        listed.
                      format: int32
                      type: integer
                    startedAt:
                      description: startedAt is when KICK stamped the Pod template.
                      format: date-time
                      type: string
                    waited:
                      description: waited says what held the restart back.
                      properties:
                        reasons:
                          description: reasons lists each reason to wait once, in
                            the order of their first appearance.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                        since:
                          description: since is when the first wait began.
                          format: date-time
                          type: string
                      required:
                      - reasons
                      - since
                      type: object
                  required:
                  - startedAt
                  type: object
                maxItems: 10
                type: array
                x-kubernetes-list-type: atomic
              latestObservedDependencyChange:
                description: latestObservedDependencyChange is the latest change of
                  any source in scope, with microseconds.
                format: date-time
                type: string
              observedGeneration:
                description: observedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              owner:
                description: owner is the GitOps object that deploys the workload.
                  It is set if a policy names a provider and KICK has found the object.
                properties:
                  kind:
                    description: 'kind of the object: Application, Kustomization or
                      HelmRelease.'
                    type: string
                  name:
                    description: name of the object.
                    type: string
                  namespace:
                    description: namespace of the object.
                    type: string
                  project:
                    description: project is the AppProject of an Application, whose
                      sync windows count.
                    type: string
                  provider:
                    description: 'provider is the tool: ArgoCD or Flux.'
                    enum:
                    - None
                    - Auto
                    - ArgoCD
                    - Flux
                    type: string
                required:
                - kind
                - name
                - namespace
                - provider
                type: object
              phase:
                description: phase is the state of the request. Succeeded, NoLongerRequired
                  and Failed are terminal. A new change reopens a terminal request.
                enum:
                - Pending
                - WaitingForGate
                - WaitingForOwner
                - WaitingForApplicationSync
                - WaitingForRollout
                - Executing
                - Succeeded
                - NoLongerRequired
                - Failed
                type: string
              progress:
                description: |-
                  progress records how far a long rollout has come, whether the request started the rollout or waits for it. The rollout deadline
                  counts from the last step.
                properties:
                  available:
                    description: available is the highest number of available Pods
                      of the revision so far.
                    format: int32
                    type: integer
                  madeAt:
                    description: madeAt is when the rollout last made progress, accurate
                      to a quarter of the rollout deadline.
                    format: date-time
                    type: string
                  remaining:
                    description: remaining is the lowest number of Pods of former
                      revisions so far.
                    format: int32
                    type: integer
                  replaced:
                    description: replaced is the highest number of Pods of the revision
                      so far.
                    format: int32
                    type: integer
                  revision:
                    description: revision is the ReplicaSet or ControllerRevision
                      that is rolled out.
                    type: string
                required:
                - madeAt
                - revision
                type: object
              waitReported:
                description: waitReported is true once the event KickDelayed has told
                  the workload that its next restart waits for more than three minutes.
                type: boolean
              waited:
                description: waited says what has held the next restart back so far.
                properties:
                  reasons:
                    description: reasons lists each reason to wait once, in the order
                      of their first appearance.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  since:
                    description: since is when the first wait began.
                    format: date-time
                    type: string
                required:
                - reasons
                - since
                type: object
              wishes:
                description: wishes lists the last ten restarts by hand that the next
                  restart serves, oldest first. spec.manual holds only the newest.
                items:
                  description: ManualRestart asks for a restart by hand.
                  properties:
                    clusterOverride:
                      description: |-
                        clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
                        clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
                      type: boolean
                    override:
                      description: |-
                        override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
                        The user needs the verb override on kickrequests. KICK ignores
                        the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
                        concurrent restarts still apply.
                      type: boolean
                    reason:
                      description: reason explains the restart to later readers.
                      maxLength: 1024
                      type: string
                    requestedAt:
                      description: |-
                        requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
                        that were created later need no restart. Set a later time to ask again.

                        Example: 2026-08-06T08:20:00.000000Z
                      format: date-time
                      maxLength: 32
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                      type: string
                    requestedBy:
                      description: requestedBy is the name of the user who asks. The
                        webhook refuses any other name.
                      maxLength: 512
                      minLength: 1
                      type: string
                  required:
                  - requestedAt
                  - requestedBy
                  type: object
                maxItems: 10
                type: array
                x-kubernetes-list-type: atomic
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must be the kind of the target in lower case, a hyphen,
            and the name of the target
          rule: size(self.spec.targetRef.kind) + 1 + size(self.spec.targetRef.name)
            > 253 || self.metadata.name == self.spec.targetRef.kind.lowerAscii() +
            '-' + self.spec.targetRef.name
    served: true
    storage: true
    subresources:
      status: {}
