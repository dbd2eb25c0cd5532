# A Pod that runs without becoming Ready, or stops being Ready.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-never-ready
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
    - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
    - {key: '@played@', operator: NotIn, values: ['true']}
    - {key: .status.phase, operator: In, values: [Pending, Running]}
    - {key: '.status.phase == "Running" and [@ready@] == ["False"]', operator: NotIn, values: ['true']}
    - {key: '@wishes@ | .["@prefix@never-ready"]', operator: In, values: ['true']}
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
          {{ $origin := dict }}
          {{ range .status.containerStatuses }}
          {{ if .state.running }}{{ $_ := set $origin .name .state.running.startedAt }}{{ end }}
          {{ end }}
          phase: Running
          startTime: {{ or .status.startTime $now | Quote }}
          conditions:
          - {type: PodReadyToStartContainers, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: Initialized, status: "True", lastTransitionTime: {{ $now | Quote }}}
          - {type: ContainersReady, status: "False", lastTransitionTime: {{ $now | Quote }}, reason: ContainersNotReady}
          - {type: Ready, status: "False", lastTransitionTime: {{ $now | Quote }}, reason: ContainersNotReady, message: @prefix@never-ready}
          containerStatuses:
          {{ range .spec.containers }}
          - image: {{ .image | Quote }}
            imageID: ""
            name: {{ .name | Quote }}
            ready: false
            started: true
            restartCount: 0
            state: {running: {startedAt: {{ or (get $origin .name) $now | Quote }}}}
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
