{{- /* Generated from config/ by "make chart"; DO NOT EDIT. */ -}}
{{- if .Values.crds.enabled }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kickledgers.kick.dev
  labels:
    {{- include "kick.labels" . | nindent 4 }}
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
spec:
  group: kick.dev
  names:
    kind: KickLedger
    listKind: KickLedgerList
    plural: kickledgers
    singular: kickledger
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .sourceNamespace
      name: Source Namespace
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KickLedger is KICK's internal record of the Secrets and ConfigMaps of one namespace. It holds keyed hashes and timestamps, and no
          values. Ledgers are stored in the namespace that KICK runs in. Do not edit them. A running KICK writes a deleted ledger again. If KICK
          is not running, it later reads the Secrets and ConfigMaps as if for the first time.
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
          records:
            description: records holds one record for each Secret or ConfigMap.
            items:
              type: string
            type: array
            x-kubernetes-list-type: atomic
          sourceNamespace:
            description: sourceNamespace is the namespace of the recorded Secrets
              and ConfigMaps.
            minLength: 1
            type: string
          trials:
            description: trials holds the results of the namespace's canaries. They
              have a ledger of their own, whose name ends in .canaries.
            items:
              description: Trial records how one canary has done with one change.
              properties:
                change:
                  description: change is the change that the canary tries.
                  properties:
                    changedAt:
                      description: changedAt is when the content changed, according
                        to the API server's clock, with microsecond precision.
                      format: date-time
                      type: string
                    keys:
                      description: 'keys lists up to 16 changed keys that the workload
                        uses. It is set only with discovery.granularity: Key.'
                      items:
                        type: string
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: atomic
                    kind:
                      description: kind is the kind of the object that changed, or
                        Manual for a manual restart.
                      enum:
                      - Secret
                      - ConfigMap
                      - SecretProviderClass
                      - Manual
                      type: string
                    name:
                      description: name is the name of the object that changed, or
                        of the user for a manual restart.
                      type: string
                  required:
                  - changedAt
                  - kind
                  - name
                  type: object
                downBefore:
                  description: downBefore is true if the canary already had a Pod
                    down when the trial began, and no earlier trial explained that.
                  type: boolean
                followerProceed:
                  description: followerProceed is such a decision from the KickRequest
                    of a waiting workload.
                  properties:
                    allNamespaces:
                      description: allNamespaces must be true if the canary is in
                        another namespace. You need "patch" and "override" on kickrequests
                        cluster-wide.
                      type: boolean
                    clusterOverride:
                      description: clusterOverride works like manual.clusterOverride.
                        "kubectl kick proceed --override" sets it when needed.
                      type: boolean
                    override:
                      description: override must be true if a ClusterKickPolicy requires
                        the canary. To set it, you need the RBAC verb "override" on
                        kickrequests.
                      type: boolean
                    requestedAt:
                      description: requestedAt is when the user made the decision.
                        KICK applies each decision once, so a new time applies it
                        to a later change.
                      format: date-time
                      maxLength: 32
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                      type: string
                    requestedBy:
                      description: requestedBy is the Kubernetes user who made the
                        decision. You can only name yourself.
                      maxLength: 512
                      minLength: 1
                      type: string
                    stamp:
                      description: |-
                        stamp identifies the canary's restart. On a waiting workload, use status.gate.trial. On the canary, use
                        status.currentRollout.stamp, or startedAt if stamp is empty. The decision does not apply to later restarts.
                      maxLength: 64
                      minLength: 1
                      type: string
                  required:
                  - requestedBy
                  - stamp
                  type: object
                kind:
                  description: kind is the kind of the canary.
                  enum:
                  - Deployment
                  - StatefulSet
                  - DaemonSet
                  - Rollout
                  type: string
                local:
                  description: local is true if no other namespace relies on the trial.
                    Trials of older releases have neither local nor sharedBy.
                  type: boolean
                name:
                  description: name is the name of the canary.
                  type: string
                passedAt:
                  description: passedAt is when the canary passed.
                  format: date-time
                  type: string
                proceed:
                  description: proceed is a user's decision to go on without a success,
                    from the canary's KickRequest.
                  properties:
                    allNamespaces:
                      description: allNamespaces must be true if the canary is in
                        another namespace. You need "patch" and "override" on kickrequests
                        cluster-wide.
                      type: boolean
                    clusterOverride:
                      description: clusterOverride works like manual.clusterOverride.
                        "kubectl kick proceed --override" sets it when needed.
                      type: boolean
                    override:
                      description: override must be true if a ClusterKickPolicy requires
                        the canary. To set it, you need the RBAC verb "override" on
                        kickrequests.
                      type: boolean
                    requestedAt:
                      description: requestedAt is when the user made the decision.
                        KICK applies each decision once, so a new time applies it
                        to a later change.
                      format: date-time
                      maxLength: 32
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$
                      type: string
                    requestedBy:
                      description: requestedBy is the Kubernetes user who made the
                        decision. You can only name yourself.
                      maxLength: 512
                      minLength: 1
                      type: string
                    stamp:
                      description: |-
                        stamp identifies the canary's restart. On a waiting workload, use status.gate.trial. On the canary, use
                        status.currentRollout.stamp, or startedAt if stamp is empty. The decision does not apply to later restarts.
                      maxLength: 64
                      minLength: 1
                      type: string
                  required:
                  - requestedBy
                  - stamp
                  type: object
                result:
                  description: result is Trying, Passed or Failed.
                  type: string
                sharedBy:
                  description: sharedBy lists the cluster policies under which other
                    namespaces rely on the trial, even after its own namespace is
                    deleted.
                  items:
                    type: string
                  type: array
                  x-kubernetes-list-type: atomic
                stamp:
                  description: |-
                    stamp identifies the restart that began the trial. It is empty if the Pods got the change in another way, and "skipped"
                    if a user proceeded before the canary had started.
                  type: string
                startedAt:
                  description: startedAt is when the trial began.
                  format: date-time
                  type: string
                superseded:
                  description: superseded is true if the source changed again before
                    the canary had passed.
                  type: boolean
                troubled:
                  description: troubled is true once a Pod was down with the change,
                    or the rollout was blocked. Losing its Pods then fails the canary.
                  type: boolean
              required:
              - change
              - kind
              - name
              - result
              - startedAt
              type: object
            type: array
            x-kubernetes-list-type: atomic
        required:
        - sourceNamespace
        type: object
    served: true
    storage: true
    subresources: {}
{{- end }}
