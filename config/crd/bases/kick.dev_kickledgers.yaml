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
        required:
        - sourceNamespace
        type: object
    served: true
    storage: true
    subresources: {}
