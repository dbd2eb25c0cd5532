---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: kicknotifications.kick.dev
spec:
  group: kick.dev
  names:
    categories:
    - kick
    kind: KickNotification
    listKind: KickNotificationList
    plural: kicknotifications
    shortNames:
    - kn
    singular: kicknotification
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .spec.format
      name: Format
      type: string
    - jsonPath: .spec.events
      name: Events
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KickNotification sends a message to a webhook URL, such as a Slack channel's, when a restart in its namespace waits too long, succeeds
          or fails. KICK retries a failed delivery, and in rare cases, such as a crash, repeats or loses a message. A repeated message has the same
          id, so that the receiver can drop duplicates.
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
            description: spec defines which events to report and where to send them.
            properties:
              events:
                description: |-
                  events lists the events to report, for all KickRequests in the namespace. Succeeded and Failed report the result of a restart.
                  WaitingTooLong reports a request that has been open for waitingThreshold, or whose Pods use a certificate that expires before the
                  next window opens.
                items:
                  description: NotificationEvent is an event that KICK can send a
                    notification about.
                  enum:
                  - WaitingTooLong
                  - Succeeded
                  - Failed
                  type: string
                maxItems: 3
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              format:
                default: JSON
                description: |-
                  format is the format of the message body. CloudEvents uses version 1.0 in structured mode. Slack also works with compatible tools.
                  Teams is an Adaptive Card for a workflow of Microsoft Teams. Defaults to JSON.
                enum:
                - JSON
                - CloudEvents
                - Slack
                - Teams
                type: string
              secretRef:
                description: |-
                  secretRef refers to a Secret in the same namespace that holds the receiver's address in the key "url". The optional key "headers"
                  holds HTTP headers, one "Name: value" per line.

                  The Secret must have the label kick.dev/notification: "true", unless your KICK administrator has allowed the Secret in another way.
                  The host of the URL must be allowed by the Helm chart value notifications.allowedHosts.
                properties:
                  name:
                    description: name is the name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              waitingThreshold:
                default: 1h
                description: |-
                  waitingThreshold is how long a KickRequest may be open before KICK reports WaitingTooLong. It must be at least 1m. Defaults to 1h.

                  Example: 30m
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: waitingThreshold must be at least 1m
                  rule: '!self.matches(''^ *(?i:0+ *[a-z]*|0[.][0-9]+ *m[a-z]*|[0-5]?[0-9]([.][0-9]+)?
                    *s[a-z]*|[0-9]{1,4} *ms) *$'')'
                - message: write numbers with the units w, d, h, m or s, such as 90s,
                    2h 30m or 1d
                  rule: self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?))
                    *)+)$')
            required:
            - events
            - secretRef
            type: object
          status:
            description: status reports whether messages are being delivered. Only
              KICK writes it.
            properties:
              conditions:
                description: conditions always contains Ready, Reconciling and Stalled.
                  The conditions never show the content of the Secret.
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
              lastTest:
                description: lastTest is the result of the latest test message. You
                  can send one with "kubectl kick test-notification".
                properties:
                  delivered:
                    description: delivered is true if the receiver accepted the message.
                    type: boolean
                  failure:
                    description: failure explains why the message was not delivered.
                    type: string
                  id:
                    description: id is the value of the annotation kick.dev/test-message
                      that requested the test.
                    type: string
                  time:
                    description: time is when KICK ran the test.
                    format: date-time
                    type: string
                required:
                - delivered
                - id
                - time
                type: object
              observedGeneration:
                description: observedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              pause:
                description: pause is set while KICK is not sending messages because
                  the receiver asked it to stop.
                properties:
                  secretVersion:
                    description: |-
                      secretVersion is the resourceVersion of the Secret that held the receiver's URL. After KICK itself restarts, the pause continues only
                      if the Secret still has this version.
                    type: string
                  until:
                    description: |-
                      until is when KICK resumes sending. It is absent if the receiver reported that it no longer exists. KICK then sends nothing until you
                      change the KickNotification or the content of its Secret.
                    format: date-time
                    type: string
                required:
                - secretVersion
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name must have at most 63 characters
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
