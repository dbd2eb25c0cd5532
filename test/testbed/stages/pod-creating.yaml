# A Pod that does not start yet: it is on hold, or starts late.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-creating
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Pending]}
    - {key: '@ready@', operator: NotIn, values: ['True', 'False']}
    - {key: '@wishes@ | .["@prefix@hold"] == "true" or has("@prefix@start-delay")', operator: In, values: ['true']}
  steps:
  - patch:
      subresource: status
      template: |
        metadata: {resourceVersion: {{ .metadata.resourceVersion | Quote }}}
        status:
          {{ $now := Now }}
          {{ $waiting := "ContainerCreating" }}
          {{ if .spec.initContainers }}{{ $waiting = "PodInitializing" }}{{ end }}
          phase: Pending
          startTime: {{ $now | Quote }}
          conditions:
          - {type: PodReadyToStartContainers, status: "False", lastTransitionTime: {{ $now | Quote }}}
          - type: Initialized
            status: {{ if .spec.initContainers }}"False"{{ else }}"True"{{ end }}
            lastTransitionTime: {{ $now | Quote }}
          - {type: ContainersReady, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }}}
          - {type: Ready, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }}}
          containerStatuses:
          {{ range .spec.containers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: false
            started: false
            restartCount: 0
            state: {waiting: {reason: {{ $waiting }}}}
          {{ end }}
          initContainerStatuses:
          {{ range .spec.initContainers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: false
            started: false
            restartCount: 0
            state: {waiting: {reason: PodInitializing}}
          {{ end }}
