---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: kickledgers.kick.dev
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
          KickLedger holds the records of the sources of one namespace. Ledgers live in KICK's own namespace. Do not edit them. If a
          ledger is deleted, KICK records its sources again and restarts no fresh workload.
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
            description: records, one per source.
            items:
              type: string
            type: array
            x-kubernetes-list-type: atomic
          sourceNamespace:
            description: sourceNamespace is the namespace of the recorded sources.
            minLength: 1
            type: string
        required:
        - sourceNamespace
        type: object
    served: true
    storage: true
    subresources: {}
