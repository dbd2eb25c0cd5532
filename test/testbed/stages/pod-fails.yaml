# A Pod whose containers exit again and again.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-fails
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Pending, Running]}
    - {key: '.status.containerStatuses[]?.state.waiting.reason', operator: NotIn, values: [CrashLoopBackOff]}
    - {key: '@wishes@ | .["@prefix@fails"]', operator: In, values: ['true']}
    - {key: '@wishes@ | .["@prefix@hold"]', operator: NotIn, values: ['true']}
    # A Pod that starts late shows first that it is being created.
    - key: '(@wishes@ | has("@prefix@start-delay") | not) or ([@ready@] | length > 0)'
      operator: In
      values: ['true']
  delay:
    durationMilliseconds: 0
    durationFrom:
      jq: {expression: '@wishes@ | .["@prefix@start-delay"]'}
  steps:
  - patch:
      subresource: status
      template: |
        metadata: {resourceVersion: {{ .metadata.resourceVersion | Quote }}}
        status:
          {{ $now := Now }}
          phase: Running
          startTime: {{ or .status.startTime $now | Quote }}
          conditions:
          - {type: PodReadyToStartContainers, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: Initialized, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: ContainersReady, status: "False", lastTransitionTime: {{ $now | Quote }}, reason: ContainersNotReady}
          - {type: Ready, status: "False", lastTransitionTime: {{ $now | Quote }}, reason: ContainersNotReady, message: @prefix@fails}
          containerStatuses:
          {{ range .spec.containers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: false
            started: false
            restartCount: 3
            state: {waiting: {reason: CrashLoopBackOff, message: back-off restarting failed container}}
            lastState:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: {{ $now | Quote }}
                finishedAt: {{ $now | Quote }}
          {{ end }}
          {{ if not .status.initContainerStatuses }}
          initContainerStatuses:
          {{ range .spec.initContainers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: true
            restartCount: 0
            {{ if eq .restartPolicy "Always" }}
            started: true
            state: {running: {startedAt: {{ $now | Quote }}}}
            {{ else }}
            started: false
            state:
              terminated:
                exitCode: 0
                reason: Completed
                startedAt: {{ $now | Quote }}
                finishedAt: {{ $now | Quote }}
            {{ end }}
          {{ end }}
          {{ end }}
          {{ $hostIPs := NodeIPsWith .spec.nodeName }}
          {{ with $hostIPs }}
          hostIP: {{ index . 0 | Quote }}
          hostIPs:
          {{ range . }}
          - ip: {{ . | Quote }}
          {{ end }}
          {{ end }}
          {{ if not .status.podIP }}
          {{ $podIPs := PodIPsWith .spec.nodeName ( or .spec.hostNetwork false ) ( or .metadata.uid "" ) ( or .metadata.name "" ) ( or .metadata.namespace "" ) }}
          {{ with $podIPs }}
          podIP: {{ index . 0 | Quote }}
          podIPs:
          {{ range . }}
          - ip: {{ . | Quote }}
          {{ end }}
          {{ end }}
          {{ end }}
